package flat

import (
	"cmp"
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/internal/keyrange"
)

// RangeInParts is Range in bounded memory, for a request in key order. begin gets the response without its
// keys, and the bytes that those add to its protocol buffer. Then send gets the keys in chunks.
//
// The revision is pinned throughout, because a response that has begun cannot be rejected any more. So the
// caller must not let the functions block for long.
func (s *Store) RangeInParts(
	ctx context.Context, r *pb.RangeRequest, begin func(rest *pb.RangeResponse, kvBytes int) error, send func([]*mvccpb.KeyValue) error,
) error {
	if err := CheckRange(r); err != nil {
		return err
	}
	if keyrange.Sorts(r) {
		return errStreamSorted
	}
	rd := reader{view: view{ctx: ctx}}
	at, err := s.viewAt(&rd.view, r.Revision)
	if err != nil {
		return err
	}
	defer rd.Release()
	rest, kvBytes, err := rd.measure(r, at)
	if err != nil {
		return s.base.FailIfDamaged(err)
	}
	if err := begin(rest, kvBytes); err != nil || kvBytes == 0 {
		return err
	}
	st := stream{request: proto.CloneOf(r), rest: recordsOf(r.Key, r.RangeEnd), counted: true}
	for {
		chunk, err := st.read(&rd, at)
		if err != nil {
			return s.base.FailIfDamaged(err)
		}
		if err := send(chunk.Kvs); err != nil || chunk.Header != nil {
			return err
		}
	}
}

// measure returns the response to a range without its keys, and their encoded size. It loads no value.
func (v *view) measure(r *pb.RangeRequest, at uint64) (rest *pb.RangeResponse, kvBytes int, err error) {
	rest = &pb.RangeResponse{Header: header(v.head.revision())}
	left := cmp.Or(max(r.Limit, 0), -1)
	var kv mvccpb.KeyValue
	s := recordsOf(r.Key, r.RangeEnd)
	if r.CountOnly {
		rest.Count, err = v.count(s, at)
		return rest, 0, err
	}
	err = v.scan(s, at, func(e entry) error {
		switch rest.Count++; {
		case !passes(&e, r):
		case left == 0:
			rest.More, s.Start = true, recordSpace+e.key+"\x00"
			return errStop
		default:
			left--
			if e.value = ""; r.KeysOnly {
				e.size = 0
			}
			kvBytes += fieldBytes(proto.Size(e.fill(&kv)) + fieldBytes(e.size))
		}
		return nil
	})
	if err == nil && rest.More {
		var others int64
		others, err = v.count(s, at)
		rest.Count += others
	}
	return rest, kvBytes, err
}

// fieldBytes returns the encoded size of a field of n bytes whose number is below 16.
func fieldBytes(n int) int {
	if n == 0 {
		return 0
	}
	return 1 + protowire.SizeBytes(n)
}
