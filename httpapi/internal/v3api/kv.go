package v3api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/v3kv"
)

// kvService is etcd's service KV.
type kvService struct {
	pb.UnsafeKVServer
	*Services
}

func (s kvService) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	if len(r.RangeEnd) > 0 && !keyrange.Sorts(r) && s.config.Memory != nil {
		if w := v3kv.RangeWriterOf(ctx); w != nil {
			return s.rangeOrParts(ctx, space, r, w)
		}
	}
	resp, err := space.Range(ctx, r, s.Reserve(ctx))
	if err == nil && r.CountOnly {
		err = s.answerTimes(ctx, r)
	}
	return resp, err
}

// RangeStream holds one chunk at a time.
func (s kvService) RangeStream(r *pb.RangeRequest, stream pb.KV_RangeStreamServer) error {
	space, err := s.member.Flat()
	if err != nil {
		return err
	}
	ctx := stream.Context()
	return space.RangeStream(ctx, r, func(chunk *pb.RangeResponse) error {
		return s.withChunkMemory(ctx, chunk.Kvs, func() error { return stream.Send(&pb.RangeStreamResponse{RangeResponse: chunk}) })
	})
}

func (s kvService) Put(ctx context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.Put(ctx, r)
}

func (s kvService) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.DeleteRange(ctx, r, s.Reserve(ctx))
}

func (s kvService) Txn(ctx context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.Txn(ctx, r, s.Reserve(ctx))
}

func (s kvService) Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.Compact(ctx, r)
}
