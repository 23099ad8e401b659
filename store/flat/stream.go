package flat

import (
	"cmp"
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// chunkBytes is the size in memory from which a chunk of a stream is sent.
const chunkBytes = 512 << 10

var (
	errStreamSorted   = status.Error(codes.Unimplemented, "RangeStream does not support custom sort orders")
	errStreamFiltered = status.Error(codes.Unimplemented, "RangeStream does not support revision filters")
)

// RangeStream sends a range in chunks of bounded size, all at one revision. Only the last has the header,
// the count and More. Nothing is pinned while send runs, so a compaction may end a slow stream.
func (s *Store) RangeStream(ctx context.Context, r *pb.RangeRequest, send func(*pb.RangeResponse) error) error {
	switch err := CheckRange(r); {
	case err != nil:
		return err
	case keyrange.Sorts(r):
		return errStreamSorted
	case filters(r):
		return errStreamFiltered
	}
	st := stream{
		request: &pb.RangeRequest{RangeEnd: r.RangeEnd, Limit: r.Limit, KeysOnly: r.KeysOnly, CountOnly: r.CountOnly},
		rest:    recordsOf(r.Key, r.RangeEnd), revision: r.Revision,
	}
	for {
		chunk, err := st.next(ctx, s)
		if err != nil {
			return s.base.FailIfDamaged(err)
		}
		last := chunk.Header != nil
		if err := send(chunk); err != nil || last {
			return err
		}
	}
}

// stream is the state of a RangeStream between its chunks.
type stream struct {
	request  *pb.RangeRequest // its Limit is what remains
	rest     keyrange.Range
	revision int64 // at which it reads
	present  int64 // the store's revision at the start
	sent     int64 // keys
	counted  bool  // the caller knows the count, so the stream ends at the limit
}

func (st *stream) next(ctx context.Context, s *Store) (*pb.RangeResponse, error) {
	rd := reader{view: view{ctx: ctx}}
	at, err := s.viewAt(&rd.view, st.revision)
	if err != nil {
		return nil, err
	}
	defer rd.Release()
	st.revision, st.present = int64(at), cmp.Or(st.present, rd.head.revision())
	return st.read(&rd, at)
}

// read returns the next chunk. The last one has a header.
func (st *stream) read(rd *reader, at uint64) (*pb.RangeResponse, error) {
	rd.budget = budget{}

	r, chunk, full := st.request, new(pb.RangeResponse), false
	sel := selection{reader: rd, request: r, resp: chunk, at: at, complete: r.CountOnly, counted: st.counted}
	err := sel.scan(st.rest, func(stored string, record mvcc.Version) bool {
		// Without a reserve function the budget only adds up.
		if full = rd.budget.owed >= chunkBytes && int64(len(chunk.Kvs)) != r.Limit; full {
			st.rest.Start = stored
			return false
		}
		return sel.visit(stored, record)
	})
	if err != nil {
		return nil, err
	}
	if !full {
		chunk.Header, chunk.Count = header(st.present), st.sent+chunk.Count
		return chunk, nil
	}
	if r.Limit > 0 {
		r.Limit -= int64(len(chunk.Kvs))
	}
	st.sent, chunk.Count = st.sent+chunk.Count, 0
	return chunk, nil
}
