package lasting

import "github.com/witan-kv/witan/internal/changelist"

// pace says how often a key has changed on its busiest day. The numbers are stored.
type pace uint8

const (
	calm     pace = iota
	frequent      // lists leave its changes out
	constant      // also, it is a status and no setting: to lose its versions is expected
)

const dayMillis = 24 * 60 * 60 * 1000

// count notes a change of a key's value. A large value is more likely a file that somebody works on, and fills
// the log sooner, so it takes more changes to pass for a status.
func (l *Log) count(n *node, unixMilli int64, oldBytes int) {
	if day := uint16(unixMilli / dayMillis); day != n.day {
		n.day, n.today = day, 0
	}
	n.today = min(n.today+1, maxChanges)
	now := calm
	if n.today > changelist.BusyChanges {
		if now = frequent; len(n.children) == 0 && (oldBytes < largeBytes || n.today == maxChanges) {
			now = constant
		}
	}
	if now <= n.pace {
		return
	}
	if n.pace = now; now == constant { // what it has lost so far was a status too
		n.lost[changelist.Lost] = min(n.lost[changelist.Lost], l.nodes[parent(n.path)].lost[changelist.Lost])
	}
	l.touch(n)
}

// cause returns what it means to drop a change of n.
func (n *node) cause() changelist.Cause {
	if n.pace == constant {
		return changelist.Unkept
	}
	return changelist.Lost
}
