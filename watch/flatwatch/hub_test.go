package flatwatch

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/store/v3kv"
)

func prefix(p string) *pb.WatchCreateRequest {
	return &pb.WatchCreateRequest{Key: []byte(p), RangeEnd: []byte(p + "\xff")}
}

// A client may have read a revision that the hub does not know yet.
func TestWatchBeginsAfterTheStoresRevision(t *testing.T) {
	r := newReplica(t, 1<<20)
	early := r.mustWatch(t, prefix("k"))
	results := r.apply(put("k", "old"))
	late := r.mustWatch(t, prefix("k"))
	r.Publish(results)
	r.commit(put("k", "new"))
	expect(t, early, "2 PUT k=old", "3 PUT k=new")
	expect(t, late, "3 PUT k=new")
	if late.Revision() != 2 || r.Published() != 3 {
		t.Errorf("created at %d, published up to %d", late.Revision(), r.Published())
	}
}

func TestWatchersOfAPrefixShareAHugeRevision(t *testing.T) {
	const keys = 2048
	r := newReplica(t, 1<<20)
	r.commit(putAll("v", numbered("k", keys)...))
	one, other := r.mustWatch(t, prefix("k")), r.mustWatch(t, prefix("k"))
	r.commit(remove("k", "l"))
	group := one.(*watcher).inner.Filter().group
	group.page.page = &page{} // so no timer drops the next one
	first, _ := drain(one)
	second, _ := drain(other)
	if len(first) != keys || !slices.Equal(first, second) {
		t.Errorf("%d and %d events, which are not the same in memory", len(first), len(second))
	}
}

func TestManyWatchersStayLiveThroughAHugeRevision(t *testing.T) {
	r, keys := newReplica(t, 1<<20), numbered("k", replayWatchers+1)
	r.commit(putAll("v", keys...))
	wide := r.mustWatch(t, prefix("k"))
	var narrow []v3kv.Watcher
	for i, key := range keys {
		narrow = append(narrow, r.mustWatch(t, &pb.WatchCreateRequest{Key: []byte(key), PrevKv: i%2 == 1}))
	}
	r.publisher.busy = true // so that the test delivers
	r.commit(remove("k", "l"))
	r.publisher.deliver()
	for i, w := range narrow {
		if w.(*watcher).inner.NeedsPage() {
			t.Fatalf("the watcher of %s has to catch up", keys[i])
		}
		expect(t, w, "3 DELETE "+keys[i]+"="+strings.Repeat("<v", i%2))
	}
	if events, err := drain(wide); len(events) != len(keys) {
		t.Errorf("the watcher of all got %d events: %v", len(events), err)
	}
}

func TestBatchesAreBoundedInBytes(t *testing.T) {
	r := newReplica(t, 8<<20)
	w := r.mustWatch(t, prefix("k"))
	for range 5 {
		r.commit(put("k", strings.Repeat("v", batchBytes/3)))
	}
	var sizes []int
	for range 4 {
		events, _ := w.Poll(nil, math.MaxInt64, &wakeFlag{})
		sizes = append(sizes, len(events))
	}
	if want := []int{2, 2, 1, 0}; !slices.Equal(sizes, want) {
		t.Errorf("batches of %v events, want %v", sizes, want)
	}
}

// A backlog that the publishing goroutine does not get to is dropped, and read from the history.
func TestBacklogIsBounded(t *testing.T) {
	r := newReplica(t, 1<<20)
	w := r.mustWatch(t, prefix("k"))
	r.publisher.busy = true
	r.commit(put("k", "1"))
	r.publisher.backlog.bytes += backlogBytes
	r.commit(put("k", "2"))
	r.commit(put("k", "3"))
	if n := len(r.publisher.backlog.events); n != 1 {
		t.Errorf("the backlog has %d events", n)
	}
	expect(t, w)
	r.publisher.deliver()
	expect(t, w, "2 PUT k=1", "3 PUT k=2", "4 PUT k=3")
}

// Otherwise watchers that take turns could fall behind again between their turns, for ever.
func TestOnePollTakesAQuietWatcherLive(t *testing.T) {
	r := newReplica(t, 8<<20)
	skipped := r.mustWatch(t, prefix("q"))
	r.apply(put("q", "1"))
	r.Skip()
	for range 4 {
		r.commit(putAll("v", numbered("k", 500)...))
	}
	inTail := r.mustWatch(t, &pb.WatchCreateRequest{Key: []byte("q"), StartRevision: 3})
	for _, w := range []v3kv.Watcher{skipped, inTail} {
		var again wakeFlag
		if _, err := w.Poll(nil, math.MaxInt64, &again); err != nil || again.Load() || w.Position() != 6 {
			t.Errorf("at %d, with the error %v; due again: %v", w.Position(), err, again.Load())
		}
	}
}

// With this many watchers, events are published on another goroutine.
func TestReadersRaceWithTheWriter(t *testing.T) {
	const revisions = 400
	r := newReplica(t, 16<<10)
	var readers sync.WaitGroup
	for i := range inlineWatchers + 2 {
		request := prefix("k")
		request.PrevKv = i%2 == 0
		w := r.mustWatch(t, request)
		readers.Go(func() {
			for next := int64(2); next < 2+revisions; {
				events, err := w.Next(t.Context())
				for pair := range slices.Chunk(events, 2) {
					if len(pair) != 2 || pair[0].Kv.ModRevision != next || pair[1].Kv.ModRevision != next ||
						(pair[0].PrevKv != nil) != (request.PrevKv && next > 2) {
						err = fmt.Errorf("got %v", pair)
					}
					next++
				}
				if err != nil {
					t.Errorf("before revision %d: %v", next, err)
					return
				}
				if i%8 == 0 {
					w.DropBuffered()
				}
			}
		})
	}
	for range revisions {
		r.commit(putAll("v", "k1", "k2"))
	}
	readers.Wait()
}

func TestCloseEndsWatchers(t *testing.T) {
	r := newReplica(t, 0)
	w := r.mustWatch(t, prefix("k"))
	go r.Close()
	if _, err := w.Next(t.Context()); !errors.Is(err, v3kv.ErrWatchEnded) {
		t.Errorf("Next: %v", err)
	}
	if _, err := r.Watch(prefix("k")); !errors.Is(err, v3kv.ErrWatchEnded) {
		t.Errorf("Watch: %v", err)
	}
}

// BenchmarkManyWatchers measures the hub's work among 100,000 watchers of different keys or prefixes.
func BenchmarkManyWatchers(b *testing.B) {
	for name, end := range map[string]string{"keys": "", "prefixes": "\xff"} {
		r := newReplica(b, 1<<20)
		keys := numbered("k", 100_000)
		var all []v3kv.Watcher
		for _, key := range keys {
			request := &pb.WatchCreateRequest{Key: []byte(key)}
			if end != "" {
				request.RangeEnd = []byte(key + end)
			}
			all = append(all, r.mustWatch(b, request))
		}
		b.Run(name+"/find", func(b *testing.B) {
			e := event{bare: &mvccpb.Event{Kv: &mvccpb.KeyValue{Key: []byte(keys[len(keys)/3])}}}
			for found := r.registry.AppendMatching(nil, e); b.Loop(); {
				found = r.registry.AppendMatching(found[:0], e)
			}
		})
		b.Run(name+"/huge revisions", func(b *testing.B) {
			for b.Loop() {
				for _, op := range []any{putAll("v", keys...), remove("k", "l")} {
					r.publisher.busy = true
					r.commit(op)
					r.publisher.deliver()
					for _, w := range all {
						if events, err := drain(w); len(events) != 1 {
							b.Fatal(events, err)
						}
					}
				}
			}
		})
	}
}
