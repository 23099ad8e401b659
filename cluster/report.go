package cluster

import (
	"context"

	"github.com/witan-kv/witan/cluster/peer"
)

// Reasons for which a member that runs gives no report. Compare with errors.Is.
var (
	// ErrNoReports means that the member runs a release without reports.
	ErrNoReports = peer.ErrNoReports
	// ErrNotServing means that the member has not called ServeReports yet.
	ErrNotServing = peer.ErrNotServing
)

// ServeReports sets what this member tells another that calls FetchReport. report may be called concurrently.
func (n *Node) ServeReports(report func(context.Context) []byte) { n.reporter.Store(&report) }

// FetchReport asks another member over its peer port how it is. It needs no quorum.
func (n *Node) FetchReport(ctx context.Context, member uint64) ([]byte, error) {
	return n.transport.FetchReport(ctx, member)
}

func (n *Node) report(ctx context.Context) []byte {
	if report := n.reporter.Load(); report != nil {
		return (*report)(ctx)
	}
	return nil
}
