package flat

import (
	"errors"
	"math"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/store/v3kv"
)

// The old values of a deletion are on disk. A read for each key would take a transaction and a search of Badger.
func TestLongRevisionsAreReadInBatches(t *testing.T) {
	const keys, mostPerKey = 8000, 8
	r := newSmall(t)
	r.fill(keys, 10, 0)
	r.do(&pb.DeleteRangeRequest{Key: []byte("/k/"), RangeEnd: []byte("/k0")})
	r.ok(r.Close())
	r.open()
	const revision = 1 + (keys+127)/128 + 1
	query := EventQuery{Key: []byte("/k/"), RangeEnd: []byte("/k0"), From: revision, PrevKV: true, MaxBytes: -1 << 20}
	_, _, err := r.Events(query)
	large, ok := errors.AsType[*v3kv.RevisionError](err)
	if !ok {
		t.Fatalf("the revision is not large: %v", err)
	}
	for name, read := range map[string]func(v3kv.Reader) (events int){
		"in parts": func(reader v3kv.Reader) (events int) {
			for part := must(reader.Next(math.MaxInt)); len(part) > 0; part = must(reader.Next(math.MaxInt)) {
				events += len(part)
			}
			return events
		},
		"measured": func(reader v3kv.Reader) (events int) {
			r.ok(reader.Measure(func(int) { events++ }))
			return events
		},
		"whole": func(v3kv.Reader) int {
			whole := query
			whole.MaxBytes = 0
			return len(must(r.history(whole)))
		},
	} {
		allocations := testing.AllocsPerRun(1, func() {
			reader := must(large.Open(v3kv.Filter{PrevKV: true}))
			defer reader.Close()
			if events := read(reader); events != keys {
				t.Fatalf("%s: %d events", name, events)
			}
		})
		if perKey := allocations / keys; perKey > mostPerKey {
			t.Errorf("%s: %.1f allocations for each key, want at most %d", name, perKey, mostPerKey)
		}
	}
}
