package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/flatspace"
	"github.com/witan-kv/witan/cluster/internal/upgrade"
	"github.com/witan-kv/witan/internal/flatapi"
	"github.com/witan-kv/witan/internal/formats"
)

// Flat returns the flat key space, which etcd's v3 API serves. A cluster gains it when all members
// support it. If that is about to happen, Flat waits a moment. Its error is a gRPC status that says what
// the cluster waits for.
func (n *Node) Flat() (flatapi.Space, error) {
	if space := n.flat.Load(); space != nil {
		return space, nil
	}
	n.awaitGain(context.Background(), func() bool { return n.flat.Load() != nil })
	if space := n.flat.Load(); space != nil {
		return space, nil
	}
	return nil, noFlat(n.upgrader.Status())
}

// noFlat returns the error of a member without the flat group. While the cluster's version is too low no member
// has it, and a client that repeated its write would only lose the cause.
func noFlat(s UpgradeStatus) error {
	cause := "etcdserver: the v3 API is not served yet: " + whyNoFlat(s)
	if s.Cluster >= formats.ClusterGroups {
		return flatapi.Declined(cause, time.Second)
	}
	return status.Error(codes.Unavailable, cause)
}

// whyNoFlat tells a client what keeps the cluster from gaining the flat group.
func whyNoFlat(s UpgradeStatus) string {
	if s.Cluster >= formats.ClusterGroups {
		return "the cluster is adding its key space, which needs a quorum and the end of any change of members"
	}
	var waits []string
	for _, w := range s.WaitsFor {
		waits = append(waits, fmt.Sprintf("member %q %s", w.Name, map[upgrade.Reason]string{
			upgrade.OlderBinary: "runs an earlier release",
			upgrade.Held:        "has a lower --max-cluster-version",
			upgrade.Unreachable: "does not answer",
			upgrade.Starting:    "is starting",
		}[w.Reason]))
	}
	if len(waits) == 0 {
		waits = []string{"the members have not agreed on it yet"}
	}
	return fmt.Sprintf("it needs cluster version %d, and %s", formats.ClusterGroups, strings.Join(waits, ", and "))
}

func (n *Node) flatConfig(r datadir.Replica) flatspace.Config {
	return flatspace.Config{
		ClusterID: n.id.ClusterID, Retention: flatspace.Retention(n.cfg.Retention), QuotaBytes: n.cfg.QuotaBytes,
		MaxTxnOps: n.cfg.MaxTxnOps, TailBytes: n.cfg.tailBytes(1), Disk: n.space, DiskBytes: int64(n.diskSize),
		Alone:          func() (bool, <-chan struct{}) { return n.meta.OnlyMember(n.id.MemberID) },
		WallClock:      n.cfg.WallClock,
		Admit:          n.checkStaying,
		ClusterVersion: func() int { return n.meta.ClusterVersion() },
		StoreBytes:     func() int64 { return n.storeBytes(r.Shard) },
	}
}
