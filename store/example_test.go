package store_test

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/witan-kv/witan/store"
)

// openTemporary opens a new store, and returns a function that closes and deletes it.
func openTemporary() (s *store.Store, cleanup func()) {
	dir, err := os.MkdirTemp("", "store-example")
	if err != nil {
		panic(err)
	}
	if s, err = store.Open(store.Options{Dir: dir, Groups: 1}); err != nil {
		panic(err)
	}
	return s, func() {
		if err := errors.Join(s.Close(), os.RemoveAll(dir)); err != nil {
			panic(err)
		}
	}
}

// Commands go in, in log order, and events come out. A rejected command uses no index.
func Example() {
	s, cleanup := openTemporary()
	defer cleanup()

	lock := store.ParseKey("/locks/db")
	for i, c := range []store.Command{
		{Op: store.OpCreate, Key: lock, Value: "alice"},
		{Op: store.OpCreate, Key: lock, Value: "bob"},
		{Op: store.OpCompareAndSwap, Key: lock, PrevValue: "alice", Value: "bob"},
	} {
		switch r := s.Apply(uint64(i+1), &c); {
		case r.Failure != nil:
			panic(r.Failure)
		case r.Err != nil:
			fmt.Println("rejected:", r.Err)
		default:
			fmt.Println(r.Event.Index, r.Event.Action, r.Event.Node.Value)
		}
	}
	// Output:
	// 1 create alice
	// rejected: Key already exists (/locks/db)
	// 2 compareAndSwap bob
}

// Time passes only through the log. A key expires shortly after its TTL, never before.
func Example_expiry() {
	s, cleanup := openTemporary()
	defer cleanup()

	s.Apply(1, &store.Command{Op: store.OpSet, Key: store.ParseKey("/session"), HasTTL: true, TTL: 1})
	for raftIndex := uint64(2); raftIndex < 10; raftIndex++ {
		clock, _ := s.Clock()
		r := s.Apply(raftIndex, &store.Command{Op: store.OpAdvance, Clock: clock, Step: int64(store.Tick)})
		for _, e := range r.Expired {
			fmt.Println(e.Action, e.Node.Key, "at", time.Duration(clock)+store.Tick)
		}
	}
	// Output: expire /session at 1.5s
}

// A listing shows the tree at one index, whatever is written while it is read.
func ExampleStore_Read() {
	s, cleanup := openTemporary()
	defer cleanup()

	dir := store.ParseKey("/db")
	s.Apply(1, &store.Command{Op: store.OpSet, Key: dir.Child("port"), Value: "5432"})
	s.Apply(2, &store.Command{Op: store.OpSet, Key: dir.Child("host"), Value: "db1"})
	reading, rejected := s.Read(dir, false)
	if rejected != nil {
		panic(rejected)
	}
	defer reading.Tree.Close()
	s.Apply(3, &store.Command{Op: store.OpDelete, Key: dir, Recursive: true})

	for {
		entry, err := reading.Tree.Next()
		if err != nil {
			panic(err)
		}
		if entry == nil {
			break
		}
		fmt.Println(entry.Node.Key, entry.Node.Value)
	}
	// Output:
	// /db/host db1
	// /db/port 5432
}

func ExampleStore_ReadHistory() {
	s, cleanup := openTemporary()
	defer cleanup()

	for i, path := range []string{"/jobs/a", "/other", "/jobs/b"} {
		s.Apply(uint64(i+1), &store.Command{Op: store.OpSet, Key: store.ParseKey(path)})
	}
	jobs := store.Scope{Key: store.ParseKey("/jobs"), Recursive: true}
	q := store.HistoryQuery{From: 1, To: s.Frontier(), Scope: jobs, Events: 100, Bytes: 1 << 20}
	for q.From <= q.To {
		events, next, err := s.ReadHistory(q)
		if err != nil {
			panic(err)
		}
		for _, e := range events {
			fmt.Println(e.Index, e.Action, e.Node.Key)
		}
		q.From = next
	}
	// Output:
	// 1 set /jobs/a
	// 3 set /jobs/b
}
