package procs

import (
	"bytes"
	"os"
	"slices"
)

// PassesOver reports whether a member has logged that it gives no groups to a peer that keeps failing as leader.
// The leaders may then stay uneven for ten minutes or more.
func (c *Cluster) PassesOver() bool {
	return slices.ContainsFunc(c.Members, func(m *Member) bool {
		log, _ := os.ReadFile(m.Log) // a member that has never started has none
		return bytes.Contains(log, []byte("a member keeps failing as leader"))
	})
}
