package v3api

import (
	"context"
	"errors"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	beats "github.com/witan-kv/witan/internal/util/beat"
)

// maxRenewals is the most leases that one stream renews in one command. Further requests wait unread.
const maxRenewals = 512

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

	client, leave := s.renewers.join(ctx)
	defer leave()
	requests := renewals{ids: make(chan int64, maxRenewals), leases: renewedLeases{byID: map[int64]renewedLease{}}}
	go requests.receive(ctx, stream)
	for {
		first, ok, err := requests.next(ctx)
		if !ok {
			return err
		}
		ids, call := []int64{first}, ctx
		if now := time.Now(); !client.begin(now) && requests.awaitBeat(&ids, now) {
			call = beats.Shared(ctx)
		}
		for range min(len(requests.ids), maxRenewals-len(ids)) {
			ids = append(ids, <-requests.ids)
		}
		proposed := time.Now()
		responses, err := space.LeaseKeepAlive(call, ids...)
		client.end(time.Now(), len(ids)+len(requests.ids) > 1)
		if err != nil {
			return err
		}
		for _, r := range responses {
			requests.leases.record(r.ID, renewedLease{at: proposed, ttl: time.Duration(r.TTL) * time.Second})
			if err := stream.Send(r); err != nil {
				return err
			}
		}
		requests.leases.responded = time.Now()
	}
}

// renewals are the requests of a stream that are read and not renewed yet.
type renewals struct {
	ids chan int64
	err error // why ids was closed; nil if the client has sent all

	leases renewedLeases // not used by receive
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

// next waits for a request. ok is false at the end of the stream.
func (r *renewals) next(ctx context.Context) (id int64, ok bool, err error) {
	select {
	case id, ok = <-r.ids:
		if !ok {
			err = r.err
		}
		return id, ok, err
	case <-ctx.Done():
		return 0, false, context.Cause(ctx)
	}
}

// awaitBeat waits for the beat of the one request in ids, and appends the requests that arrive meanwhile. Responses
// keep their order, so the most urgent request ends the wait for all. It returns false if that was before a beat.
func (r *renewals) awaitBeat(ids *[]int64, now time.Time) bool {
	wait := r.leases.wait((*ids)[0], now)
	if wait == 0 {
		return false
	}
	timer, due := time.NewTimer(wait), now.Add(wait)
	defer timer.Stop()
	for wait > 0 && len(*ids) < maxRenewals {
		select {
		case <-timer.C:
			return true
		case id, ok := <-r.ids:
			if !ok {
				return false
			}
			*ids, now = append(*ids, id), time.Now()
			if wait = r.leases.wait(id, now); wait < due.Sub(now) {
				due = now.Add(wait)
				timer.Reset(wait)
			}
		}
	}
	return false
}
