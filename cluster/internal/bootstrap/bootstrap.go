// Package bootstrap decides which member a starting process is: a founder of a new cluster, or a
// member that joins a running one (docs/internals/v2-contract.md §5.3).
//
// It also detects the mistakes that are possible in this: a founder that has lost its data, founders
// with different settings, and a copy of a running member's data directory.
package bootstrap

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/peer"
)

// Peer is a member as --initial-cluster names it.
type Peer struct {
	Name string
	URLs []string // peer URLs
}

// Config describes the starting process. FounderIdentity and CheckOwnURLs need only the first group
// of fields.
type Config struct {
	Name           string   // of this member
	PeerURLs       []string // that this member advertises
	InitialCluster []Peer
	Token          string // part of the founders' ids
	Groups         int    // number of key groups of a new cluster

	DataDir         string
	ReplaceLostSelf bool // JoinOrFound may replace this member if it has lost its data
	ClusterExists   bool // an earlier attempt has learned that the cluster exists
	ElectionTimeout time.Duration
	Dialer          peer.Dialer
	Waiting         func(what string) // receives what the start is waiting for
	Log             zerolog.Logger
}

// JoinOrFound joins the cluster if the other members report one, and otherwise returns the identity
// of a founder. It retries a join until it is refused or ctx ends.
func (c *Config) JoinOrFound(ctx context.Context) (*datadir.Identity, error) {
	id, err := c.FounderIdentity()
	if err != nil {
		return nil, err
	}
	logged := ""
	c.Waiting("it asks the other members whether there is a cluster")
	for exists := c.ClusterExists; ; {
		responses := slices.DeleteFunc(c.queryOthers(ctx, c.queryTimeout()), func(r response) bool { return !r.established() && !r.lists(id.MemberID) })
		if exists = exists || len(responses) > 0; !exists {
			return id, nil
		}
		if expectedAsFounder(responses, id) {
			return id, nil
		}
		joined, err := c.requestJoin(ctx, responses, peer.JoinRequest{Add: true, Replace: c.ReplaceLostSelf})
		if err == nil || errors.As(err, new(*peer.RefusedError)) {
			return joined, err
		}
		logged = c.reportJoinFailure(responses, err, logged)
		select {
		case <-time.After(queryPause):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// expectedAsFounder reports whether other members list this founder, and none has seen it start.
func expectedAsFounder(responses []response, id *datadir.Identity) bool {
	listed := false
	for _, r := range responses {
		for _, m := range r.Members {
			if m.ID == id.MemberID && m.Name != "" {
				return false
			}
			listed = listed || m.ID == id.MemberID
		}
	}
	return listed
}

// reportJoinFailure reports why the cluster has not accepted this process, and returns that reason.
// It logs the reason only if it differs from the one logged before.
func (c *Config) reportJoinFailure(responses []response, err error, logged string) string {
	reason, help := "it waits to be taken in by its cluster", ""
	if len(responses) > 0 {
		if responding, all := responses[0].countResponding(responses); responding < all/2+1 {
			reason = fmt.Sprintf("only %d of %d members of its cluster answer, and without a quorum nobody is taken in", responding, all)
			help = healthlog.LostQuorumAdvice
		}
	}
	if help == "" {
		c.Waiting(reason + ": " + err.Error())
	} else {
		c.Waiting(reason + "; " + help)
	}
	switch {
	case reason == logged:
	case help == "":
		c.Log.Info().Err(err).Msg("the cluster has not accepted this member yet")
	default:
		c.Log.Warn().Str("reason", reason).Str("help", help).Msg("the cluster cannot accept this member: it has no quorum")
	}
	return reason
}

// CheckNotRunning returns an error if the member with this identity is already running. The data
// directory is then a copy, and two processes would vote as one member. It asks at the URLs of the
// last process that used the directory, so call it before this process listens.
func (c *Config) CheckNotRunning(ctx context.Context, id *datadir.Identity) error {
	ctx, cancel := context.WithTimeout(ctx, c.queryTimeout())
	defer cancel()
	refusals := make([]error, len(id.PeerURLs))
	var wg sync.WaitGroup
	for i, u := range id.PeerURLs {
		wg.Go(func() {
			cluster, member, err := c.Dialer.Identify(ctx, u)
			if err == nil && cluster == peer.Target(id.ClusterID) && member == peer.Target(id.MemberID) {
				refusals[i] = fmt.Errorf("cluster: member %s runs already, at %s, and the data directory %s is a copy of its own; "+
					"to move the member, stop it first; to start another one, use an empty data directory", member, u, c.DataDir)
			}
		})
	}
	wg.Wait()
	return cmp.Or(refusals...)
}
