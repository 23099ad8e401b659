package main

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// enableAuth adds the keys and the users, and leaves auth enabled.
func enableAuth(ctx context.Context, t *target, p parameters) error {
	if err := addKeysAndUsers(ctx, t, p); err != nil {
		return err
	}
	cs, err := dialV3(t.addrs(), 1, t.dialOptions...)
	if err != nil {
		return err
	}
	defer cs.close()
	_, err = pb.NewAuthClient(cs[0]).AuthEnable(ctx, &pb.AuthEnableRequest{})
	return err
}

// typicalClients are the clients of one turn of --typical.
type typicalClients struct {
	turn
	channels channels
	leases   []int64
	renewals []pb.Lease_LeaseKeepAliveClient
	watched  []*watchedKey
}

func measureTypical(ctx context.Context, t *target, u turn) (sample, error) {
	cs, err := dialV3(t.addrs(), u.connections, t.dialOptions...)
	if err != nil {
		return sample{}, err
	}
	defer cs.close()
	token, err := logIn(ctx, pb.NewAuthClient(cs[0]), appUser)
	if err != nil {
		return sample{}, err
	}
	ctx, cancel := context.WithCancel(withToken(ctx, token))
	defer cancel()
	c := &typicalClients{turn: u, channels: cs}
	if err := errors.Join(c.watch(ctx), c.grant(ctx)); err != nil {
		return sample{}, err
	}
	s, err := t.measureTypicalLoad(ctx, u, typicalLoad{callers: cs.callers, read: getV3(false), renew: c.renew, put: c.put, watched: c.watched})
	if err != nil {
		return s, err
	}
	for _, id := range c.leases {
		_, revoking := pb.NewLeaseClient(cs[0]).LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: id})
		err = errors.Join(err, revoking)
	}
	return s, errors.Join(err, t.awaitFlush(ctx, u))
}

func (c *typicalClients) grant(ctx context.Context) error {
	for _, conn := range c.channels {
		granted, err := pb.NewLeaseClient(conn).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: typicalTTL})
		if err != nil {
			return err
		}
		stream, err := pb.NewLeaseClient(conn).LeaseKeepAlive(ctx)
		if err != nil {
			return err
		}
		c.leases, c.renewals = append(c.leases, granted.GetID()), append(c.renewals, stream)
	}
	return nil
}

// watch starts the watchers, each on a key and a stream of its own. They end with ctx.
func (c *typicalClients) watch(ctx context.Context) error {
	for n := range c.watchers {
		stream, err := pb.NewWatchClient(c.channels[n%len(c.channels)]).Watch(ctx)
		if err != nil {
			return err
		}
		create := &pb.WatchCreateRequest{Key: v3Key(v3Keys, uint64(1+n))}
		if err := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}); err != nil {
			return err
		}
		c.watched = append(c.watched, newWatchedKey())
		go reportResponses(ctx, stream, c.watched[n])
		if _, err := c.watched[n].await(ctx); err != nil {
			return err
		}
	}
	return nil
}

func reportResponses(ctx context.Context, stream pb.Watch_WatchClient, watched *watchedKey) {
	for ctx.Err() == nil {
		r, err := stream.Recv()
		if r.GetCanceled() {
			err = fmt.Errorf("a watch has ended: %s", r.GetCancelReason())
		}
		watched.report(ctx, err)
	}
}

func (c *typicalClients) put(ctx context.Context, from *caller, key int) error {
	_, err := from.kv.Put(ctx, &pb.PutRequest{Key: v3Key(v3Keys, uint64(1+key)), Value: from.value()})
	return err
}

func (c *typicalClients) renew(_ context.Context, from *caller) error {
	if err := c.renewals[from.number].Send(&pb.LeaseKeepAliveRequest{ID: c.leases[from.number]}); err != nil {
		return err
	}
	r, err := c.renewals[from.number].Recv()
	if err == nil && r.GetTTL() != typicalTTL {
		err = errors.New("a lease has ended")
	}
	return err
}
