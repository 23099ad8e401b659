package harness

import (
	"fmt"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// Config holds the settings that all scenarios have.
type Config struct {
	Seed    uint64
	Kind    procs.Kind
	Members int  // at the start
	Groups  int  // key groups
	V3      bool // the v3 API is tested too
	Uses    bool // so are the routes of locks, elections, barriers, queues and topics, by scenarios that have them

	Binary      string // path of the server
	OtherBinary string // if set, every second member (m1, m3, ...) runs this server instead, or in an upgrade all at first

	SnapshotCount int      // 0 is the server's default
	ServerFlags   []string // extra flags for every member
	// SelfReplace starts the initial members with the flags of [AllowSelfReplace].
	SelfReplace bool

	// Slack is added to the time that a cluster has to start, heal and converge, for a busy machine.
	Slack time.Duration

	Dir  string // holds the data and the logs
	Keep bool   // keep Dir if the run fails
}

// Cluster returns the cluster configuration for these settings. Faults add their disks and links to
// it before [Run.Boot].
func (c *Config) Cluster() procs.Config {
	return procs.Config{
		Kind: c.Kind, Binary: c.Binary, OtherBinary: c.OtherBinary, Members: c.Members, Groups: c.Groups,
		Dir: c.Dir, SnapshotCount: c.SnapshotCount, Extra: c.ServerFlags,
	}
}

// StoreGroups returns the number of witan's groups that are tested: the key groups, and after them the
// group of the v3 API.
func (c *Config) StoreGroups() int {
	if c.V3 {
		return c.Groups + 1
	}
	return c.Groups
}

// RequireSeam returns an error unless all members have the test seam, which controls clocks,
// leadership and snapshots (docs/internals/design.md §9).
func (c *Config) RequireSeam() error {
	if c.Kind != procs.Witan {
		return fmt.Errorf("%s has no test seam", c.Kind)
	}
	for _, binary := range []string{c.Binary, c.OtherBinary} {
		if binary != "" && !procs.HasSeam(binary) {
			return fmt.Errorf("%s was not built with -tags torture (make bin/witan-torture)", binary)
		}
	}
	return nil
}
