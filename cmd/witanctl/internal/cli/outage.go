package cli

import (
	"fmt"
	"slices"
	"strings"
)

// A member without a quorum responds as etcd does, mostly with a timeout, so no error names the most common outage.
// The hint for it has a line of its own, because scripts compare the line of the error.

// QuorumHint follows an error that a lost quorum can cause.
const QuorumHint = "The cluster may have lost its quorum, which happens when half or more of its members are down or cut off. " +
	"Run 'witanctl doctor' to find out."

const gatewayHint = "The endpoint is a gateway, and it reaches no member. Start the members if they are down. " +
	"Otherwise, run 'witanctl doctor' with a member's URL in --endpoints, and read the gateway's log."

// The symptoms are texts, because that is all that remains of an error after gRPC, a gateway or etcd's client.
var (
	quorumSymptoms = []string{
		"context deadline exceeded",
		"did not answer within",
		"answered 500",
		"etcdserver: request timed out",
		"etcdserver: no leader",
		"etcdserver: leader changed",
		"During election",
		"unhealthy cluster",
		"waits for a quorum",
		"no quorum has confirmed",
		"can be reached, fewer than the quorum",
		"RST_STREAM with error code: CANCEL", // the member has noticed the deadline first
	}
	gatewaySymptoms = []string{
		"proxy: unable to get response from",
		"proxy: zero endpoints currently available",
	}
)

// outageHint returns the hint for the text of an error that an outage can cause, or "".
func outageHint(message string) string {
	isIn := func(symptom string) bool { return strings.Contains(message, symptom) }
	switch {
	case slices.ContainsFunc(gatewaySymptoms, isIn):
		return gatewayHint
	case slices.ContainsFunc(quorumSymptoms, isIn):
		return QuorumHint
	}
	return ""
}

// WarnOfFailure is Warnf for a request that has failed. It adds a hint if an outage can be the cause.
func (a *App) WarnOfFailure(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	a.Warnf("%s", line)
	a.Hint(outageHint(line))
}
