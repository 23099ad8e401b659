package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// A restore makes a new cluster that clients cannot tell from the old one, since both have the same key and users.
// So before a restored member first serves, it asks its contacts for other clusters:
//
//	one that serves                                 it gives way
//	a restored member with a lower cluster id       it gives way
//	one that starts, or whose majority responds     it asks again, since that cluster is about to serve or to give way
//	a minority, or silence                          it serves
//
// Invariant: of restored members that start together and reach each other, exactly one serves. Each opens its peer port
// before it asks, so of any two at least one sees the other. The lower id cannot just go on, because the other may have
// asked earlier and found silence. It waits until the other serves or is gone.

// rivalPatience is for how many election timeouts another cluster may be about to serve. After that it counts as broken.
const rivalPatience = 30

// ErrRestoredBeside means that a restored member gives way to another cluster.
var ErrRestoredBeside = errors.New("cluster: this member was restored from a backup, and does not serve beside")

// ErrStray accompanies ErrRestoredBeside if the other cluster is a single member that has never held a key, such as a
// machine that was started before it was configured.
var ErrStray = errors.New("that is a single member, and no key was ever written to it")

func (r response) isStray() bool { return r.Unused && len(r.Members) == 1 }

// CheckRestoredAlone returns ErrRestoredBeside, or nil if this restored member may serve. Its peer port must be open.
func (c *Config) CheckRestoredAlone(ctx context.Context, id *datadir.Identity) error {
	for deadline, pause := time.Now().Add(rivalPatience*c.queryTimeout()), firstPause; ; pause = min(2*pause, queryPause) {
		others := c.queryOtherClusters(ctx, id)
		if i := slices.IndexFunc(others, func(r response) bool { return r.InSync && !r.isStray() }); i >= 0 {
			return besideQuorum(others[i])
		}
		if i := slices.IndexFunc(others, response.isStray); i >= 0 {
			return fmt.Errorf("%w; %w", besideQuorum(others[i]), ErrStray)
		}
		for _, r := range others {
			if r.Data == peer.DataRestored && len(r.Members) == 1 && r.Cluster < peer.Target(id.ClusterID) {
				return fmt.Errorf("%w the member at %s, which was restored too; each restore makes a cluster of its own", ErrRestoredBeside, r.url)
			}
		}
		i := slices.IndexFunc(others, func(r response) bool { return r.isAboutToServe(others) })
		if i < 0 || time.Now().After(deadline) {
			return context.Cause(ctx)
		}
		c.Waiting("it was restored from a backup, and waits to see whether the other cluster at " + others[i].url + " gets a quorum")
		if !ctxtime.Sleep(ctx, pause) {
			return context.Cause(ctx)
		}
	}
}

// CheckNoLiveCluster asks once, and returns ErrRestoredBeside if another cluster of at least minSize members has a
// quorum, and is not a stray member. keyed says that TLS has proved that whoever responds has this member's cluster key.
func (c *Config) CheckNoLiveCluster(ctx context.Context, id *datadir.Identity, minSize int, keyed bool) error {
	for _, r := range c.queryOtherClusters(ctx, id) {
		if r.InSync && !r.isStray() && len(r.Members) >= minSize && (keyed || c.recognizes(r)) {
			return besideQuorum(r)
		}
	}
	return nil
}

func besideQuorum(r response) error {
	return fmt.Errorf("%w the cluster that has a quorum at %s (%s)", ErrRestoredBeside, r.url, describeMembers(r.Members))
}

// queryOtherClusters returns the responses of other clusters, from the contacts and from the members that those list.
func (c *Config) queryOtherClusters(ctx context.Context, id *datadir.Identity) []response {
	query := func(urls []string) []response {
		return slices.DeleteFunc(c.query(ctx, urls, c.queryTimeout()), func(r response) bool { return !r.foreignTo(id) })
	}
	urls := c.Contacts()
	others, asked := query(urls), len(urls)
	for _, r := range others {
		for _, u := range urlsOf(r.Members) {
			if c.hasSchemeOf(u) && !slices.Contains(urls, u) {
				urls = append(urls, u)
			}
		}
	}
	return append(others, query(urls[asked:])...)
}

// isAboutToServe reports whether a member has yet to read its table, or most of its voters are among all.
func (r response) isAboutToServe(all []response) bool {
	voters, responding := 0, 0
	for _, m := range r.Members {
		if m.IsLearner || m.Name == "" {
			continue
		}
		if voters++; slices.ContainsFunc(all, func(other response) bool { return other.Cluster == r.Cluster && other.Member == m.ID }) {
			responding++
		}
	}
	return voters == 0 || responding > voters/2
}
