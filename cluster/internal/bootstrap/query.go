package bootstrap

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

const (
	queryPause           = time.Second // between rounds of queries
	minQueryTimeout      = time.Second
	existingQueryTimeout = 10 * time.Second // docs/internals/v2-contract.md §5.3
)

// queryTimeout returns the time after which a member that has not responded counts as absent.
func (c *Config) queryTimeout() time.Duration { return max(minQueryTimeout, c.ElectionTimeout) }

// response is the description of a cluster that was received from one peer URL.
type response struct {
	url string
	peer.Description
}

// established reports whether the cluster has ever had a quorum. If not, it may never get one.
func (r *response) established() bool {
	return r.Running || slices.ContainsFunc(r.Members, func(m peer.Member) bool { return m.Name != "" })
}

func (r *response) lists(member uint64) bool {
	return slices.ContainsFunc(r.Members, func(m peer.Member) bool { return m.ID == member })
}

// countResponding returns how many of the cluster's members have responded, and how many it has.
func (r *response) countResponding(responses []response) (responding, all int) {
	for _, m := range r.Members {
		if slices.ContainsFunc(responses, func(b response) bool { return slices.Contains(m.PeerURLs, b.url) }) {
			responding++
		}
	}
	return responding, len(r.Members)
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

// query asks several peer URLs concurrently for their members. It returns the responses in the
// order of urls, without the failures.
func (c *Config) query(ctx context.Context, urls []string, timeout time.Duration) []response {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	responses := make([]response, len(urls))
	var wg sync.WaitGroup
	for i, u := range urls {
		wg.Go(func() {
			if d, err := c.Dialer.Describe(ctx, u); err == nil {
				responses[i] = response{u, d}
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(responses, func(r response) bool { return len(r.Members) == 0 })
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
