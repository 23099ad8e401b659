package offline

import (
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/store/backup"
)

func TestBumpRevisionStaysBehindTheClock(t *testing.T) {
	t.Parallel()
	began := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	saved, byClock := began.Add(time.Hour), origin.First(began, 0, zerolog.Nop())
	const billion = 1_000_000_000 // 11 hours of the clock
	for name, tc := range map[string]struct {
		members                 int
		revision                uint64
		age                     time.Duration // of the backup
		indexBump, revisionBump uint64
		exact                   bool
	}{
		"ahead of the clock":        {members: 1, revision: byClock, revisionBump: billion},
		"behind the clock":          {members: 1, revision: byClock, revisionBump: 1000, exact: true},
		"the clock has passed it":   {members: 1, revision: byClock, age: 24 * time.Hour, revisionBump: billion, exact: true},
		"etcd's own numbers":        {members: 1, revision: 57, revisionBump: billion, exact: true},
		"a clock that is wrong":     {members: 1, revision: byClock, age: -24 * time.Hour, revisionBump: billion, exact: true},
		"--index-bump":              {members: 1, revision: byClock, indexBump: billion, exact: true},
		"three members":             {members: 3, revision: byClock, revisionBump: billion},
		"three members, much later": {members: 3, revision: byClock, age: 24 * time.Hour, revisionBump: billion},
		"three members, behind":     {members: 3, revision: byClock, revisionBump: 1000, exact: true},
	} {
		now := saved.Add(tc.age)
		c := Config{
			InitialCluster: make([]bootstrap.Peer, tc.members), Now: func() time.Time { return now },
			RevisionBump: tc.revisionBump, ExactBump: tc.indexBump > 0,
		}
		s, err := c.planStart(&backup.Info{Index: tc.revision, Revision: int64(tc.revision), Time: saved}, nil, DefaultIndexBump)
		want := origin.First(now, 0, zerolog.Nop())
		if tc.exact {
			want = tc.revision + tc.indexBump + tc.revisionBump
		}
		if got := max(s.revision, s.clock); err != nil || got != want || s.exact != tc.exact {
			t.Errorf("%s: it begins at %d, want %d: %+v, %v", name, got, want, s, err)
		}
	}
}
