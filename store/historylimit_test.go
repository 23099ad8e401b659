package store

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestLimitHistoryBoundsTheSnapshot(t *testing.T) {
	const value, limit = 10_000, 200_000
	s := openFor(t, Options{Dir: t.TempDir()})
	defer mustClose(t, s)
	set := func(keys, times int) {
		for n := range keys * times {
			mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprint("/d/", n%keys)), Value: strings.Repeat("v", value)})
		}
	}
	// cut returns the size of a snapshot after LimitHistory.
	cut := func(maxIndex uint64) int {
		if err := s.Flush(); err != nil {
			t.Fatal(err)
		}
		if _, err := s.LimitHistory(limit, func() uint64 { return maxIndex }, nil); err != nil {
			t.Fatal(err)
		}
		snap, err := s.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		defer snap.Close()
		var b bytes.Buffer
		if err := snap.WriteTo(&b, nil); err != nil {
			t.Fatal(err)
		}
		return b.Len()
	}

	set(100, 1)
	live := cut(math.MaxUint64)
	if events, _ := s.HistorySize(); events != 100 {
		t.Errorf("%d of 100 events are left, although none has replaced a value", events)
	}
	set(10, 10)
	poll.Until(t, "the history has shrunk", func() bool { return cut(120) < live+90*value })
	if _, oldest := s.HistorySize(); oldest != 121 {
		t.Errorf("the history begins at %d, and was to be dropped up to 120", oldest)
	}
	poll.Until(t, "the history has shrunk", func() bool { return cut(math.MaxUint64) < live+limit })
	if events, _ := s.HistorySize(); events < limit/value/4 {
		t.Errorf("only %d events are left", events)
	}
	// A removal writes nearly nothing, and moves all values into the history.
	mustApply(t, s, Command{Op: OpDelete, Key: ParseKey("/d"), Dir: true, Recursive: true})
	poll.Until(t, "the history has shrunk", func() bool { return cut(math.MaxUint64) < limit })
}

func TestRemoveUnfinished(t *testing.T) {
	for current, removed := range map[string]bool{"db-1\n": true, "db-2\n": false, "db-0\n": false, "?": false} {
		dir := t.TempDir()
		err := errors.Join(os.Mkdir(filepath.Join(dir, "db-1"), 0o700), os.Mkdir(filepath.Join(dir, "db-2"), 0o700),
			os.WriteFile(filepath.Join(dir, "CURRENT"), []byte(current), 0o600), RemoveUnfinished(dir))
		if err != nil {
			t.Fatal(err)
		}
		_, first := os.Stat(filepath.Join(dir, "db-1"))
		_, second := os.Stat(filepath.Join(dir, "db-2"))
		if first != nil || errors.Is(second, fs.ErrNotExist) != removed {
			t.Errorf("CURRENT is %q: db-1: %v, db-2: %v", current, first, second)
		}
	}
}
