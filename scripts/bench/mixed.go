package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
)

// The mixed workload is a registry of 10 services. Their instances have a TTL that outlasts a run.
const (
	servicePath  = "/services/service-{d}"
	instancePath = servicePath + "/instance-{n}"
	lockPath     = "/locks/lock-{c}"
)

func register() requestTemplate { return requestTemplate{"PUT", instancePath, "value={v}&ttl=3600"} }

// mixedCycle returns 20 requests: 9 heartbeats, 6 lookups, 2 listings of a service, a registration
// that wakes the watchers of its service, and a lock that is taken and released. No two connections
// want the same lock, so every server does the same work.
func mixedCycle() []requestTemplate {
	var (
		beat   = requestTemplate{"PUT", instancePath, "ttl=3600&refresh=true&prevExist=true"}
		look   = get(instancePath)
		list   = get(servicePath)
		lock   = requestTemplate{"PUT", lockPath, "value=held&ttl=3600&prevExist=false"}
		unlock = requestTemplate{method: "DELETE", path: lockPath + "?prevValue=held"}
	)
	return []requestTemplate{
		beat, look, beat, list, beat, look, beat, register(), beat, look,
		lock, beat, look, unlock, beat, list, beat, look, beat, look,
	}
}

// measureMixed measures the mixed cycle while watchers follow the services. The cost of a request
// includes its share of their long polls.
func measureMixed(ctx context.Context, t *target, u turn) (sample, error) {
	watchers, err := dialAll(ctx, t.addrs(), u.watchers)
	if err != nil {
		return sample{}, err
	}
	defer watchers.close()
	for i, c := range watchers {
		c.cycle = []request{get(servicePath+"?wait=true&recursive=true&waitIndex={i}").requestOn(c.conn, 0)}
		c.cycle[0].setKey(uint64(i))
	}
	watching, stop := context.WithCancel(ctx)
	defer stop()
	failed := make(chan error, len(watchers))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = watchers.each(watching, func(c *client) error { // ends with the cancellation below
			if err := follow(c); watching.Err() == nil {
				failed <- fmt.Errorf("watcher: %w", err)
			}
			return nil
		})
	}()
	s, err := load(mixedCycle()...)(ctx, t, u)
	stop()
	<-ended
	close(failed)
	return s, errors.Join(err, <-failed, t.releaseLocks(ctx))
}

// follow repeats the long poll of c, each time from the index after its event, until an error.
func follow(c *client) error {
	poll := c.cycle[0]
	for {
		if _, err := c.conn.Write(poll.bytes); err != nil {
			return err
		}
		_, event, err := c.responses.nextWithBody()
		if err != nil {
			return err
		}
		if bytes.Contains(event, []byte(`"errorCode":401`)) {
			poll.setIndex(0) // etcd keeps only 1,000 events; go on from now
			continue
		}
		index, err := modifiedIndex(event)
		if err != nil {
			return err
		}
		poll.setIndex(index + 1)
	}
}

// releaseLocks deletes the locks that were held when a round ended. A later connection may get the
// port, and so the lock, of an earlier one.
func (t *target) releaseLocks(ctx context.Context) error {
	_, err := sendOnce(ctx, t.addrs()[0], requestTemplate{method: "DELETE", path: "/locks?recursive=true"})
	return err
}
