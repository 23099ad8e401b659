package membership

import (
	"errors"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/datadir"
)

// Reasons for which a membership change is rejected.
var (
	ErrPeerURLExists = errors.New("membership: peerURL exists")
	ErrIDExists      = errors.New("membership: ID exists")
	ErrNoMember      = errors.New("membership: ID not found")
	ErrMemberRemoved = errors.New("membership: ID removed")
	ErrChangePending = errors.New("membership: another change is in progress")
)

// Reasons for which the cluster rejects a member that starts.
var (
	ErrExpelled = errors.New("cluster: the member has been permanently removed from the cluster")

	ErrOtherInstance = errors.New("cluster: the member has started before from another data directory, which was wiped or replaced since; " + datadir.RejoinAdvice)
	ErrRolledBack    = errors.New("cluster: the data directory is an older copy of the member's: it has started since from a newer one; " + datadir.RejoinAdvice)
)

// ErrLeaving means that a member starts while its removal is in progress. It must not serve, and must not exit
// either: until all groups have dropped it, they may need its vote. See Manager.AwaitRemoval.
var ErrLeaving = errors.New("cluster: the member is being removed")

// ErrAuthOutdated means that another change of users and roles was committed first.
var ErrAuthOutdated = errors.New("cluster: users and roles were changed meanwhile")

// UnsafeChangeError rejects a membership change that would cost the cluster its quorum.
type UnsafeChangeError struct {
	Reason      string
	Unreachable bool // too few members respond; otherwise too few have started
}

func (e *UnsafeChangeError) Error() string {
	return "etcdserver: re-configuration failed: " + e.Reason
}

// UnfinishedError means that a membership change is committed, but some groups had not applied it
// when the request timed out. The change continues in the background.
type UnfinishedError struct {
	Member uint64
	Remove bool
	Groups []string // "meta", the numbers of key groups, and the kinds of added ones
}

func (e *UnfinishedError) Error() string {
	what := "added"
	if e.Remove {
		what = "removed"
	}
	return fmt.Sprintf("member %x is being %s, but group %s has not taken it up yet; it goes on by itself, see GET /v2/members",
		e.Member, what, strings.Join(e.Groups, ", "))
}
