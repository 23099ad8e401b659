package v3api

import (
	"context"
	"errors"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// maxRenewals is the most leases that one stream renews in one command. Further requests wait unread.
const maxRenewals = 512

// A renewal is a log entry, and a raft round of its own costs several times the rest. Clients renew on a
// timer, with two thirds of the TTL to spare. So the renewals of such streams wait for the next multiple of
// beat on the wall clock, and share a round with those of other streams and members. The first renewal of a
// stream, and a renewal that follows a response within periodic, have a caller that waits and go at once.
const (
	beat     = 100 * time.Millisecond
	periodic = 2 * beat
)

// untilBeat returns how long a renewal that arrives now waits. responded is zero for the first of a stream.
func untilBeat(now, responded time.Time) time.Duration {
	if responded.IsZero() || now.Sub(responded) < periodic {
		return 0
	}
	return beat - now.Sub(now.Truncate(beat))
}

// LeaseKeepAlive renews all requests that have arrived in one command, so a stream with thousands of
// leases does not need a raft round for each.
func (s leaseService) LeaseKeepAlive(stream pb.Lease_LeaseKeepAliveServer) error {
	space, err := s.member.Flat()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	defer context.AfterFunc(s.config.Closing, func() { cancel(rpctypes.ErrGRPCStopped) })()

	requests := renewals{ids: make(chan int64, maxRenewals)}
	go requests.receive(ctx, stream)
	for responded := (time.Time{}); ; responded = time.Now() {
		ids, err := requests.arrived(ctx, responded)
		if len(ids) == 0 {
			return err
		}
		responses, err := space.LeaseKeepAlive(ctx, ids...)
		if err != nil {
			return err
		}
		for _, r := range responses {
			if err := stream.Send(r); err != nil {
				return err
			}
		}
	}
}

// renewals are the requests of a stream that are read and not renewed yet.
type renewals struct {
	ids chan int64
	err error // why ids was closed; nil if the client has sent all
}

// receive reads requests until the stream or ctx ends.
func (r *renewals) receive(ctx context.Context, stream pb.Lease_LeaseKeepAliveServer) {
	for {
		req, err := stream.Recv()
		if err != nil {
			if !errors.Is(err, io.EOF) {
				r.err = err
			}
			close(r.ids)
			return
		}
		select {
		case r.ids <- req.ID:
		case <-ctx.Done():
			return
		}
	}
}

// arrived waits for a request and its beat, and returns it with all that wait behind it. It returns none at the end.
func (r *renewals) arrived(ctx context.Context, responded time.Time) ([]int64, error) {
	select {
	case id, ok := <-r.ids:
		if !ok {
			return nil, r.err
		}
		time.Sleep(untilBeat(time.Now(), responded))
		ids := make([]int64, 1+len(r.ids))
		ids[0] = id
		for i := range ids[1:] {
			ids[1+i] = <-r.ids
		}
		return ids, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
