package groupstore

import (
	"errors"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/store"
)

const group = 1

func replicaOf(c *Config) datadir.Replica { return c.Identity.StoreReplicas()[group] }

func newConfig(t *testing.T) *Config {
	id := &datadir.Identity{MemberID: 7, Groups: 2, FirstIndex: 3, Started: true}
	return &Config{DataDir: t.TempDir(), Identity: id, EventHistory: 10, MemoryLimit: 128 << 20, Logger: zerolog.Nop()}
}

// fakeStore is a Store whose snapshot is its applied index in decimal, and any white space.
type fakeStore struct {
	applied         uint64
	lineage         string
	cleared, closed bool
}

func (s *fakeStore) Applied() uint64     { return s.applied }
func (s *fakeStore) Lineage() string     { return s.lineage }
func (s *fakeStore) ClearCorrupt() error { s.cleared = true; return nil }
func (s *fakeStore) Close() error        { s.closed = true; return nil }

func (*fakeStore) CheckSnapshot(r io.Reader) (uint64, error) {
	var sent fakeStore
	err := sent.Restore(r, nil)
	return sent.applied, err
}

func (s *fakeStore) Restore(r io.Reader, stop <-chan struct{}) error {
	text, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	select {
	case <-stop:
		return store.ErrStopped
	default:
	}
	s.applied, err = strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
	return err
}

func TestCheckLog(t *testing.T) {
	const gone, gap, behind = "is gone but the store is not", "only other members have", "behind the store"
	for name, c := range map[string]struct {
		applied, start, last uint64
		noLog, hasStore      bool
		rebuiltAt            uint64
		founded, lineage     string // of the cluster and of the store
		want                 string
	}{
		"the first start":                     {noLog: true},
		"the log is lost":                     {noLog: true, applied: 1, want: gone},
		"an empty store and the whole log":    {last: 20},
		"the store ends where the log starts": {applied: 10, start: 10, last: 20},
		"the store ends where the log ends":   {applied: 20, start: 10, last: 20},
		"one entry is missing between them":   {applied: 9, start: 10, last: 20, want: gap},
		"a received snapshot closes the gap":  {applied: 9, start: 10, last: 20, hasStore: true},
		"the log is one entry behind":         {applied: 21, start: 10, last: 20, want: behind},
		"a fetched store may be ahead":        {applied: 30, start: 10, last: 20, rebuiltAt: 30},
		"but not once it has gone on":         {applied: 31, start: 10, last: 20, rebuiltAt: 30, want: behind},
		"a restored store and the whole log":  {last: 20, founded: "backup", lineage: "backup"},
		"the log lacks the restored keys":     {last: 20, founded: "backup", want: gap},
		"a snapshot has the restored keys":    {start: 10, last: 20, founded: "backup", hasStore: true},
	} {
		cfg := newConfig(t)
		cfg.Identity.Lineage, cfg.Identity.Rebuilt = c.founded, map[int]uint64{group: c.rebuiltAt, group - 1: c.applied}
		st := &fakeStore{applied: c.applied, lineage: c.lineage}
		err := cfg.check(replicaOf(cfg), st, logExtent{!c.noLog, c.start, c.last, func() bool { return c.hasStore }})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
		// Only a store that is too old is given up, since only then can another member's help.
		_, statErr := os.Stat(cfg.Options(groupid.Key(group)).Dir)
		if marked := statErr == nil; marked != (c.want == gap) || st.cleared != (!marked && !c.noLog) {
			t.Errorf("%s: marked as corrupt %v, cleared %v", name, marked, st.cleared)
		}
	}
}

func TestStoreIsCreatedOnlyBeforeTheFirstStart(t *testing.T) {
	cfg := newConfig(t)
	if _, err := store.Open(cfg.Existing(replicaOf(cfg))); !errors.Is(err, store.ErrDamaged) {
		t.Errorf("a missing store of a member that has run: %v", err)
	}
	cfg = newConfig(t)
	cfg.Identity.Started = false
	st, err := store.Open(cfg.Existing(replicaOf(cfg)))
	must(t, err)
	must(t, st.Close())
}

func TestGroupsShareTheMemory(t *testing.T) {
	cfg := newConfig(t)
	if got := cfg.Options(groupid.Key(group)).MemoryBytes; got != cfg.MemoryLimit/4 {
		t.Errorf("one of two key groups gets %d of %d bytes", got, cfg.MemoryLimit)
	}
	if got := cfg.Options(groupid.Added(groupid.V3Kind, 0)).MemoryBytes; got != cfg.MemoryLimit/2 {
		t.Errorf("the flat group gets %d of %d bytes", got, cfg.MemoryLimit)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
