package drill

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

const (
	// patience is how long a program may take to work again. It outlasts Patroni's lease.
	patience = 40 * time.Second
	// rounds is the number of tokens in one check. A program's first write can succeed on numbers from before the
	// disaster, and its second by luck.
	rounds = 3

	revision = "the revision" // in site.seen
)

// await repeats try until it succeeds. The error is that of the last try which the time limit did not cut short.
func (s *site) await(ctx context.Context, try func(context.Context) error) (last error) {
	return s.Retry(ctx, patience, func(ctx context.Context) error {
		if err := try(ctx); err == nil || last == nil || ctx.Err() == nil {
			last = err
		}
		return last
	})
}

func (s *site) token() string { return fmt.Sprintf("token-%03d", s.round) }

// checkPrograms passes new tokens through all programs, except those that know only the member away. A program that
// fails is reported, and not checked again.
func (s *site) checkPrograms(ctx context.Context, when string, away *procs.Member) {
	via := s.Cluster.Members[0]
	if via == away {
		via = s.Cluster.Members[1]
	}
	due := slices.DeleteFunc(slices.Clone(s.programs), func(p *program) bool {
		return away != nil && p.member == away || p.v2 && s.Cluster.Kind() != procs.Witan
	})
	failed := make([]error, len(due))
	for range rounds {
		s.round++
		if err := s.await(ctx, func(ctx context.Context) error { return putV3(ctx, via, inputKey, s.token()) }); err != nil {
			s.Report.MarkInconclusive("%s: %v", when, err)
			return
		}
		var checks sync.WaitGroup
		for i, p := range due {
			if failed[i] == nil {
				checks.Go(func() { failed[i] = s.passToken(ctx, p, via) })
			}
		}
		checks.Wait()
	}
	var working []string
	for i, p := range due {
		if failed[i] == nil {
			working = append(working, p.name)
			s.Report.Count(p.name, rounds)
		} else if ctx.Err() == nil {
			s.Report.Violatef(p.name, "it does not work %s: %v%s", when, failed[i], p.lastWords())
			s.programs = slices.DeleteFunc(s.programs, func(other *program) bool { return other == p })
		}
	}
	s.Logf("working %s: %s", when, strings.Join(working, ", "))
}

// passToken gives the token only once, so a program that misses an event fails.
func (s *site) passToken(ctx context.Context, p *program, via *procs.Member) error {
	if p.give != nil {
		if err := s.await(ctx, func(ctx context.Context) error { return p.give(ctx, via) }); err != nil {
			return err
		}
	}
	return s.await(ctx, func(ctx context.Context) error { return s.hasToken(ctx, p, via) })
}

func (s *site) hasToken(ctx context.Context, p *program, via *procs.Member) error {
	got, err := p.result(ctx, via)
	if err == nil && !strings.Contains(got, s.token()) {
		return fmt.Errorf("its result %.100q lacks %s", got, s.token())
	}
	return err
}

// checkMirrorsStop is for a source that has lost the last token. The standby now has the only copy.
func (s *site) checkMirrorsStop(ctx context.Context) {
	limit, cancel := context.WithTimeout(ctx, s.Allow(patience))
	defer cancel()
	for _, p := range s.programs {
		if !p.mirror {
			continue
		}
		if _, _ = p.process.Wait(limit); !p.process.Exited() || p.process.Cmd.ProcessState.Success() {
			s.Report.Violatef(p.name, "its source has lost writes, and it does not stop with an error%s", p.lastWords())
		} else {
			s.Logf("%s has stopped%s", p.name, p.lastWords())
		}
		if err := s.hasToken(ctx, p, nil); err != nil {
			s.Report.Violatef(p.name, "the standby has lost the newer value: %v", err)
		}
	}
	s.forgetMirrors()
}

func (s *site) forgetMirrors() {
	s.programs = slices.DeleteFunc(s.programs, func(p *program) bool { return p.mirror })
}

// checkNumbers reports a revision or an index that has fallen, and a term that has fallen under one cluster id.
// Patroni from 4.0.6 on rejects such a term until it is restarted, but the installed version may be older.
func (s *site) checkNumbers(ctx context.Context) {
	m := s.Cluster.Members[0]
	err := s.await(ctx, func(ctx context.Context) error {
		var v3 struct{ Header map[string]string }
		if err := m.PostJSON(ctx, "/v3/kv/range", `{"key":"AA=="}`, &v3); err != nil {
			return err
		}
		err := errors.Join(s.see(revision, v3.Header["revision"]), s.see("the v3 term of cluster "+v3.Header["cluster_id"], v3.Header["raft_term"]))
		if err != nil || s.Cluster.Kind() != procs.Witan {
			return err
		}
		v2, err := send(ctx, http.MethodPut, m.Client+"/v2/keys/numbers", "")
		if err != nil {
			return err
		}
		return errors.Join(s.see("the index", v2.Get("X-Etcd-Index")), s.see("the v2 term of cluster "+v2.Get("X-Etcd-Cluster-Id"), v2.Get("X-Raft-Term")))
	})
	if err != nil {
		s.Report.MarkInconclusive("the numbers are not checked: %v", err)
	}
}

func (s *site) see(name, number string) error {
	n, err := strconv.ParseUint(number, 10, 64)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if n < s.seen[name] {
		s.Report.Violatef("numbers", "%s falls from %d to %d", name, s.seen[name], n)
	}
	s.seen[name] = n
	s.Report.Count("numbers", 1)
	return nil
}
