package v3api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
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
	return space.Range(ctx, r, s.Reserve(ctx))
}

// RangeStream holds one chunk at a time. A stream that has begun waits for memory instead of failing.
func (s kvService) RangeStream(r *pb.RangeRequest, stream pb.KV_RangeStreamServer) error {
	space, err := s.member.Flat()
	if err != nil {
		return err
	}
	ctx := stream.Context()
	return space.RangeStream(ctx, r, func(chunk *pb.RangeResponse) error {
		if size := chunkBytes(chunk); size > smallResponse && s.config.Memory != nil {
			share := s.config.Memory.Share()
			defer share.Close()
			if err := share.Wait(ctx, size); err != nil {
				return err
			}
		}
		return stream.Send(&pb.RangeStreamResponse{RangeResponse: chunk})
	})
}

func chunkBytes(chunk *pb.RangeResponse) (size int) {
	for _, kv := range chunk.Kvs {
		size += len(kv.Key) + len(kv.Value)
	}
	return size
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
