// Package bootstrap decides which member a starting process is: an initial member of a new cluster, or a
// member that joins a running one (docs/internals/v2-contract.md §5.3).
//
// It also detects the mistakes that are possible in this: an initial member that has lost its data, initial members
// with different settings, and a copy of a running member's data directory.
package bootstrap

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/peer"
)

// Peer is a member as --initial-cluster names it.
type Peer struct {
	Name string
	URLs []string // peer URLs
}

// Config describes the starting process. InitialMemberIdentity and CheckOwnURLs need only the first group
// of fields.
type Config struct {
	Name           string   // of this member
	PeerURLs       []string // that this member advertises
	InitialCluster []Peer
	Token          string // part of the initial members' ids
	TokenGiven     bool   // Token is neither empty nor the default
	Groups         int    // number of key groups of a new cluster

	DataDir         string
	ReplaceLostSelf bool // JoinOrBootstrap and JoinOnly may replace this member if it has lost its data
	ElectionTimeout time.Duration
	Dialer          peer.Dialer
	Listen          func() ([]net.Listener, error) // opens the peer ports
	Waiting         func(what string)              // receives what the start is waiting for
	Log             zerolog.Logger
}

// CheckNotRunning returns an error if the member with this identity is already running. The data
// directory is then a copy, and two processes would vote as one member. It asks at the URLs of the
// last process that used the directory, so call it before this process listens. It also asks where
// the contacts place the member, which may have moved.
func (c *Config) CheckNotRunning(ctx context.Context, id *datadir.Identity, contacts []string) error {
	urls := append(c.whereabouts(ctx, id, contacts), id.PeerURLs...)
	slices.Sort(urls)
	u := c.RunsAt(ctx, id, slices.Compact(urls))
	if u == "" {
		return nil
	}
	return fmt.Errorf("cluster: member %s runs already, at %s, and the data directory %s is a copy of its own; "+
		"to move the member, stop it first and take the directory that it ran on; to start another one, use an empty data directory", peer.Target(id.MemberID), u, c.DataDir)
}

// RunsAt returns the first of the peer URLs at which the member with this identity responds, or "".
func (c *Config) RunsAt(ctx context.Context, id *datadir.Identity, urls []string) string {
	ctx, cancel := context.WithTimeout(ctx, c.queryTimeout())
	defer cancel()
	found := make([]string, len(urls))
	var wg sync.WaitGroup
	for i, u := range urls {
		wg.Go(func() {
			cluster, member, err := c.Dialer.Identify(ctx, u)
			if err == nil && cluster == peer.Target(id.ClusterID) && member == peer.Target(id.MemberID) && !c.isTwinAt(ctx, id, u) {
				found[i] = u
			}
		})
	}
	wg.Wait()
	return cmp.Or(found...)
}

// isTwinAt reports whether this member's own DNS name leads to a separate cluster that was founded with the same
// flags, and so has the same ids.
func (c *Config) isTwinAt(ctx context.Context, id *datadir.Identity, u string) bool {
	if id.BootstrapID == 0 || dnsName(u) == "" || !slices.Contains(c.PeerURLs, u) {
		return false
	}
	d, err := c.Dialer.Describe(ctx, u)
	return err == nil && d.Founding != 0 && d.Founding != id.BootstrapID && !slices.Contains(id.Ancestors, d.Founding)
}
