package coord

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"
)

// countPage is how many keys a count reads at first.
const countPage = 256

// Counter bounds the work of counting, which reads every key that it counts. Counts are stale reads.
type Counter struct {
	Max  int // each count stops here
	Work int // how many keys were read so far
}

// each calls visit for the children of dir, until visit has returned true Max times. It
// reports whether it has stopped early.
func (c *Counter) each(ctx context.Context, s Store, dir string, visit func(Node) bool) (more bool, _ error) {
	counted := 0
	for n, err := range s.Children(ctx, dir, Read{Limit: countPage, KeysOnly: true, Stale: true}) {
		if err != nil || counted == c.Max {
			return err == nil, err
		}
		if c.Work++; visit(n) {
			counted++
		}
	}
	return false, nil
}

// QueueCounts says how many jobs a queue has in each state. A delayed job that is due counts as ready.
type QueueCounts struct {
	Ready, Claimed, Delayed, Failed int
	AtLeast                         bool // a count has stopped at the Counter's Max

	Oldest    Node      // the first job in Dir/jobs that is not claimed; the zero value if there is none
	OldestDue time.Time // since when the first job in Dir/delayed is due; zero if none is
}

// Count counts the jobs.
func (q Queue) Count(ctx context.Context, c *Counter) (counts QueueCounts, _ error) {
	claims, err := q.Get(ctx, q.dir(claimsDir), Read{KeysOnly: true, Stale: true})
	if err != nil {
		return counts, err
	}
	claimed := make(map[string]bool, len(claims.Children))
	for _, n := range claims.Children {
		claimed[n.Name()] = true
	}
	counts.Claimed = len(claimed)
	c.Work += len(claimed)
	for dir, visit := range map[string]func(Node) bool{
		jobsDir:    func(n Node) bool { return !n.Dir && !claimed[n.Name()] && counts.addReady(n) },
		delayedDir: counts.addDelayed,
		failedDir:  counts.addFailed,
	} {
		more, err := c.each(ctx, q.Store, q.dir(dir), visit)
		if err != nil {
			return counts, err
		}
		counts.AtLeast = counts.AtLeast || more
	}
	return counts, nil
}

func (c *QueueCounts) addReady(n Node) bool {
	if c.Ready++; c.Oldest.Key == "" {
		c.Oldest = n
	}
	return true
}

func (c *QueueCounts) addDelayed(n Node) bool {
	d, ok := parseDelayed(n)
	switch {
	case !ok:
	case Passed(d.due):
		c.Ready, c.OldestDue = c.Ready+1, earliest(c.OldestDue, d.due)
	default:
		c.Delayed++
	}
	return ok
}

func (c *QueueCounts) addFailed(n Node) bool {
	if !n.Dir {
		c.Failed++
	}
	return !n.Dir
}

// Lag says how many kept messages follow the position of a subscriber.
type Lag struct {
	Name     string
	Index    uint64
	Messages int
	AtLeast  bool // the count has stopped at the Counter's Max
}

// Lags returns the lag of each subscriber in the order of their names, and whether there are more subscribers
// than the Counter's Max. It leaves out a subscriber whose position is not valid.
func (t Topic) Lags(ctx context.Context, c *Counter) (lags []Lag, more bool, _ error) {
	for sub, err := range t.Subscribers(ctx) {
		if err != nil {
			return nil, false, err
		}
		if more = len(lags) == c.Max; more {
			break
		}
		c.Work++
		p, err := sub.Load(ctx)
		if _, invalid := errors.AsType[*InTheWayError](err); err == nil {
			lags = append(lags, Lag{Name: sub.Name, Index: p.Index})
		} else if !invalid && !errors.Is(err, ErrNoSubscriber) {
			return nil, false, err
		}
	}
	// From the newest position to the oldest, each stretch of messages is counted once and added up.
	byIndex := make([]*Lag, len(lags))
	for i := range lags {
		byIndex[i] = &lags[i]
	}
	slices.SortFunc(byIndex, func(a, b *Lag) int { return cmp.Compare(b.Index, a.Index) })
	ahead := &Lag{Index: math.MaxUint64}
	for _, l := range byIndex {
		if l.Messages, l.AtLeast = ahead.Messages, ahead.AtLeast; !l.AtLeast && l.Index < ahead.Index {
			if err := t.addStretch(ctx, c, l, ahead.Index); err != nil {
				return nil, false, err
			}
		}
		ahead = l
	}
	return lags, more, nil
}

// LagAfter counts the kept messages after an index.
func (t Topic) LagAfter(ctx context.Context, c *Counter, index uint64) (Lag, error) {
	l := Lag{Index: index}
	err := t.addStretch(ctx, c, &l, math.MaxUint64)
	return l, err
}

// addStretch adds the messages after l's position and up to end to its lag.
func (t Topic) addStretch(ctx context.Context, c *Counter, l *Lag, end uint64) error {
	for n, err := range t.messages(ctx, l.Index, Read{Limit: 16, KeysOnly: true}) {
		if err != nil || n.Created > end {
			return err
		}
		if l.AtLeast = l.Messages == c.Max; l.AtLeast {
			break
		}
		l.Messages++
		c.Work++
	}
	return nil
}
