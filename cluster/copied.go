package cluster

import (
	"context"
	"fmt"
	"sync"

	"github.com/witan-kv/witan/cluster/peer"
)

// refuseCopy returns an error if the member whose data directory this is runs
// already: then this one is a copy, and two processes would vote as one member.
// The member is looked for where the last process that started from the
// directory could be reached; this process does not listen yet. One that goes
// on alone (ForceNewCluster) may well be started from a copy.
func (n *Node) refuseCopy(ctx context.Context) error {
	if n.id == nil || n.cfg.ForceNewCluster {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	refusals := make([]error, len(n.id.PeerURLs))
	var wg sync.WaitGroup
	for i, u := range n.id.PeerURLs {
		wg.Go(func() {
			cluster, member, err := n.cfg.dialer().WhoRuns(ctx, u)
			if err == nil && cluster == peer.Target(n.id.ClusterID) && member == peer.Target(n.id.MemberID) {
				refusals[i] = fmt.Errorf("cluster: member %s runs already, at %s, and the data directory %s is a copy of its own; "+
					"to move the member, stop it first; to start another one, use an empty data directory", member, u, n.cfg.DataDir)
			}
		})
	}
	wg.Wait()
	for _, err := range refusals {
		if err != nil {
			return err
		}
	}
	return nil
}
