package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// The load of --typical. Each connection holds one lease, and renews it as often as etcd's client does.
const (
	typicalName  = "typical"
	typicalRound = 20 * time.Second // the default of --duration
	typicalTTL   = 10               // seconds
	typicalPuts  = 3                // a second
	typicalReads = 30               // a second
)

func typicalWorkloads() []workload {
	return []workload{{name: typicalName, prepare: enableAuth, measure: measureTypical,
		parameters: parameters{members: 3, connections: 30, watchers: 100, keys: 100, valueSize: 300}}}
}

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

// typicalClients are the clients of one turn.
type typicalClients struct {
	turn
	channels channels
	leases   []int64
	renewals []pb.Lease_LeaseKeepAliveClient
	events   chan error // one for each response to a watcher
}

// measureTypical measures the share of a core that all members use. The disk's figures are for one member and second.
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
	c := &typicalClients{turn: u, channels: cs, events: make(chan error)}
	if err := errors.Join(c.watch(ctx), c.grant(ctx)); err != nil {
		return sample{}, err
	}
	var used diskUse
	t.busy = true
	s, err := t.measure(ctx, u, func(ctx context.Context, until time.Time) (puts *histogram, err error) {
		used, err = t.diskUseOf(0, func() (_ float64, err error) {
			begun := time.Now()
			puts, err = c.run(ctx, until)
			return time.Since(begun).Seconds() * float64(len(t.Members)), err
		})
		return puts, err
	})
	if err != nil {
		return s, err
	}
	held, err := measureMemory(ctx, t, turn{})
	s.Cost, s.Busiest, s.diskUse = s.Cost*s.Rate/1e6, s.Busiest*s.Rate/1e6, used
	s.RSS, s.Anon = held.Cost/float64(len(t.Members)), held.Anon/float64(len(t.Members))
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
		go c.follow(ctx, stream)
		if err := c.awaitEvent(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (c *typicalClients) follow(ctx context.Context, stream pb.Watch_WatchClient) {
	for ctx.Err() == nil {
		r, err := stream.Recv()
		if r.GetCanceled() {
			err = fmt.Errorf("a watch has ended: %s", r.GetCancelReason())
		}
		select {
		case c.events <- err:
		case <-ctx.Done():
		}
	}
}

func (c *typicalClients) awaitEvent(ctx context.Context) error {
	select {
	case err := <-c.events:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// put writes a key, and waits until its watcher has the event.
func (c *typicalClients) put(ctx context.Context, from *caller) error {
	key := v3Key(v3Keys, 1+from.random.Uint64N(uint64(c.watchers)))
	if _, err := from.kv.Put(ctx, &pb.PutRequest{Key: key, Value: from.value()}); err != nil {
		return err
	}
	return c.awaitEvent(ctx)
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

// run sends the load, at least one request of each caller, and returns the latencies of the puts.
func (c *typicalClients) run(ctx context.Context, until time.Time) (puts *histogram, err error) {
	// The offsets keep requests of different kinds apart. Otherwise they would share wake-ups and syncs.
	paced := func(n int, interval, offset time.Duration, op operation) (*histogram, error) {
		callers := c.channels.callers(n, c.parameters, c.round)
		for _, from := range callers {
			from.interval = min(interval, c.duration)
		}
		time.Sleep(offset)
		return repeat(ctx, callers, op, until)
	}
	var wg sync.WaitGroup
	var reading, renewing error
	wg.Go(func() { _, reading = paced(typicalReads, time.Second, 0, getV3(false)) })
	wg.Go(func() { _, renewing = paced(len(c.leases), typicalTTL*time.Second/3, 5*time.Millisecond, c.renew) })
	puts, err = paced(typicalPuts, time.Second, 50*time.Millisecond, c.put)
	wg.Wait()
	return puts, errors.Join(err, reading, renewing)
}

// typicalTable returns the table of --typical, with a column for each server.
func (r report) typicalTable() *table {
	t := &table{header: []string{""}}
	var servers []string
	for _, name := range []string{witanName, otherName, etcdName} {
		if len(r.figures(typicalName, name, costOf)) > 0 {
			servers, t.header = append(servers, name), append(t.header, r.title(name))
		}
	}
	for _, c := range []taskColumn{
		{"CPU of all members, share of a core", costOf, inPercent},
		{"syncs a second, per member", func(s sample) float64 { return s.Syncs }, decimals(1)},
		{"written a second, per member", func(s sample) float64 { return s.Written }, inBytes},
		{"resident memory per member", func(s sample) float64 { return s.RSS }, inBytes},
		{"anonymous memory per member", anonOf, inBytes},
		{"from a put to its watcher, p50", p50Of, inMicroseconds},
	} {
		row := []string{c.title}
		for _, name := range servers {
			row = append(row, c.format(spreadOf(r.figures(typicalName, name, c.figure)).Median))
		}
		t.add(row...)
	}
	return t
}
