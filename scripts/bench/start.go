package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// startSample is one start of a cluster, with empty directories or after kill -9.
type startSample struct {
	Workload string `json:"workload"`
	sampleID
	Keys      int     `json:"keys"`
	ValueSize int     `json:"value_size"`
	Round     int     `json:"round"`
	Write     float64 `json:"write_ms"`       // from exec to the first PUT that was accepted
	Read      float64 `json:"quorum_read_ms"` // from exec to the first quorum GET that was answered
	Memory    memory  `json:"memory"`         // a second after both
}

// settleTime is the pause before the memory of a server is read.
const settleTime = time.Second

// retryPause is the time between two attempts to reach a starting server, and so the resolution of
// start times.
const retryPause = time.Millisecond

func quorumRead() requestTemplate {
	return requestTemplate{method: "GET", path: keyPath + "?quorum=true"}
}

// firstAnswer repeats the request s for key 0 until m answers it, and returns the time of the
// answer. For a GET, 404 counts as an answer.
func (c *cluster) firstAnswer(ctx context.Context, m *procs.Member, s requestTemplate) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err := m.Await(ctx, retryPause, func(ctx context.Context) error {
		status, err := sendOnce(ctx, procs.Address(m.Client), s)
		if err != nil || status/100 == 2 || status == 404 && s.method == "GET" {
			return err
		}
		return fmt.Errorf("status %d", status)
	})
	if err != nil {
		return time.Time{}, m.WithLog(fmt.Errorf("%s: %w", c.product.name, err))
	}
	return time.Now(), nil
}

// sendOnce sends one request over a connection of its own.
func sendOnce(ctx context.Context, addr string, s requestTemplate) (status int, err error) {
	c, err := dial(ctx, addr)
	if err != nil {
		return 0, err
	}
	defer clients{c}.close()
	stop := context.AfterFunc(ctx, clients{c}.close)
	defer stop()
	return c.do(s.requestTo(addr, 64))
}

// timedStart starts c and measures how long it takes until its first member
// serves.
func (c *cluster) timedStart(ctx context.Context) (s startSample, err error) {
	started := time.Now()
	if err := c.StartContext(ctx); err != nil {
		return s, err
	}
	var written, read time.Time
	errs := make(chan error, 1)
	go func() {
		var err error
		read, err = c.firstAnswer(ctx, c.Members[0], quorumRead())
		errs <- err
	}()
	written, err = c.firstAnswer(ctx, c.Members[0], putKey())
	if err := errors.Join(err, <-errs); err != nil {
		return s, err
	}
	s.Server = c.product.name
	s.Write = microseconds(written.Sub(started)) / 1000
	s.Read = microseconds(read.Sub(started)) / 1000
	if err := pause(ctx, settleTime); err != nil {
		return s, err
	}
	s.Memory, err = c.memory()
	return s, err
}

// pause waits for d, or less if ctx ends.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// runStartEmpty times the start of members without data.
func (s *session) runStartEmpty(ctx context.Context) error {
	rounds := s.timing(false).rounds
	for round := range rounds {
		for _, p := range s.stores() {
			s.logf("%s of %s, round %d of %d", startEmpty, p.name, round+1, rounds)
			c, err := newCluster(p, s.base(), s.dir)
			if err != nil {
				return err
			}
			sample, err := c.timedStart(ctx)
			if err := errors.Join(err, c.remove()); err != nil {
				return err
			}
			sample.Workload, sample.Round = startEmpty, round
			if err := record(s, &s.found.starts, "start", sample); err != nil {
				return err
			}
		}
	}
	return nil
}

// runStartLoaded times the start of members with data, after kill -9.
func (s *session) runStartLoaded(ctx context.Context) error {
	for _, keys := range s.startKeys {
		for _, p := range s.stores() {
			if !s.canFill(p, keys) {
				continue
			}
			if err := s.startFull(ctx, p, keys); err != nil {
				return fmt.Errorf("%s: %w", p.name, err)
			}
		}
	}
	return nil
}

// startFull fills a cluster of p and times several restarts after kill -9. No other product runs
// meanwhile.
func (s *session) startFull(ctx context.Context, p product, keys int) error {
	u := s.base()
	u.ValueSize = s.startValueSize
	return s.withTargets(ctx, []product{p}, u, func(targets []*target) error {
		t := targets[0]
		s.logf("%s of %s, %d keys", startLoaded, p.name, keys)
		if err := t.fill(ctx, uint64(keys)); err != nil {
			return err
		}
		if err := s.measureMemory(ctx, t, keys); err != nil {
			return err
		}
		return alternate(s, fmt.Sprintf("%s of %s, %d keys", startLoaded, p.name, keys), s.timing(false).rounds, targets,
			func(t *target, round int) error {
				if err := t.Kill(); err != nil {
					return err
				}
				sample, err := t.timedStart(ctx)
				if err != nil {
					return err
				}
				sample.Workload, sample.Round = startLoaded, round
				sample.Keys, sample.ValueSize = keys, t.setup.ValueSize
				return record(s, &s.found.starts, "start", sample)
			})
	})
}
