package membership

import (
	"crypto/sha1"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Member is one server of the cluster, as /v2/members shows it.
type Member struct {
	ID         uint64   `json:"id,string"`
	Name       string   `json:"name,omitempty"`       // empty until the member has started
	PeerURLs   []string `json:"peerURLs"`             // sorted
	ClientURLs []string `json:"clientURLs,omitempty"` // sorted; empty until the member has started
	// IsLearner says that the member has all data but does not vote, until it is promoted.
	IsLearner bool `json:"isLearner,omitempty"`
}

// Record is a Member with the fields that only the cluster itself needs.
type Record struct {
	Member
	AddNonce     uint64 `json:"added,omitempty,string"`    // nonce of the command that added it
	Instance     uint64 `json:"instance,omitempty,string"` // number of its data directory, 0 if unknown
	Boots        uint64 `json:"boots,omitempty"`           // number of starts from that directory
	ProcessNonce uint64 `json:"boot,omitempty,string"`     // random number of the latest start
	Leaving      bool   `json:"leaving,omitempty"`         // its removal is in progress
	AuthSeen     uint64 `json:"authSeen,omitempty"`        // latest version of the AuthTables that it has confirmed
}

// Started reports whether the member has ever caught up and published its name.
func (r *Record) Started() bool { return r.Name != "" }

// checkDataDir checks that a data directory is the member's own, and not an older copy of it.
func (r *Record) checkDataDir(instance, boots uint64) status {
	switch {
	case r.Instance != 0 && r.Instance != instance:
		return otherInstance
	case boots < r.Boots:
		return rolledBack
	}
	return done
}

// MemberID computes the id of an initial member as etcd does: the first eight bytes of SHA-1 over its sorted
// peer URLs and the cluster token (docs/internals/v2-contract.md §4.1).
func MemberID(sortedURLs []string, token string) uint64 {
	sum := sha1.Sum([]byte(strings.Join(sortedURLs, "") + token))
	return binary.BigEndian.Uint64(sum[:8])
}

// addedMemberID computes the id of a member that is added to a running cluster. The time replaces
// the token, so that a member that is removed and added again gets a new id. It counts in
// nanoseconds: the same second can come twice, in a quick script or after the clock was set back.
func addedMemberID(peerURLs PeerURLs, now time.Time) uint64 {
	return MemberID(peerURLs, strconv.FormatInt(now.UnixNano(), 10))
}

// ClusterID computes the id of a cluster from the ids of its initial members.
func ClusterID(members []uint64) uint64 {
	var b []byte
	for _, id := range slices.Sorted(slices.Values(members)) {
		b = binary.BigEndian.AppendUint64(b, id)
	}
	sum := sha1.Sum(b)
	return binary.BigEndian.Uint64(sum[:8])
}
