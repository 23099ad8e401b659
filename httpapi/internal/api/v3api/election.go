package v3api

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
)

var (
	errNotElected  = status.Error(codes.Unknown, "election: not leader")
	errNoneElected = status.Error(codes.Unknown, "election: no leader")
	errNoLeaderKey = status.Error(codes.Unknown, `"leader" field must be provided`)
)

// electionService is etcd's service Election.
type electionService struct {
	v3electionpb.UnsafeElectionServer
	*Services
}

func (s electionService) queue(name []byte) (queue, error) {
	space, err := s.member.Flat()
	return newQueue(space, name), err
}

// placeOf returns the place that a client has got from Campaign, and its queue.
func (s electionService) placeOf(leader *v3electionpb.LeaderKey) (queue, place, error) {
	if leader == nil {
		return queue{}, place{}, errNoLeaderKey
	}
	q, err := s.queue(leader.Name)
	return q, place{key: leader.Key, created: leader.Rev, lease: leader.Lease}, err
}

func (s electionService) Campaign(ctx context.Context, r *v3electionpb.CampaignRequest) (*v3electionpb.CampaignResponse, error) {
	q, err := s.queue(r.Name)
	if err != nil {
		return nil, err
	}
	p, header, err := q.acquire(ctx, r.Lease, r.Value, true)
	if err != nil {
		return nil, queueError(err)
	}
	leader := &v3electionpb.LeaderKey{Name: r.Name, Key: p.key, Rev: p.created, Lease: p.lease}
	return &v3electionpb.CampaignResponse{Header: header, Leader: leader}, nil
}

func (s electionService) Proclaim(ctx context.Context, r *v3electionpb.ProclaimRequest) (*v3electionpb.ProclaimResponse, error) {
	q, p, err := s.placeOf(r.Leader)
	if err != nil {
		return nil, err
	}
	header, err := q.setValue(ctx, p, r.Value)
	if err != nil {
		return nil, queueError(err)
	}
	return &v3electionpb.ProclaimResponse{Header: header}, nil
}

func (s electionService) Resign(ctx context.Context, r *v3electionpb.ResignRequest) (*v3electionpb.ResignResponse, error) {
	q, p, err := s.placeOf(r.Leader)
	if err != nil {
		return nil, err
	}
	header, err := q.leave(ctx, p.key, p.is)
	if err != nil {
		return nil, queueError(err)
	}
	return &v3electionpb.ResignResponse{Header: header}, nil
}

func (s electionService) Leader(ctx context.Context, r *v3electionpb.LeaderRequest) (*v3electionpb.LeaderResponse, error) {
	q, err := s.queue(r.Name)
	if err != nil {
		return nil, err
	}
	first, err := read(ctx, s.Services, v3electionpb.Election_Leader_FullMethodName, r, func(memory *reservation) (*pb.RangeResponse, error) {
		return q.space.Range(ctx, q.head(false), memory.grow)
	})
	if err != nil {
		return nil, queueError(err)
	}
	if len(first.Kvs) == 0 {
		return nil, errNoneElected
	}
	return &v3electionpb.LeaderResponse{Header: first.Header, Kv: first.Kvs[0]}, nil
}

// Observe follows one leader after the other. As in etcd, it may miss one that comes and goes at once.
func (s electionService) Observe(r *v3electionpb.LeaderRequest, stream v3electionpb.Election_ObserveServer) error {
	q, err := s.queue(r.Name)
	if err != nil {
		return err
	}
	o := observer{queue: q, stream: stream}
	for err == nil || errors.Is(err, rpctypes.ErrGRPCCompacted) {
		err = o.followLeader(stream.Context())
	}
	return queueError(err)
}

// observer is one call of Observe.
type observer struct {
	queue
	stream v3electionpb.Election_ObserveServer
	begun  bool // it has read the queue, so this member's replica is recent enough from now on
}

// followLeader sends the values of the present leader, or else the next, until its key is deleted.
func (o *observer) followLeader(ctx context.Context) error {
	head := o.head(false)
	head.Serializable, o.begun = o.begun, true
	first, err := o.space.Range(ctx, head, nil)
	if err != nil {
		return err
	}
	var leader *mvccpb.KeyValue
	revision := first.Header.Revision
	if len(first.Kvs) > 0 {
		leader = first.Kvs[0]
	} else {
		if leader, err = o.awaitCandidate(ctx, revision+1); err != nil {
			return err
		}
		revision = leader.ModRevision
	}
	w, err := o.space.Watch(&pb.WatchCreateRequest{Key: leader.Key, StartRevision: revision + 1})
	if err != nil {
		return err
	}
	defer w.Close()
	if err := o.send(leader, revision); err != nil {
		return err
	}
	for {
		events, err := w.Next(ctx)
		if err != nil {
			return err
		}
		for _, e := range events {
			if e.Type == mvccpb.Event_DELETE {
				return nil
			}
			if err := o.send(e.Kv, e.Kv.ModRevision); err != nil {
				return err
			}
		}
	}
}

// awaitCandidate returns the first key that is put into the queue, which is empty before the revision from.
func (o *observer) awaitCandidate(ctx context.Context, from int64) (*mvccpb.KeyValue, error) {
	w, err := o.space.Watch(&pb.WatchCreateRequest{Key: o.prefix, RangeEnd: o.end, StartRevision: from})
	if err != nil {
		return nil, err
	}
	defer w.Close()
	events, err := w.Next(ctx)
	if err != nil {
		return nil, err
	}
	return events[0].Kv, nil
}

func (o *observer) send(leader *mvccpb.KeyValue, revision int64) error {
	header := o.space.Header()
	header.Revision = revision
	return o.stream.Send(&v3electionpb.LeaderResponse{Header: header, Kv: leader})
}
