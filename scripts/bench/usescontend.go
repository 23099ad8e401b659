package main

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

var errOverlap = errors.New("two contenders have held the lock at once")

// checkedHold is how long holders stay in the run that checks the lock.
const checkedHold = time.Millisecond

// criticalSection is what a contender does between getting the lock and releasing it.
type criticalSection struct {
	hold       time.Duration // changed only between runs
	inside     atomic.Int32
	overlapped atomic.Bool
}

// pass stays in the section for s.hold. Once two contenders have met there, it fails for all.
func (s *criticalSection) pass() error {
	if s.inside.Add(1) > 1 {
		s.overlapped.Store(true)
	}
	time.Sleep(s.hold)
	if s.inside.Add(-1); s.overlapped.Load() {
		return errOverlap
	}
	return nil
}

// measure measures run, whose contenders pass s. They release at once, so they would hardly meet even
// without a lock. Therefore a run in which they stay comes first, and is not counted.
func (s *criticalSection) measure(ctx context.Context, t *target, u turn, run func(context.Context, time.Time) (*histogram, error)) (sample, error) {
	s.hold = checkedHold
	if _, err := run(ctx, time.Now().Add(u.warmUp)); err != nil {
		return sample{}, err
	}
	s.hold = 0
	return t.measure(ctx, u, run)
}

// measureContended measures connections that all take and release one lock.
func measureContended(ctx context.Context, t *target, u turn) (sample, error) {
	cs, err := dialAll(ctx, t.addrs(), u.connections)
	if err != nil {
		return sample{}, err
	}
	defer cs.close()
	var section criticalSection
	return section.measure(ctx, t, u, func(ctx context.Context, until time.Time) (*histogram, error) {
		return cs.repeat(ctx, until, func(c *client) error {
			id, err := c.post(lockRoute+waitQuery, "")
			if err != nil {
				return err
			}
			return errors.Join(section.pass(), c.end(lockRoute, id))
		})
	})
}

// measureContendedV3 is measureContended with v3's Lock and Unlock. Each contender has a connection,
// and a lease that is granted beforehand.
func measureContendedV3(ctx context.Context, t *target, u turn) (sample, error) {
	cs, err := dialV3(t.addrs(), u.connections)
	if err != nil {
		return sample{}, err
	}
	defer cs.close()
	callers, leases := cs.callers(len(cs), u.parameters, u.round), make([]int64, len(cs))
	_, err = together(callers, func(c *caller) error {
		granted, err := pb.NewLeaseClient(cs[c.number]).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: renewedTTL + int64(u.duration.Seconds())})
		leases[c.number] = granted.GetID()
		return err
	})
	if err != nil {
		return sample{}, err
	}
	var section criticalSection
	return section.measure(ctx, t, u, func(ctx context.Context, until time.Time) (*histogram, error) {
		return repeat(ctx, callers, func(ctx context.Context, c *caller) error {
			key, err := lockV3(ctx, cs[c.number], leases[c.number])
			if err != nil {
				return err
			}
			return errors.Join(section.pass(), unlockV3(ctx, cs[c.number], key))
		}, until)
	})
}

// The numbers of the fields in httpapi/internal/api/v3api/v3lockpb/lock.proto. Its generated code is internal
// to the server, and etcd's is in the module of etcd's server.
const (
	lockRequestName  = 1
	lockRequestLease = 2
	lockResponseKey  = 2
	unlockRequestKey = 1
)

// lockV3 waits for the lock, and returns the holder's key.
func lockV3(ctx context.Context, conn *grpc.ClientConn, lease int64) ([]byte, error) {
	fields := protowire.AppendTag(bytesField(lockRequestName, []byte(sharedName)), lockRequestLease, protowire.VarintType)
	fields, err := invoke(ctx, conn, "/v3lockpb.Lock/Lock", protowire.AppendVarint(fields, uint64(lease)))
	if err != nil {
		return nil, err
	}
	for len(fields) > 0 {
		number, _, size := protowire.ConsumeField(fields)
		if size < 0 {
			return nil, protowire.ParseError(size)
		}
		if number == lockResponseKey {
			key, _ := protowire.ConsumeBytes(fields[protowire.SizeTag(number):])
			return key, nil
		}
		fields = fields[size:]
	}
	return nil, errors.New("the response to Lock has no key")
}

func unlockV3(ctx context.Context, conn *grpc.ClientConn, key []byte) error {
	_, err := invoke(ctx, conn, "/v3lockpb.Lock/Unlock", bytesField(unlockRequestKey, key))
	return err
}

func bytesField(number protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), value)
}

// invoke calls a method with encoded fields, and returns those of the response.
func invoke(ctx context.Context, conn *grpc.ClientConn, method string, fields []byte) ([]byte, error) {
	var request, response emptypb.Empty
	request.ProtoReflect().SetUnknown(fields)
	err := conn.Invoke(ctx, method, &request, &response)
	return response.ProtoReflect().GetUnknown(), err
}
