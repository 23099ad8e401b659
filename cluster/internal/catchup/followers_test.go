package catchup

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestWhoKeepsTheLog(t *testing.T) {
	const gib = 1 << 30
	for name, c := range map[string]struct {
		receiver, silent, advances bool
		after                      time.Duration
		backlog                    int64
		first                      uint64
		kept                       bool
	}{
		"a slow follower": {advances: true, after: time.Hour, backlog: gib, kept: true},
		"a follower that lacks more than a snapshot": {backlog: 2 * gib},
		"a follower whose entries are gone":          {first: 102},
		"a dead follower":                            {silent: true},
		"a stalled follower":                         {after: time.Hour},
		"a long install":                             {receiver: true, after: 20 * time.Minute, backlog: 2 * gib, kept: true},
		"a slow receiver":                            {receiver: true, advances: true, after: time.Hour, backlog: 2 * gib, kept: true},
		"a receiver that restarts":                   {receiver: true, silent: true, after: Absence / 2, kept: true},
		"a dead receiver":                            {receiver: true, silent: true, after: 2 * Absence},
		"a stalled receiver":                         {receiver: true, after: time.Hour},
		"a receiver that would fill the disk":        {receiver: true, backlog: 5 * gib},
	} {
		synctest.Test(t, func(t *testing.T) {
			var fs Followers
			log := Log{First: c.first, Commit: 1000, Due: 900, Room: 4 * gib, SnapshotBytes: gib, BytesAfter: func(uint64) int64 { return c.backlog }}
			p, has := Peer{ID: 1, Acknowledged: 100, Heard: !c.silent, Connected: !c.silent}, uint64(100)
			if c.receiver {
				fs.Receives(p.ID, has)
				p.Acknowledged, has = 0, 0 // nothing is cut before it acknowledges
			}
			fs.Droppable(log, []Peer{p})
			if time.Sleep(c.after); c.advances {
				p.Acknowledged, has = 200, 200
			}
			if got := fs.Droppable(log, []Peer{p}); c.kept && got != has || !c.kept && got != log.Due {
				t.Errorf("%s: the log may be cut up to %d", name, got)
			}
		})
	}
}
