package store

import (
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/replicated"
)

// TestOtherLayout checks that an unknown layout is rejected, and is not reported as damage.
func TestOtherLayout(t *testing.T) {
	o := filled(t)
	s := openFor(t, o)
	// Before layouts existed, the record began with its own format.
	old := append([]byte{1}, s.engine.Checkpoint().Record[1:]...)
	_, version := storedLayout(t, s)
	writeEntry(t, s, badgerguard.Entry{Key: "m", Version: version + 1, Value: old})
	mustClose(t, s)
	_, err := Open(o)
	if err == nil || errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "its layout is 1, this version reads") {
		t.Errorf("opened: %v", err)
	}
	if _, err := Verify(o); err == nil || errors.Is(err, ErrDamaged) {
		t.Errorf("verified: %v", err)
	}
}

// TestOlderLayoutIsUpgraded checks that Open writes the current layout before any command is
// applied.
func TestOlderLayoutIsUpgraded(t *testing.T) {
	o := filled(t)
	s := openFor(t, o)
	_, _, hash := s.Digest()
	current, version := storedLayout(t, s)
	older := append([]byte{current - 1}, s.engine.Checkpoint().Record...)
	writeEntry(t, s, badgerguard.Entry{Key: "m", Version: version + 1, Value: older})
	mustClose(t, s)
	for range 2 { // only the first Open writes
		s = openFor(t, o)
		if _, _, got := s.Digest(); got != hash {
			t.Errorf("hash %x, want %x", got, hash)
		}
		if layout, got := storedLayout(t, s); layout != current || got != version+2 {
			t.Errorf("layout %d at version %d, want %d at %d", layout, got, current, version+2)
		}
		mustClose(t, s)
	}
}

// storedLayout returns the layout byte of the checkpoint on disk, and its Badger version.
func storedLayout(t *testing.T, s *Store) (layout byte, version uint64) {
	t.Helper()
	txn := s.engine.DB().Guard.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	item, err := txn.Get([]byte("m"))
	if err != nil {
		t.Fatal(err)
	}
	value, err := item.ValueCopy(nil)
	if err != nil {
		t.Fatal(err)
	}
	return value[0], item.Version()
}

// FuzzCheckpoint checks that no bytes make the decoder of the checkpoint panic.
func FuzzCheckpoint(f *testing.F) {
	l := checkpoint{Groups: 4, Sessions: replicated.Sessions{}}
	l.Head.Bounds = mvcc.Bounds{RaftIndex: 7, Frontier: 9, Truncated: true}
	id := envelope.ID{Origin: 3, Boot: 4, Seq: 5, Settled: 2}
	l.Sessions.Find(id)
	l.Sessions.Record(id, 8)
	f.Add(string(encodeCheckpoint(&l)))
	f.Fuzz(func(t *testing.T, s string) {
		l, err := decodeCheckpoint(s)
		if err != nil {
			return
		}
		if again, err := decodeCheckpoint(string(encodeCheckpoint(&l))); err != nil || !reflect.DeepEqual(again.Head, l.Head) {
			t.Fatalf("%+v becomes %+v, %v", l.Head, again.Head, err)
		}
	})
}
