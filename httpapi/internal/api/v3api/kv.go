package v3api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/store/v3kv"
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
	if len(r.RangeEnd) > 0 && !keyrange.Sorts(r) {
		if w := v3kv.RangeWriterOf(ctx); w != nil {
			return s.rangeOrParts(ctx, space, r, w)
		}
	}
	resp, err := read(ctx, s.Services, pb.KV_Range_FullMethodName, r, func(memory *reservation) (*pb.RangeResponse, error) {
		return space.Range(ctx, r, memory.grow)
	})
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
	memory := s.newReservation(ctx)
	defer memory.share.Close()
	return space.RangeStream(ctx, r, func(chunk *pb.RangeResponse) error {
		return memory.withChunk(chunk.Kvs, func() error { return stream.Send(&pb.RangeStreamResponse{RangeResponse: chunk}) })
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
	memory := s.newReservation(ctx)
	defer memory.keepUntilSent()
	return space.DeleteRange(ctx, r, memory.grow)
}

func (s kvService) Txn(ctx context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	if readOnly, _ := flat.ReadOnly(r); readOnly {
		return read(ctx, s.Services, pb.KV_Txn_FullMethodName, r, func(memory *reservation) (*pb.TxnResponse, error) {
			return space.Txn(ctx, r, memory.grow)
		})
	}
	memory := s.newReservation(ctx)
	defer memory.keepUntilSent()
	return space.Txn(ctx, r, memory.grow)
}

func (s kvService) Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.Compact(ctx, r)
}
