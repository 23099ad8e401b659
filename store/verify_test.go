package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
	"github.com/witan-kv/witan/store/internal/wire"
)

// filled creates a closed store with files, directories, a TTL and a history.
func filled(t *testing.T) Options {
	t.Helper()
	o := Options{Dir: t.TempDir(), Groups: 1, FirstIndex: 3}.SmallIfShort()
	s := openFor(t, o)
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/a/b"), Value: "1"})
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/a/c"), Value: "2", HasTTL: true, TTL: 100})
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/a/b"), Value: "3"})
	mustApply(t, s, Command{Op: OpCreate, Key: ParseKey("/d"), Dir: true})
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestVerify(t *testing.T) {
	o := filled(t)
	r, err := Verify(o)
	if err != nil {
		t.Fatal(err)
	}
	if r.Nodes != 4 || r.Directories != 2 || r.WithTTL != 1 || r.Events != 4 || r.Index != 7 || r.RaftIndex != 4 || r.Hash == 0 {
		t.Errorf("%+v", r)
	}
	s := openFor(t, o)
	defer s.Close()
	if _, _, hash := s.Digest(); hash != r.Hash {
		t.Error("looking has changed it")
	}
	if _, err := Verify(o); err == nil || errors.Is(err, ErrDamaged) {
		t.Errorf("one that is in use: %v", err)
	}
}

// TestVerifyFinds corrupts one record at a time.
func TestVerifyFinds(t *testing.T) {
	const laterCommit = 1000 // a Badger version above those of the stored segments
	k := ParseKey("/a/c")
	for name, damage := range map[string]struct {
		change func(s *Store, h *head) []mvcc.Mutation
		want   string
	}{
		"a directory is gone": {func(*Store, *head) []mvcc.Mutation {
			return []mvcc.Mutation{{Key: treekey.Node("/a"), Version: mvcc.Version{Index: 7, Tombstone: true}}}
		}, "is in no directory"},
		"an expiry entry is gone": {func(s *Store, _ *head) []mvcc.Mutation {
			return []mvcc.Mutation{{Key: treekey.Expiry(deadlineOf(s, k), k.path), Version: mvcc.Version{Index: 7, Tombstone: true}}}
		}, "is not in the queue"},
		"a node is gone": {func(*Store, *head) []mvcc.Mutation {
			return []mvcc.Mutation{{Key: treekey.Node(k.path), Version: mvcc.Version{Index: 7, Tombstone: true}}}
		}, "is not to expire then"},
		"the clock is ahead of the queue": {func(_ *Store, h *head) []mvcc.Mutation {
			h.nextDue = 1 << 60
			return nil
		}, "never will"},
		"an event is gone": {func(s *Store, _ *head) []mvcc.Mutation {
			var segment []byte
			var last uint64
			for _, e := range slices.Delete(eventsOnDisk(t, s), 2, 3) {
				segment = wire.AppendText(binary.AppendUvarint(segment, e.Index-last), e.Value)
				last = e.Index
			}
			writeEntry(t, s, badgerguard.Entry{Key: mvcc.HistoryKey(7), Version: laterCommit, Value: segment})
			return nil
		}, "the checkpoint says 4 from 4 to 7"},
		"a segment of the history is gone": {func(s *Store, _ *head) []mvcc.Mutation {
			writeEntry(t, s, badgerguard.Entry{Key: mvcc.HistoryKey(7), Version: laterCommit, Delete: true})
			return nil
		}, "has 0 events"},
		"a segment of the history is none": {func(s *Store, _ *head) []mvcc.Mutation {
			writeEntry(t, s, badgerguard.Entry{Key: mvcc.HistoryKey(7), Version: laterCommit, Value: []byte("\x07\xff")})
			return nil
		}, "read history: malformed"},
		"a node is of the future": {func(*Store, *head) []mvcc.Mutation {
			r := record{created: 99, modified: 99}
			return []mvcc.Mutation{{Key: treekey.Node("/x"), Version: mvcc.Version{Index: 7, Value: r.encode(7)}}}
		}, "was created at 99"},
		"a node is no node": {func(*Store, *head) []mvcc.Mutation {
			return []mvcc.Mutation{{Key: treekey.Node("/x"), Version: mvcc.Version{Index: 7, Value: "\xff"}}}
		}, "cannot be read"},
	} {
		t.Run(name, func(t *testing.T) {
			o := filled(t)
			s := openFor(t, o)
			h := s.engine.Head()
			staged := damage.change(s, &h)
			h.RaftIndex++ // so that it is written
			s.applyMu.Lock()
			s.engine.Publish(staged, h)
			s.applyMu.Unlock()
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			_, err := Verify(o)
			if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), damage.want) {
				t.Errorf("%v does not say %q", err, damage.want)
			}
		})
	}
}

func deadlineOf(s *Store, k Key) int64 {
	v, err := s.currentView()
	if err != nil {
		panic(err)
	}
	defer v.Release()
	r, _, err := v.record(k, v.head.Frontier)
	if err != nil {
		panic(err)
	}
	return r.deadline
}

// TestVerifyFindsFlippedBits flips a bit in a data block of each table.
func TestVerifyFindsFlippedBits(t *testing.T) {
	o := filled(t)
	tables, err := filepath.Glob(filepath.Join(o.Dir, "db-1", "*.sst"))
	if err != nil || len(tables) == 0 {
		t.Fatal(tables, err)
	}
	for _, table := range tables {
		b, err := os.ReadFile(table)
		if err != nil {
			t.Fatal(err)
		}
		b[5] ^= 0x10 // in the first block
		if err := os.WriteFile(table, b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := Verify(o); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "checksum") {
		t.Errorf("%v", err)
	}
}

// A new lineage keeps the tree. Versions left by an interrupted flush must not appear in it.
func TestStartLineage(t *testing.T) {
	for name, torn := range map[string]bool{"closed in order": false, "after a torn commit": true} {
		t.Run(name, func(t *testing.T) {
			o := filled(t)
			s := openFor(t, o)
			before := dumpOf(t, s)
			if torn {
				// This command will not be in the new log.
				mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/a/ghost"), Value: "boo"})
				if err := s.Tear(func() bool { return true }); err != nil {
					t.Fatal(err)
				}
				if err := s.Close(); err == nil {
					t.Fatal("the store closed as if nothing had happened")
				}
				s = openFor(t, o)
			}
			for range 2 { // the second time nothing is left to do
				if err := s.StartLineage("again"); err != nil {
					t.Fatal(err)
				}
			}
			if s.Applied() != 0 || s.Lineage() != "again" {
				t.Fatalf("applied %d, lineage %q", s.Applied(), s.Lineage())
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = openFor(t, o)
			if s.Applied() != 0 || s.Lineage() != "again" || !bytes.Equal(dumpOf(t, s), before) {
				t.Fatalf("after a restart: applied %d, lineage %q", s.Applied(), s.Lineage())
			}
			for range 3 {
				mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/other"), Value: "v"})
			}
			if _, _, rejected := s.Get(ParseKey("/a/ghost"), false); rejected == nil {
				t.Error("what was torn off has come back")
			}
			if events, err := s.Events(4, 100, 100); err != nil || len(events) != 7 {
				t.Errorf("a history of %d: %v", len(events), err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if _, err := Verify(o); err != nil {
				t.Error(err)
			}
		})
	}
}

// dumpOf is a backup of the store at its frontier.
func dumpOf(t *testing.T, s *Store) []byte {
	t.Helper()
	b, err := NewBackup([]*Store{s}, backup.Info{Index: s.Frontier(), Groups: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	var file bytes.Buffer
	if err := b.WriteTo(&file, nil); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}
