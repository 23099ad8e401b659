package v3api

import (
	"context"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/store/v3kv"
)

// newPartSlots returns the semaphore for the parts of large revisions that are in memory. All watchers of a range
// read such a revision at the same moment, and a part may have a large value and its encoded copy.
func newPartSlots(memory *budget.Budget) chan struct{} {
	const least, slotBytes = 2, 4 << 20
	if memory == nil {
		return make(chan struct{}, least)
	}
	return make(chan struct{}, max(memory.Limit()/slotBytes, least))
}

// OpenRevision returns a reader, which the caller closes, for a large revision that a watcher has returned. Its
// Next takes turns with the other readers, and waits no longer than ctx lasts.
func (s *Services) OpenRevision(ctx context.Context, r *v3kv.RevisionError) (v3kv.Reader, error) {
	reader, err := r.Open(r.Filter)
	if err != nil {
		return nil, err
	}
	return &limitedReader{Reader: reader, ctx: ctx, slots: s.partSlots}, nil
}

// limitedReader holds a slot while it reads a part. For a part with large values it keeps the slot until its next call.
type limitedReader struct {
	v3kv.Reader
	ctx   context.Context
	slots chan struct{}
	holds bool
}

func (r *limitedReader) Next(limit int) ([]*mvccpb.Event, error) {
	if r.release(); limit == 0 {
		return nil, nil
	}
	select {
	case r.slots <- struct{}{}:
		r.holds = true
	case <-r.ctx.Done():
		return nil, r.ctx.Err()
	}
	part, err := r.Reader.Next(limit)
	size := 0
	for _, e := range part {
		size += len(e.Kv.Value) + len(e.PrevKv.GetValue())
	}
	if size <= 2*v3kv.PartBytes {
		r.release()
	}
	return part, err
}

func (r *limitedReader) release() {
	if r.holds {
		r.holds = false
		<-r.slots
	}
}

func (r *limitedReader) Close() {
	r.release()
	r.Reader.Close()
}

// planResponses divides the events of a reader into responses of limit bytes, by the rule of fitting. They lack Rest.
func planResponses(from v3kv.Reader, limit int) (responses []v3kv.Response, err error) {
	filled := 0
	err = from.Measure(func(size int) {
		if filled += tagBytes + size; responses == nil || filled >= limit {
			responses = append(responses, v3kv.Response{From: from})
			filled = responseBytes + tagBytes + size
		}
		last := &responses[len(responses)-1]
		last.Events++
		last.EventBytes += 1 + protowire.SizeBytes(size)
	})
	return responses, err
}
