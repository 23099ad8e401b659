package healthlog

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestLeaderLog simulates leader changes second by second. A state is one digit for the leader of
// each group (0 for none), followed by its duration in seconds.
func TestLeaderLog(t *testing.T) {
	for _, tt := range []struct {
		name   string
		states []string // each for some seconds
		want   string
	}{
		{"a start", []string{"00 1", "11 9"}, "4s: 1 leads 0,1"},
		{"a slow start", []string{"00 5", "11 9"}, "3s: lost; 5s: back; 8s: 1 leads 0,1"},
		{"a leader that stops", []string{"11 9", "22 9"}, "3s: 1 leads 0,1; 12s: 2 leads 0,1 after 1"},
		{"a leader that is killed", []string{"11 9", "00 1", "02 1", "32 9"}, "3s: 1 leads 0,1; 14s: 2 leads 1 after 1; 14s: 3 leads 0 after 1"},
		{"the same leader again", []string{"11 9", "01 2", "11 9"}, "3s: 1 leads 0,1"},
		{"a quorum lost and back", []string{"11 9", "00 9", "11 9"}, "3s: 1 leads 0,1; 12s: lost; 18s: back"},
		{"always another one", []string{"10 2", "20 2", "10 2", "20 2", "10 2", "20 2"}, "3s: lost"},
	} {
		l := leaderTracker{grace: 3 * time.Second, reported: map[string]uint64{}}
		var reported []string
		start := time.Unix(1000, 0)
		now, leads := start, []groupLeader{{group: "0", since: start}, {group: "1", since: start}}
		for _, s := range tt.states {
			var leaders string
			var seconds int
			if _, err := fmt.Sscan(s, &leaders, &seconds); err != nil {
				t.Fatal(err)
			}
			for i := range leads {
				if leader := uint64(leaders[i] - '0'); leader != leads[i].leader {
					leads[i].leader, leads[i].since = leader, now
				}
			}
			for range seconds {
				reported = append(reported, describeNext(&l, now, now.Sub(start), leads)...)
				now = now.Add(time.Second)
			}
		}
		if got := strings.Join(reported, "; "); got != tt.want {
			t.Errorf("%s:\n got %s\nwant %s", tt.name, got, tt.want)
		}
	}
}

func describeNext(l *leaderTracker, now time.Time, at time.Duration, leads []groupLeader) (reported []string) {
	before := l.lost
	takeovers, back := l.next(now, leads)
	if back > 0 {
		reported = append(reported, fmt.Sprintf("%v: back", at))
	} else if before.IsZero() && !l.lost.IsZero() {
		reported = append(reported, fmt.Sprintf("%v: lost", at))
	}
	for _, leader := range slices.Sorted(maps.Keys(takeovers)) {
		o := takeovers[leader]
		text := fmt.Sprintf("%v: %d leads %s", at, leader, strings.Join(o.groups, ","))
		for _, b := range o.before {
			text += fmt.Sprintf(" after %d", b)
		}
		reported = append(reported, text)
	}
	return reported
}
