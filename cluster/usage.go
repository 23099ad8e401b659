package cluster

import (
	"context"
	"time"

	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/internal/usage"
)

// The methods in this file have internal types, and are only for package httpapi. They need no quorum.

// ScanUsage passes this member's copy of the keys and the history of one API to scan. A cluster that
// has not gained the v3 key space yet has no keys in it.
func (n *Node) ScanUsage(ctx context.Context, scan *usage.Scan) error {
	if scan.V3 {
		if g := n.groups.V3(); g != nil {
			return g.Store.ScanUsage(ctx, scan)
		}
		return nil
	}
	for _, s := range n.keys.Stores() {
		if err := s.ScanUsage(ctx, scan); err != nil {
			return err
		}
	}
	return nil
}

// ServeSamples sets how this member responds to another that calls FetchSample.
func (n *Node) ServeSamples(take sampling.Sampler) { n.parts.Peers.ServeSamples(take) }

// FetchSample asks another member to sample its clients' requests. The errors are those of FetchReport.
func (n *Node) FetchSample(ctx context.Context, member uint64, d time.Duration) (*sampling.Sample, error) {
	return n.members.Transport.FetchSample(ctx, member, d)
}
