// Package origin says where a cluster's history begins.
//
// A higher index means newer data only within one history. The cluster id does not name it: a recovery keeps
// the id, and so does a second bootstrap with the same flags.
package origin

// Origin is the same at all members of a cluster. /v2/stats/groups has it.
type Origin struct {
	// Founding is the bootstrap id in hex, or "" if the member does not know it.
	Founding string `json:"founding,omitempty"`
	// Parent is the founding that the cluster was recovered from.
	Parent string `json:"parent,omitempty"`
	// FirstIndex is the index at which a restored or recovered cluster began, and otherwise 0.
	// Lower indexes are of an earlier history.
	FirstIndex uint64 `json:"firstIndex,omitempty"`
}
