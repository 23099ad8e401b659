package flatwatch

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// The store skips blocks of revisions that have no key of a range, and searches huge revisions by key.
func TestLongHistory(t *testing.T) {
	if testing.Short() {
		t.Skip("writes 20,000 revisions")
	}
	r, random := newReplica(t, 0), rand.New(rand.NewPCG(1, 2))
	var changes []change
	write := func(keys ...string) {
		r.commit(putAll("v", keys...))
		for _, key := range keys {
			changes = append(changes, change{revision: r.store.Revision(), key: key})
		}
	}
	for i := range 20_000 {
		switch {
		case i == 5000:
			keys := numbered("/huge/", 9000)
			random.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
			write(keys...)
		case i%4001 == 0:
			write(fmt.Sprint("/m/", i), fmt.Sprint("/a/", i%3))
		default:
			write(fmt.Sprintf("/%c/%d", "az"[i%2], random.IntN(5000)))
		}
	}
	for range 100 {
		key := changes[random.IntN(len(changes))].key
		start := []string{key, key[:len(key)-1], "/m/", "/m/8002"}[random.IntN(4)]
		request := &pb.WatchCreateRequest{Key: []byte(start), StartRevision: 1 + random.Int64N(10_000)}
		end := start + "\x00"
		if random.IntN(2) == 0 {
			end = start + "\xff"
			request.RangeEnd = []byte(end)
		}
		events, err := drain(r.mustWatch(t, request))
		var got []change
		for _, e := range events {
			got = append(got, change{revision: e.Kv.ModRevision, key: string(e.Kv.Key)})
		}
		want := slices.DeleteFunc(slices.Clone(changes), func(c change) bool {
			return c.revision < request.StartRevision || c.key < start || c.key >= end
		})
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%v: %d events and the error %v, want %d", request, len(got), err, len(want))
		}
	}

	// A scan of all changes would take several pages.
	quiet := r.mustWatch(t, &pb.WatchCreateRequest{Key: []byte("/q"), RangeEnd: []byte("/r"), StartRevision: 1})
	if _, err := quiet.Poll(nil, math.MaxInt64, &wakeFlag{}); err != nil || quiet.Position() != r.store.Revision() {
		t.Errorf("one poll takes a watcher of a quiet range to %d of %d: %v", quiet.Position(), r.store.Revision(), err)
	}
}

// BenchmarkQuietWatcher measures catching up over 100,000 revisions of other keys.
func BenchmarkQuietWatcher(b *testing.B) {
	r := newReplica(b, 0)
	r.commit(put("/m/key", "v"))
	for i := range 100_000 {
		r.commit(put(fmt.Sprintf("/%c/%d", "az"[i%2], i%5003), "v"))
	}
	for name, request := range map[string]*pb.WatchCreateRequest{"key": {Key: []byte("/m/key")}, "prefix": prefix("/m/")} {
		request.StartRevision = 3
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				w, _ := r.Watch(request)
				if events, err := drain(w); len(events) > 0 || err != nil {
					b.Fatal(events, err)
				}
				w.Close()
			}
		})
	}
}
