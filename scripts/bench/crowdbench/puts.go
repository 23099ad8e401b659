package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

const stall = 2 * time.Second

// putOverGRPC returns a crowd of puts that one client starts on one connection, as Promise.all does.
func putOverGRPC(valueSize int) crowd {
	return func(ctx context.Context, c *procs.Cluster, n int, t *tally) error {
		leader, follower, err := roles(ctx, c)
		if err != nil {
			return err
		}
		conns, err := dialGRPC(ctx, leader, 1)
		if err != nil {
			return err
		}
		value := bytesField(valueField, randomValue(valueSize))
		return duringStall(follower, t.prepare(n, func(i int) error {
			key := bytesField(keyField, fmt.Append(nil, "k", i))
			_, err := invokeRaw(ctx, conns[0], pb.KV_Put_FullMethodName, key, value)
			return err
		}))
	}
}

// putOverHTTP returns a crowd of puts that have a connection each.
func putOverHTTP(valueSize int) crowd {
	return func(ctx context.Context, c *procs.Cluster, n int, t *tally) error {
		leader, follower, err := roles(ctx, c)
		if err != nil {
			return err
		}
		clients, err := dialHTTP(ctx, leader, n)
		if err != nil {
			return err
		}
		value := randomValue(valueSize)
		return duringStall(follower, t.prepare(n, func(i int) error {
			return clients[i].send(ctx, http.MethodPut, fmt.Sprint("/v3/keys/k", i), value)
		}))
	}
}

// roles tells two voters apart, so that the puts take the same path in every run.
func roles(ctx context.Context, c *procs.Cluster) (leader, follower *procs.Member, _ error) {
	leader, err := c.LeaderV3(ctx)
	if err != nil {
		return nil, nil, err
	}
	return leader, c.Members[1-slices.Index(c.Members, leader)], nil
}

// duringStall stops a voter, so that the writes of a burst pile up in the other. It returns when the burst has ended.
func duringStall(voter *procs.Member, burst func()) error {
	if err := voter.Pause(); err != nil {
		return err
	}
	var running sync.WaitGroup
	running.Go(burst)
	defer running.Wait()
	time.Sleep(stall)
	return voter.Resume()
}
