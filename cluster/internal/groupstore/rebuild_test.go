package groupstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store"
)

// members is a Transport whose URLs say how each member behaves. It counts the requests.
type members map[string]int

func (m members) FetchStore(ctx context.Context, url string, _ int) (io.ReadCloser, error) {
	m[url]++
	switch {
	case url == "refuses":
		return nil, &peer.RefusedError{}
	case url == "down", url == "starting" && m[url] <= 3:
		return nil, errors.New("connection refused")
	case url == "hangs":
		<-ctx.Done()
		return nil, context.Cause(ctx)
	case url == "garbles":
		return io.NopCloser(strings.NewReader("?")), nil
	case url == "slow":
		return &trickle{ctx, "42" + strings.Repeat(" ", 97), time.Second}, nil
	case url == "stalls":
		return &trickle{ctx, "42", time.Hour}, nil
	}
	return io.NopCloser(strings.NewReader("42")), nil
}

// trickle is a snapshot each of whose bytes, and whose end, takes a while to arrive.
type trickle struct {
	ctx  context.Context
	rest string
	each time.Duration
}

func (r *trickle) Read(b []byte) (int, error) {
	select {
	case <-r.ctx.Done():
		return 0, errors.New("use of closed network connection")
	case <-time.After(r.each):
	}
	if r.rest == "" {
		return 0, io.EOF
	}
	b[0], r.rest = r.rest[0], r.rest[1:]
	return 1, nil
}

func (r *trickle) Close() error { return nil }

func TestFetch(t *testing.T) {
	for _, c := range []struct {
		urls    string
		took    time.Duration
		failure string
	}{
		{"good down", 0, ""},
		{"down refuses garbles good", 0, ""},
		{"refuses starting", 3 * fetchPause, ""},
		{"slow", 100 * time.Second, ""}, // a large store takes as long as it takes
		{"", 0, "no other member is known"},
		{"refuses", 0, "by way of refuses"},
		{"down", fetchTimeout, "connection refused"},
		{"hangs", fetchTimeout, "none was ready in time"},
		{"stalls", stallTimeout, "sent nothing for too long"},
	} {
		synctest.Test(t, func(t *testing.T) {
			asked, st, start := members{}, new(fakeStore), time.Now()
			err := Peers{asked, strings.Fields(c.urls)}.fetch(t.Context(), group, st)
			if (err == nil) != (c.failure == "") || err != nil && !strings.Contains(err.Error(), c.failure) || err == nil && st.applied != 42 {
				t.Errorf("%q: applied %d, error %v, want %q", c.urls, st.applied, err, c.failure)
			}
			if took := time.Since(start); took != c.took || asked["refuses"] > 1 {
				t.Errorf("%q: took %v, want %v; requests %v", c.urls, took, c.took, asked)
			}
		})
	}
}

func TestFetchEndsWithItsContext(t *testing.T) {
	for _, url := range []string{"down", "hangs", "slow"} {
		synctest.Test(t, func(t *testing.T) {
			const limit = 2750 * time.Millisecond
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			start := time.Now()
			err := Peers{members{}, []string{url}}.fetch(ctx, group, new(fakeStore))
			if !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != limit {
				t.Errorf("%s: %v after %v", url, err, time.Since(start))
			}
		})
	}
}

func TestOpenOrRebuild(t *testing.T) {
	otherErr := errors.New("permission denied")
	for name, c := range map[string]struct {
		openErr             error
		urls                string
		neverRan, compacted bool
		wantErr             error
		quarantined         bool
		rebuiltAt           uint64
	}{
		"a sound store":                 {urls: "good"},
		"an error that is no damage":    {openErr: otherErr, urls: "good", wantErr: otherErr},
		"damage before the first start": {openErr: store.ErrDamaged, urls: "good", neverRan: true, wantErr: store.ErrDamaged},
		"another member has the store":  {openErr: store.ErrDamaged, urls: "good", compacted: true, quarantined: true, rebuiltAt: 42},
		"no member gives it":            {openErr: store.ErrDamaged, urls: "refuses", quarantined: true},
		"alone, with the whole log":     {openErr: store.ErrDamaged, quarantined: true},
		"alone, so it is the only copy": {openErr: store.ErrDamaged, compacted: true, wantErr: store.ErrDamaged},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := newConfig(t)
			cfg.Identity.Started = !c.neverRan
			dir := cfg.Options(groupid.Key(group)).Dir
			must(t, os.MkdirAll(filepath.Join(dir, "evidence"), 0o700))
			if c.compacted {
				snapshot := fmt.Sprintf("host/cluster/snapshot-part-1/snapshot-%d-%d/snapshot-1", groupid.Key(group).Shard, cfg.Identity.MemberID)
				must(t, os.MkdirAll(filepath.Join(datadir.RaftDir(cfg.DataDir), snapshot), 0o700))
			}
			st, err := OpenOrRebuild(t.Context(), cfg, replicaOf(cfg), Peers{members{}, strings.Fields(c.urls)}, func(o store.Options) (*fakeStore, error) {
				if c.openErr != nil && !o.Rebuild {
					return nil, c.openErr
				}
				return new(fakeStore), nil
			})
			if !errors.Is(err, c.wantErr) || err == nil && (st.applied != c.rebuiltAt || st.closed) {
				t.Fatalf("store %+v, error %v", st, err)
			}
			if c.quarantined {
				dir += ".damaged"
			}
			if _, err := os.Stat(filepath.Join(dir, "evidence")); err != nil {
				t.Errorf("the old files: %v", err)
			}
			// Without the record, the next start would take the fetched store for a rolled-back log.
			_, err = os.Stat(filepath.Join(cfg.DataDir, datadir.IdentityFile))
			if saved := err == nil; saved != (c.rebuiltAt > 0) || cfg.Identity.Rebuilt[group] != c.rebuiltAt {
				t.Errorf("the identity has %v; saved: %v", cfg.Identity.Rebuilt, saved)
			}
		})
	}
}
