package check

import (
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// V3Times says when clients learned of revisions.
type V3Times struct {
	known  []time.Duration // by revision: when any client first saw it or a later one
	writes []time.Duration // when writes were acknowledged, ascending
}

// Times collects the times of the log's revisions from the transactions and watches.
func (l *V3Log) Times(txns []*history.Txn, watches []*history.V3Watch) *V3Times {
	times := &V3Times{known: slices.Repeat([]time.Duration{history.Never}, int(l.last()+1))}
	saw := func(revision int64, at time.Duration) {
		revision = min(revision, l.last())
		times.known[revision] = min(times.known[revision], at)
	}
	for _, t := range txns {
		if t.Outcome == history.OK {
			saw(t.Revision, t.Return)
			if changed(t) {
				times.writes = append(times.writes, t.Return)
			}
		}
	}
	for _, w := range watches {
		for _, r := range w.Responses {
			if len(r.Changes) > 0 {
				saw(r.Changes[len(r.Changes)-1].Mod, r.At)
			}
		}
	}
	for i := len(times.known) - 2; i >= 0; i-- {
		times.known[i] = min(times.known[i], times.known[i+1])
	}
	slices.Sort(times.writes)
	return times
}

// Leases checks that the keys of each lease go in one revision, and not before its TTL has passed since
// it was renewed. A lease that is left alone must end at most b.Late after that, plus the time in
// which no write was acknowledged. Only a lease's end may delete its keys. The second result counts the
// leases that have expired.
func (l *V3Log) Leases(leases []history.V3Lease, times *V3Times, b Bounds) (out []Violation, expired int) {
	ends := map[int64]map[int64]bool{} // by lease: the revisions at which its keys went, with 0 for one that is left
	for _, changes := range l.byKey {
		if id := changes[0].Lease; id != 0 {
			if ends[id] == nil {
				ends[id] = map[int64]bool{}
			}
			if last := changes[len(changes)-1]; last.Deleted() {
				ends[id][last.Mod] = true
			} else {
				ends[id][0] = true
			}
		}
	}
	for _, lease := range leases {
		revisions := slices.Sorted(maps.Keys(ends[lease.ID]))
		if len(revisions) > 1 {
			out = append(out, violation("v3-lease", nil, "the keys of %+v went at the revisions %d (0: never)", lease, revisions))
			continue
		}
		deleted := history.Never
		if len(revisions) == 1 && revisions[0] != 0 {
			deleted = times.known[revisions[0]]
		}
		gone := min(deleted, lease.Missed)
		earliest := lease.Renewed + time.Duration(float64(lease.TTL)/(1+b.Drift))
		if gone < min(earliest, lease.Revoked) {
			out = append(out, violation("v3-lease-early", nil, "%+v was gone at %v, before %v", lease, gone, earliest))
		}
		if len(revisions) == 0 || lease.Revoked != history.Never {
			continue
		}
		if deleted != history.Never {
			expired++
		}
		if lease.Answered != history.Never && times.late(&lease, deleted) > b.Late {
			out = append(out, violation("v3-lease-late", nil, "%+v ended %v late", lease, times.late(&lease, deleted)))
		}
	}
	return out, expired
}

// late returns for how long the keys of a lease outlived it while writes were acknowledged.
func (t *V3Times) late(lease *history.V3Lease, deleted time.Duration) time.Duration {
	if len(t.writes) == 0 {
		return 0
	}
	until := min(deleted, t.writes[len(t.writes)-1])
	return until - lease.Answered - lease.TTL - silences(t.writes, lease.Answered, until)
}

// Countdown checks that the time left of a lease that nobody renews never grows, as it does in etcd
// with each election. The answers must have been asked for one after the other. They are rounded, so
// one second is allowed.
func Countdown(answers []history.TimeLeft) (out []Violation) {
	var least history.TimeLeft
	for i, a := range answers {
		if i > 0 && a.Seconds > least.Seconds+1 {
			out = append(out, violation("v3-lease-restart", nil, "the time left went from %+v to %+v", least, a))
			least = a
		}
		if i == 0 || a.Seconds < least.Seconds {
			least = a
		}
	}
	return out
}

// Locks checks mutual exclusion of the locks whose names begin with queues. A holder writes on the
// condition that its key in the lock's queue exists, and claims maps the value of such a write to that
// key. The key must then be the oldest of its queue. The second result counts the writes.
func (l *V3Log) Locks(queues string, claims map[string]string) (out []Violation, held int) {
	waiting := map[string][]string{} // by lock, oldest first
	for _, c := range l.changes {
		name := path.Dir(c.Key)
		switch own, claimed := claims[c.Value]; {
		case claimed:
			held++
			if queue := waiting[path.Dir(own)]; len(queue) == 0 || queue[0] != own {
				out = append(out, violation("v3-lock", nil, "at revision %d %s acts as the holder, and the queue is %q", c.Mod, own, queue))
			}
		case !strings.HasPrefix(c.Key, queues):
		case c.Deleted():
			waiting[name] = slices.DeleteFunc(waiting[name], func(key string) bool { return key == c.Key })
		case c.Version == 1:
			waiting[name] = append(waiting[name], c.Key)
		}
	}
	return out, held
}
