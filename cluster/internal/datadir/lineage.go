package datadir

import "strings"

// The end of Identity.Lineage says how the cluster is numbered (package startindex). All members share the
// lineage, and earlier releases only compare it, so this needs no cluster version. Their lineages have neither mark.
const (
	// Numbered marks a restore that has put the final numbers into the stores.
	Numbered = "+numbered"
	// Continued marks a cluster that may have the id of a predecessor. Clients see its raft terms and
	// raft indexes above the predecessor's.
	Continued = "+continued"
)

// Marked reports whether the lineage has the mark Numbered or Continued.
func (id *Identity) Marked(mark string) bool { return strings.HasSuffix(id.Lineage, mark) }
