package store

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/internal/stall"
)

// dataBytes returns the size of the tables and the value logs of a closed store.
func dataBytes(t *testing.T, dir string) (bytes int64) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if ext := filepath.Ext(path); err != nil || ext != ".sst" && ext != ".vlog" {
			return err
		}
		info, err := e.Info()
		if err == nil {
			bytes += info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return bytes
}

func randomValue(random *rand.ChaCha8, size int) string {
	b := make([]byte, size)
	_, _ = random.Read(b) // it cannot fail
	return string(b)
}

func mustReclaim(t *testing.T, s *Store, historyBytes int64, maxIndex uint64) (dropped int) {
	t.Helper()
	dropped, err := s.Reclaim(ReclaimOptions{HistoryBytes: historyBytes, MaxIndex: maxIndex})
	if err != nil {
		t.Fatal(err)
	}
	return dropped
}

func TestReclaimFreesSpace(t *testing.T) {
	simtest.Long(t)
	const written = 5_000_000
	for _, tc := range []struct {
		name        string
		keys, value int
		memory      int64 // with little, large values go to the value log
		remove      bool
	}{
		{name: "one key", keys: 1, value: 100_000},
		{name: "one key in the value log", keys: 1, value: 100_000, memory: 1},
		{name: "a removed directory", keys: 5000, value: 1000, remove: true},
		{name: "a removed directory in the value log", keys: 50, value: 100_000, memory: 1, remove: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			o := Options{Dir: t.TempDir(), MemoryBytes: tc.memory, FlushInterval: time.Millisecond}
			s := openFor(t, o)
			random := rand.NewChaCha8([32]byte{})
			for n := range written / tc.value {
				mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprintf("/d/%d", n%tc.keys)), Value: randomValue(random, tc.value)})
			}
			if tc.remove {
				mustApply(t, s, Command{Op: OpDelete, Key: ParseKey("/d"), Dir: true, Recursive: true})
			}
			poll.Until(t, "the removed nodes are swept", s.Swept)
			tree := dumpOf(t, s)
			_, _, hash := s.Digest()
			if dropped := mustReclaim(t, s, 2*written, math.MaxUint64); dropped != 0 {
				t.Errorf("%d events were dropped from a history that was small enough", dropped)
			}
			if dropped := mustReclaim(t, s, 250_000, math.MaxUint64); dropped == 0 {
				t.Error("no event was dropped")
			}
			mustClose(t, s)
			if left := dataBytes(t, o.Dir); left > 400_000 {
				t.Errorf("%d of %d bytes are left", left, written)
			}
			s = openFor(t, o)
			defer mustClose(t, s)
			if _, _, now := s.Digest(); now != hash || !bytes.Equal(dumpOf(t, s), tree) {
				t.Error("the tree or its hash has changed")
			}
			var rejected *Error
			if _, err := s.Events(5, s.Frontier(), 1); !errors.As(err, &rejected) || rejected.Code != CodeEventIndexCleared {
				t.Errorf("a dropped event: %v", err)
			}
			if _, err := s.Events(s.Frontier()+1, math.MaxUint64, 1); err != nil {
				t.Errorf("the next event: %v", err)
			}
		})
	}
}

// The compactor reads no versions, so it must not keep those from the time when it began its step.
func TestReclaimBesideSlowCompactor(t *testing.T) {
	t.Parallel()
	o := Options{Dir: t.TempDir(), MemoryBytes: 1}
	headroom, stalled := stall.Compactor(t.Context())
	o.Headroom = headroom
	s := openFor(t, o)
	t.Cleanup(func() { mustClose(t, s) })
	<-stalled
	random := rand.NewChaCha8([32]byte{})
	for range 10 {
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/k"), Value: randomValue(random, 100_000)})
	}
	mustReclaim(t, s, 0, math.MaxUint64)
	mustClose(t, s)
	if left := dataBytes(t, o.Dir); left > 150_000 {
		t.Errorf("%d bytes are left for one value of 100,000", left)
	}
}

// MaxIndex keeps events, and an open snapshot keeps its versions.
func TestReclaimSparesWhatIsNeeded(t *testing.T) {
	s := openFor(t, Options{})
	defer mustClose(t, s)
	random := rand.NewChaCha8([32]byte{})
	for range 10 {
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/k"), Value: randomValue(random, 100_000)})
	}
	snap, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	var before, after bytes.Buffer
	err = snap.WriteTo(&before, nil)
	if dropped := mustReclaim(t, s, 0, s.Frontier()-3); dropped != 7 {
		t.Errorf("%d of 10 events were dropped, and 3 were to stay", dropped)
	}
	if err = errors.Join(err, snap.WriteTo(&after, nil)); err != nil || !bytes.Equal(before.Bytes(), after.Bytes()) {
		t.Errorf("the snapshot had %d bytes and has %d: %v", before.Len(), after.Len(), err)
	}
}
