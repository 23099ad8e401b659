package groupstore

import (
	"bytes"
	"context"
	"crypto/rand"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/store"
)

// copies is a Transport whose URLs are the text of each member's snapshot. Blanks fill it up to size.
type copies struct{ size int }

func (c copies) FetchStore(_ context.Context, url string, _ int) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader(strings.Repeat(" ", c.size-len(url)) + url)), nil
}

func TestOutdatedStoreIsReplaced(t *testing.T) {
	const own, mib = 10, 1 << 20 // the store's raft index; it takes 4 MiB
	for name, c := range map[string]struct {
		urls    string
		size    int
		room    int64
		applied uint64
		deleted bool
	}{
		"both fit":                 {"42", mib, 2 * mib, 42, false},
		"only one fits":            {"42", 2 * mib, mib, 42, true},
		"the first peer is behind": {"9 42", 2 * mib, mib, 42, true},
		"no peer is ahead":         {"9 10", 2 * mib, mib, own, false},
		"the copy is damaged":      {"4?", 2 * mib, mib, own, false},
		"the copy is no smaller":   {"42", 4 * mib, 8 * mib, own, false},
		"not even one fits":        {"42", 3 * mib, -2 * mib, own, false},
		"there is no peer":         {"", mib, mib, own, false},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := newConfig(t)
			cfg.ReplaceOutdated, cfg.StoreRoom = true, func() int64 { return c.room }
			dir := cfg.Options(replicaOf(cfg).Entry).Dir
			must(t, os.MkdirAll(dir, 0o700))
			content := make([]byte, 4*mib)
			_, _ = rand.Read(content) // a file system may compress zeros
			must(t, os.WriteFile(filepath.Join(dir, "keys"), content, 0o600))
			open := func(o store.Options) (*fakeStore, error) {
				if o.Rebuild {
					return new(fakeStore), nil
				}
				return &fakeStore{applied: own}, nil
			}
			st, err := OpenOrRebuild(t.Context(), cfg, replicaOf(cfg), Peers{copies{c.size}, strings.Fields(c.urls)}, open)
			must(t, err)
			if st.applied != c.applied || st.closed || c.applied != own && cfg.Identity.Rebuilt[group] != c.applied {
				t.Errorf("store %+v, rebuilt %v", st, cfg.Identity.Rebuilt)
			}
			left, _ := os.ReadFile(filepath.Join(dir, "keys"))
			aside, _ := filepath.Glob(dir + "*.damaged")
			if bytes.Equal(left, content) == c.deleted || len(aside) > 0 {
				t.Errorf("%d bytes of the old store are left; set aside: %v", len(left), aside)
			}
		})
	}
}
