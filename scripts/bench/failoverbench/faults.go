package main

import (
	"context"
	"fmt"
	"time"

	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// roles names the members as they were before the fault.
type roles struct {
	leader *procs.Member
	served *procs.Member // the follower that the probes are connected to
	other  *procs.Member // the other follower
}

// fault injects a fault, and returns the time from which stalls count.
type fault func(context.Context, *cluster, roles) (time.Time, error)

func killLeader(_ context.Context, _ *cluster, r roles) (time.Time, error) {
	began := time.Now()
	return began, r.leader.Kill()
}

func stopLeader(_ context.Context, _ *cluster, r roles) (time.Time, error) {
	began := time.Now()
	return began, r.leader.Stop()
}

func freezeLeader(_ context.Context, _ *cluster, r roles) (time.Time, error) {
	began := time.Now()
	return began, r.leader.Pause()
}

func restartAll(ctx context.Context, c *cluster, _ roles) (time.Time, error) {
	if err := c.Kill(); err != nil {
		return time.Time{}, err
	}
	// A late response of the old processes must not count as the first of the new ones.
	if err := pause(ctx, attemptTimeout); err != nil {
		return time.Time{}, err
	}
	began := time.Now()
	return began, c.Start()
}

func breakFollower(ctx context.Context, c *cluster, r roles) (time.Time, error) {
	return c.breakLinks(ctx, links.Rule{Reset: true}, 300*time.Millisecond, r.served, r.leader, r.other)
}

func breakOther(ctx context.Context, c *cluster, r roles) (time.Time, error) {
	return c.breakLinks(ctx, links.Rule{Reset: true}, 3*time.Second, r.other, r.leader)
}

// silenceOther is breakOther behind a firewall that lets no reset through. What was sent meanwhile arrives in a burst.
func silenceOther(ctx context.Context, c *cluster, r roles) (time.Time, error) {
	return c.breakLinks(ctx, links.Rule{Hold: true}, 3*time.Second, r.other, r.leader)
}

// breakLinks applies a rule to the links between m and its peers for the duration d.
func (c *cluster) breakLinks(ctx context.Context, rule links.Rule, d time.Duration, m *procs.Member, peers ...*procs.Member) (time.Time, error) {
	layer := links.Layer{}
	for _, peer := range peers {
		layer[links.Pair{From: m.Name, To: peer.Name}] = rule
		layer[links.Pair{From: peer.Name, To: m.Name}] = rule
	}
	began := time.Now()
	heal := c.links.AddLayer(layer)
	defer heal()
	if err := pause(ctx, d); err != nil {
		return began, err
	}
	// If the proxies failed to recognise a member, the row would show a cluster without a fault.
	for pair := range layer {
		if c.links.Counts(pair).Affected() > 0 {
			return began, nil
		}
	}
	return began, fmt.Errorf("the proxies have affected no connection of %s", m.Name)
}
