package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/longarchive"
)

const (
	bucketLatency = 30 * time.Millisecond
	day           = 24 * time.Hour
	jsonRewrites  = 20
	// listingTime lets a folder grow until listing it again and again would cost more than the uploads.
	listingTime = 10 * time.Minute
)

// longArchiveWorkloads returns the rows of --archive for the costs that add up over days.
func longArchiveWorkloads() []workload {
	row := func(name, label string, p parameters, m measurement) workload {
		p.members = 1
		return workload{name: name, label: label, parameters: p, measure: m, once: true}
	}
	return []workload{
		row("day", "replay a day from a bucket", parameters{}, measureLastDay(1, day)),
		row("month", "replay a day from two members' month in a bucket", parameters{}, measureLastDay(2, 30*day)),
		row("json", fmt.Sprint("archive {keys} of JSON, written ", jsonRewrites, " times"), parameters{keys: 1000}, measureArchiveSize),
		row("listing", "archive a renewed lease in a bucket for {updates}", parameters{updates: listingTime}, measureListing),
	}
}

// measureLastDay returns the measurement of a replay to the end of a generated archive, whose last base is a day old.
func measureLastDay(members int, length time.Duration) measurement {
	return func(ctx context.Context, t *target, _ turn) (s sample, err error) {
		generated, err := longarchive.Generate(t.dir, members, length)
		if err != nil {
			return s, err
		}
		bucket, err := longarchive.Serve("127.0.0.1:0", generated, bucketLatency)
		if err != nil {
			return s, err
		}
		defer bucket.Close()
		return t.replay(ctx, bucket.Generated, generated.Writes)
	}
}

// serviceJSON returns about 800 bytes that describe a service. Its id and its addresses are random.
func (c *caller) serviceJSON(n uint64) []byte {
	b := fmt.Appendf(nil, `{"name": "service-%d", "id": "%016x%016x", "instances": [`, n, c.random.Uint64(), c.random.Uint64())
	for range 8 {
		b = fmt.Appendf(b, `{"host": "10.1.%d.%d", "port": 8443, "scheme": "https", "healthy": true, "rack": "rack-%d"},`,
			c.random.IntN(256), c.random.IntN(256), c.random.IntN(4))
	}
	return append(b[:len(b)-1], "]}"...)
}

// measureArchiveSize adds up the pieces with the writes, and a base with their history.
func measureArchiveSize(ctx context.Context, t *target, u turn) (s sample, err error) {
	err = cmp.Or(t.beginArchive(ctx), t.forEach(u.parameters, 0, u.keys*jsonRewrites, func(c *caller, n uint64) error {
		n %= uint64(u.keys)
		_, err := c.kv.Put(ctx, &pb.PutRequest{Key: v3Key(v3Keys, n), Value: c.serviceJSON(n)})
		return err
	}))
	if err := cmp.Or(err, t.restartArchiving(ctx)); err != nil {
		return s, err
	}
	var bases []string
	err = cmp.Or(t.Members[0].Await(ctx, quietTime, func(context.Context) error {
		if bases, _ = filepath.Glob(filepath.Join(t.archiveDir(), "archive/*/*/*.base")); len(bases) < 2 {
			return errors.New("there is no second base")
		}
		return nil
	}), t.Members[0].Stop())
	pieces, _ := filepath.Glob(filepath.Join(t.archiveDir(), "archive/*/*/*/*.piece"))
	for _, path := range append(bases, pieces...) {
		info, err := os.Stat(path)
		if err != nil {
			return s, err
		}
		s.Stored += float64(info.Size())
	}
	return s, err
}

// measureListing counts from after the member's start. It adds one listing of each new file, which
// retention needs a week later.
func measureListing(ctx context.Context, t *target, u turn) (s sample, err error) {
	bucket, err := longarchive.Serve("127.0.0.1:0", nil, bucketLatency)
	if err != nil {
		return s, err
	}
	defer bucket.Close()
	m := t.Members[0]
	m.Flags = []string{"--backup-continuous", "--backup-to", bucket.Live}
	if err := cmp.Or(m.Stop(), t.start(ctx), t.renewLease(ctx, archiveRound)); err != nil {
		return s, err
	}
	listed, uploaded := bucket.Listed.Load()+bucket.ListingBytes(), bucket.Uploaded.Load()
	if err := cmp.Or(t.renewLease(ctx, u.updates), m.Stop()); err != nil {
		return s, err
	}
	if s.Stored = float64(bucket.Uploaded.Load() - uploaded); s.Stored == 0 {
		return s, errors.New("the member has uploaded nothing")
	}
	s.Listed = float64(bucket.Listed.Load()+bucket.ListingBytes()-listed) / s.Stored
	return s, nil
}

// renewLease keeps a new lease alive for some time.
func (t *target) renewLease(ctx context.Context, length time.Duration) error {
	const ttl = 10
	cs, err := dialV3(t.addrs(), 1)
	if err != nil {
		return err
	}
	defer cs.close()
	leases := pb.NewLeaseClient(cs[0])
	lease, errGrant := leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: ttl})
	stream, err := leases.LeaseKeepAlive(ctx)
	if err := cmp.Or(errGrant, err); err != nil {
		return err
	}
	_, err = repeat(ctx, []*caller{{interval: ttl * time.Second / 3}}, func(context.Context, *caller) error {
		errSend := stream.Send(&pb.LeaseKeepAliveRequest{ID: lease.ID})
		_, err := stream.Recv()
		return cmp.Or(err, errSend)
	}, time.Now().Add(length))
	return err
}
