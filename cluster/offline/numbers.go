package offline

import (
	"cmp"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/internal/v3auth"
	"github.com/witan-kv/witan/store/backup"
)

// DefaultIndexBump makes a restored cluster begin at a number from the clock, which is above all that clients
// saw after the backup. If the clock is wrong, or the cluster is held below version 3, it is the gap between
// the backup's numbers and the new ones.
const DefaultIndexBump = origin.Gap

// maxFirstIndex keeps later index arithmetic far from overflow.
const maxFirstIndex = 1 << 62

// start is where the numbers of a restored cluster begin.
type start struct {
	index    uint64
	revision uint64 // 0 if it begins at cluster version 1, without the v3 key space
	users    uint64 // the version of v3's users; 0 keeps the backup's
	clock    uint64 // the least number to which the first start raises all three, or 0
	version  int    // of the cluster
	mark     string // of the lineage
	exact    bool   // a bump was given, and applied
}

// planStart returns the start of a cluster that is restored from a backup. users may be nil.
func (c *Config) planStart(info *backup.Info, users *v3auth.Table, bump uint64) (start, error) {
	exactIndex := bump != DefaultIndexBump || c.ExactBump
	if !exactIndex && c.RevisionBump > 0 {
		bump = 0
	}
	bump = max(bump, c.RevisionBump)
	revision := max(uint64(info.Revision), 1)
	newest := max(info.Index, revision)
	if newest > maxFirstIndex || bump > maxFirstIndex-newest {
		return start{}, fmt.Errorf("cluster: restore: an index of %d + %d is too high", newest, bump)
	}
	leastIndex := uint64(2*len(c.InitialCluster) + 1) // where a new cluster begins
	s := start{version: min(cmp.Or(c.MaxClusterVersion, formats.Cluster), formats.ClusterContinuity), mark: datadir.Numbered}
	if s.version < formats.ClusterContinuity {
		held, err := heldStart(info, s.version, max(bump, leastIndex))
		held.exact = exactIndex || c.RevisionBump > 0
		return held, err
	}
	usersVersion := cmp.Or(users, new(v3auth.Table)).Version
	s.exact = exactIndex || (c.RevisionBump > 0 && !c.overtakesClock(info, newest, bump))
	if s.exact {
		s.index, s.revision = max(info.Index+bump, leastIndex), revision+bump
		// Only the clock ends the tokens of other restores. Members may differ here: the log keeps the first seed.
		s.users = origin.First(c.now(), max(newest, usersVersion), c.log())
		return s, nil
	}
	first := origin.First(c.now(), max(newest, usersVersion), c.log())
	if len(c.InitialCluster) == 1 && first > newest {
		s.index, s.revision, s.users = first, first, first
		return s, nil
	}
	// Several members are restored at different times, and need equal stores. They read the clock when they meet.
	if origin.FromClock(newest) {
		bump = leastIndex // more would run ahead of the clock, and the next restore would begin lower
	}
	s.index, s.revision, s.clock, s.mark = info.Index+bump, revision+bump, first, datadir.Continued
	return s, nil
}

// overtakesClock reports whether a bump would put numbers that follow the clock ahead of it. Until the clock caught
// up, a later restore would begin below the numbers that clients have seen.
func (c *Config) overtakesClock(info *backup.Info, newest, bump uint64) bool {
	if !origin.FromClock(newest) {
		return false
	}
	if len(c.InitialCluster) > 1 { // the members are restored at different times, and must decide alike
		return !origin.ClockServes(info.Time, newest+bump)
	}
	now := c.now()
	return origin.ClockServes(now, newest) && !origin.ClockServes(now, newest+bump)
}

// heldStart is planStart for a cluster that is held at version 1 or 2. It has the v3 key space from its
// bootstrap only if the backup's cluster had one.
func heldStart(info *backup.Info, version int, bump uint64) (start, error) {
	revision := uint64(info.Revision)
	if info.FlatAuth != "" { // users can be there before the v3 key space is
		revision = max(revision, 1)
	}
	switch held := version == formats.ClusterInitial; {
	case held && (info.HasFlat || info.FlatAuth != ""):
		return start{}, fmt.Errorf("cluster: restore: the backup has keys, leases or users of the v3 API, which need cluster version %d; remove --max-cluster-version",
			formats.ClusterGroups)
	case held || revision == 0: // the v3 key space that it gains begins at the first index
		return start{index: max(info.Index, revision) + bump, version: formats.ClusterInitial}, nil
	}
	return start{index: info.Index + bump, revision: revision + bump, version: version}, nil
}
