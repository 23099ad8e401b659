package groupset

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/internal/upgrade"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store/v3kv"
)

// V3 returns the v3 group, or nil if this member does not run it yet.
func (s *Set) V3() *v3group.Group { return s.v3.Load() }

// AwaitV3 is V3, but waits a moment for a group that is about to be added. Its error is a gRPC status that
// says what the cluster waits for.
func (s *Set) AwaitV3() (*v3group.Group, error) {
	if g := s.V3(); g != nil {
		return g, nil
	}
	s.awaitGain(context.Background(), func() bool { return s.V3() != nil })
	if g := s.V3(); g != nil {
		return g, nil
	}
	return nil, noV3(s.Upgrader.Status())
}

// noV3 returns the error of a member without the v3 group. While the cluster's version is too low no member
// has it, and a client that repeated its write would only lose the cause.
func noV3(s upgrade.Status) error {
	cause := "etcdserver: " + apierror.PhraseNoV3 + whyNoV3(s)
	if s.Cluster >= formats.ClusterGroups {
		return v3kv.Declined(cause, time.Second)
	}
	return status.Error(codes.Unavailable, cause)
}

// whyNoV3 tells a client what keeps the cluster from gaining the v3 group.
func whyNoV3(s upgrade.Status) string {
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
	return fmt.Sprintf(apierror.PhraseVersionTooLow+" %d, and %s", formats.ClusterGroups, strings.Join(waits, ", and "))
}
