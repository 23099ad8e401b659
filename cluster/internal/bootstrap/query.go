package bootstrap

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

const (
	firstPause           = 50 * time.Millisecond // between rounds of queries; it doubles up to queryPause
	queryPause           = time.Second
	minQueryTimeout      = time.Second
	existingQueryTimeout = 10 * time.Second // docs/internals/v2-contract.md §5.3
)

// queryTimeout returns the time after which a member that has not responded counts as absent.
func (c *Config) queryTimeout() time.Duration { return max(minQueryTimeout, c.ElectionTimeout) }

// BriefTimeout limits a query that runs at every start, which a machine that is down must not delay for long.
func (c *Config) BriefTimeout() time.Duration { return c.queryTimeout() / 5 }

// response is the description of a cluster that was received from one peer URL, or why none was.
type response struct {
	url string
	err error
	peer.Description
}

// established reports whether the cluster has ever had a quorum. If not, it may never get one.
func (r response) established() bool { return r.Running || r.namesMembers() }

// namesMembers reports whether the responding member has seen any member start.
func (r response) namesMembers() bool {
	return slices.ContainsFunc(r.Members, func(m peer.Member) bool { return m.Name != "" })
}

// foreignTo reports whether the responding member was bootstrapped with other settings than id.
func (r response) foreignTo(id *datadir.Identity) bool {
	return r.Cluster != peer.Target(id.ClusterID) || r.Groups != 0 && r.Groups != id.Groups
}

var errNotAsked = errors.New("not asked")

// responseOf returns a response from one of a member's URLs, if possible a successful one.
func responseOf(m peer.Member, responses []response) *response {
	best := &response{err: errNotAsked}
	for i, r := range responses {
		if best.err != nil && slices.Contains(m.PeerURLs, r.url) {
			best = &responses[i]
		}
	}
	return best
}

func urlsOf(members []peer.Member) (urls []string) {
	for _, m := range members {
		urls = append(urls, m.PeerURLs...)
	}
	return urls
}

// queryOthers queries the other members of the initial cluster.
func (c *Config) queryOthers(ctx context.Context, timeout time.Duration) []response {
	var urls []string
	for _, p := range c.InitialCluster {
		if !membership.SameURLs(p.URLs, c.PeerURLs) {
			urls = append(urls, p.URLs...)
		}
	}
	return c.query(ctx, urls, timeout)
}

// query is ask without the failures, and without the processes that are no members yet.
func (c *Config) query(ctx context.Context, urls []string, timeout time.Duration) []response {
	return slices.DeleteFunc(c.ask(ctx, urls, timeout), func(r response) bool { return len(r.Members) == 0 })
}

// ask asks several peer URLs concurrently for their members, and returns a response for each.
func (c *Config) ask(ctx context.Context, urls []string, timeout time.Duration) []response {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	responses := make([]response, len(urls))
	var wg sync.WaitGroup
	for i, u := range urls {
		wg.Go(func() {
			d, err := c.Dialer.Describe(ctx, u)
			responses[i] = response{u, err, d}
		})
	}
	wg.Wait()
	return responses
}

// describeMembers formats members like --initial-cluster, for messages.
func describeMembers(members []peer.Member) string {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = strings.Join(m.PeerURLs, ",")
		if m.Name != "" {
			names[i] = m.Name + "=" + names[i]
		}
	}
	return strings.Join(names, ", ")
}
