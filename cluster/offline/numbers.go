package offline

import (
	"cmp"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/store/backup"
)

// DefaultIndexBump makes a restored cluster begin at a number from the clock, which is above all that clients
// saw after the backup. If the clock is wrong, it is the gap between the backup's numbers and the new ones.
const DefaultIndexBump = origin.Gap

// maxFirstIndex keeps later index arithmetic far from overflow.
const maxFirstIndex = 1 << 62

// start is where the numbers of a restored cluster begin.
type start struct {
	index    uint64
	revision uint64
	users    uint64 // the version of v3's users; 0 keeps the backup's
	clock    uint64 // the least number to which the first start raises all three, or 0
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
	s := start{mark: datadir.Numbered}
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
