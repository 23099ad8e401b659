package coord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"
)

// limitMarker precedes a contender's limit in the name of its key. A key without it has the limit 1.
const limitMarker = ".limit-"

// LockedError says that others hold a lock.
type LockedError struct {
	Holders []Node // at least one; without values, except for the first in a member
}

func (*LockedError) Error() string { return "the lock is held by somebody else" }

// Line is a lock, a semaphore or an election. Each contender has a lease in Dir, and they are admitted
// oldest first. There are never more holders than the lowest Limit among them. Each waiter watches the
// contender before it, so a release wakes one waiter.
type Line struct {
	Terms
	Limit int
}

// Acquire returns when the caller is a holder, or a *LockedError at until.
func (k Line) Acquire(ctx context.Context, until time.Time) (*Lease, error) {
	if k.Limit < 1 {
		return nil, fmt.Errorf("a limit of %d admits nobody; the least is 1", k.Limit)
	}
	suffix := ""
	if k.Limit > 1 {
		suffix = limitMarker + strconv.Itoa(k.Limit)
	}
	var cache *slot[lineCache]
	if k.inMember() {
		cache = k.Local.lines.enter(k.Dir)
		defer k.Local.lines.leave(k.Dir, 0)
	}
	tries := k.inMember() && Passed(until) && !k.Once.given() // a repeat may be the holder itself
	taken := (tries || k.waitsShort()) && k.holdersIfFull(ctx, cache, 0) != nil
	if tries && taken {
		if err := k.refuse(ctx, cache); err != nil {
			return nil, err
		}
	}
	for losses := 0; ; losses++ {
		own, err := k.join(ctx, suffix, k.waitsShort() && taken) // a free lock gets its whole TTL in one write
		if err != nil {
			return nil, err
		}
		if own.granted {
			return own.again()
		}
		err = own.While(ctx, func(ctx context.Context) error { return k.awaitTurn(ctx, cache, &own, until) })
		if err == nil && k.inMember() {
			err = own.handOver(ctx)
		}
		if err == nil {
			return own.Lease, nil
		}
		stays := own.leave(ctx)
		if _, locked := errors.AsType[*LockedError](err); locked && stays != nil && k.inMember() {
			return nil, stays // the key may still get the lock
		}
		if !k.rejoins(err, losses, until) {
			return nil, err
		}
	}
}

// holdersIfFull returns the holders if a new contender would have to wait. Its callers only save writes with it,
// so it leaves errors to the look that follows the join.
func (k Line) holdersIfFull(ctx context.Context, cache *slot[lineCache], since uint64) (holders []Node) {
	_ = k.look(ctx, cache, since, func(l Listing) {
		if len(l.Nodes) >= k.Limit {
			holders = slices.Clone(l.Nodes[:CountHolders(l.Nodes)])
		}
	})
	return holders
}

// refuse returns a *LockedError without joining the line, or nil if the lock may be free. A key that joins only
// to leave can be the oldest for a moment, and others would take it for the holder.
func (k Line) refuse(ctx context.Context, cache *slot[lineCache]) error {
	// There is no such key. But a caller that may not write must hear that, and not that the lock is held.
	if err := k.Write(ctx, Op{Kind: Delete, Key: child(k.Dir, "_sync")}); !k.cause(err).Gone() {
		return err
	}
	index, err := k.Sync(ctx, k.Dir)
	if err != nil {
		return err
	}
	if holders := k.holdersIfFull(ctx, cache, index); holders != nil {
		return k.lockedBy(ctx, holders)
	}
	return nil
}

// again returns the lease that an earlier copy of the request was granted. Join has renewed it.
func (p Place) again() (*Lease, error) {
	if p.Detach(); errors.Is(context.Cause(p.ctx), ErrRemoved) {
		return nil, ErrEnded
	}
	return p.Lease, nil
}

// standing is where a contender is in the line.
type standing struct {
	index   uint64 // of the read
	found   bool
	holds   bool
	wakes   bool   // it holds, and the next may hold too
	watched string // if it waits: the key whose change may admit it
	holders []Node // if it waits, and they were asked for
}

// awaitTurn returns nil when own is among the holders.
func (k Line) awaitTurn(ctx context.Context, cache *slot[lineCache], own *Place, until time.Time) error {
	for {
		var s standing
		last := Passed(until)
		err := k.look(ctx, cache, own.Token, func(l Listing) { s = k.standingOf(l, own.Lease, last) })
		switch {
		case err != nil:
			return err
		case !s.found:
			return ErrRemoved
		case s.wakes: // the next may be watching this key, which keeps its place when it is rewritten
			return k.orRemoved(k.Write(ctx, Op{Kind: Update, Key: own.Key, Value: own.Value, TTL: own.TTL}))
		case s.holds:
			return nil
		case last:
			if err := k.lockedBy(ctx, s.holders); err != nil {
				return err
			}
			continue
		}
		if err := own.stay(ctx); err != nil {
			return err
		}
		if err := k.await(ctx, s.watched, s.index, until); err != nil {
			return err
		}
	}
}

// lockedBy returns the *LockedError for holders, or nil if the first has just left. A member reads its value now,
// since a busy lock changes hands while the caller leaves the line.
func (k Line) lockedBy(ctx context.Context, holders []Node) error {
	if k.inMember() {
		page, err := k.Get(ctx, holders[0].Key, Read{Limit: 1, Stale: true})
		if err != nil || !page.Found {
			return err
		}
		holders[0] = page.Node
	}
	return &LockedError{holders}
}

// standingOf finds own in l, which has only leases.
func (k Line) standingOf(l Listing, own *Lease, withHolders bool) standing {
	line := l.Nodes
	i, _ := slices.BinarySearchFunc(line, own.Token, createdAt)
	if i == len(line) || line[i].Key != own.Key { // rewritten by hand, or gone
		i = slices.IndexFunc(line, func(n Node) bool { return n.Key == own.Key })
	}
	holders := CountHolders(line)
	s := standing{index: l.Index, found: i >= 0, holds: i < holders}
	switch {
	case !s.found:
	case s.holds:
		s.wakes = i+1 < len(line) && sharing(line[i], line[i+1])
	case withHolders:
		s.holders = slices.Clone(line[:holders])
	case i == holders && sharing(line[i-1], line[i]): // only the first waiter can take the place of any holder
		s.watched = k.Dir
	default: // nothing changes for this waiter until the one before it leaves or is admitted
		s.watched = line[i-1].Key
	}
	return s
}

func createdAt(n Node, index uint64) int { return cmp.Compare(n.Created, index) }

// CountHolders returns the length of the longest run of oldest contenders that all their limits
// allow. Whoever joins or leaves, a contender that is in this run stays in it.
func CountHolders(contenders []Node) int {
	lowest := math.MaxInt
	for i, n := range contenders {
		if lowest = min(lowest, LimitOf(n)); i >= lowest {
			return i
		}
	}
	return len(contenders)
}

// LimitOf returns the limit with which a contender has joined.
func LimitOf(n Node) int { return max(1, numberIn(n.Key, limitMarker)) }

// sharing reports whether two contenders can be holders together.
func sharing(a, b Node) bool { return LimitOf(a) > 1 && LimitOf(b) > 1 }

// Contenders returns the holders and then the waiters of dir, without their values.
func (s Store) Contenders(ctx context.Context, dir string, stale bool) (Listing, error) {
	l, err := s.List(ctx, dir, Read{KeysOnly: true, Stale: stale})
	l.Nodes = slices.DeleteFunc(l.Nodes, func(n Node) bool { return !n.Expires })
	return l, err
}

// Leadership is the state of an election at an index.
type Leadership struct {
	Leader     Node // with its value; the zero value if there is none
	Candidates int  // with the leader
	Index      uint64
}

// Leadership reads the election in dir.
func (s Store) Leadership(ctx context.Context, dir string, stale bool) (Leadership, error) {
	for {
		l, err := s.Contenders(ctx, dir, stale)
		if err != nil || len(l.Nodes) == 0 {
			return Leadership{Index: l.Index}, err
		}
		page, err := s.Get(ctx, l.Nodes[0].Key, Read{Limit: 1, Stale: true})
		if err != nil || page.Node.Created == l.Nodes[0].Created {
			return Leadership{Leader: page.Node, Candidates: len(l.Nodes), Index: l.Index}, err
		}
	}
}

// AwaitLeader returns nil when the election in dir may have another leader than in l, or at until.
// No other candidate matters while the leader's key exists.
func (s Store) AwaitLeader(ctx context.Context, dir string, l Leadership, until time.Time) error {
	return s.awaitIn(ctx, dir, cmp.Or(l.Leader.Key, dir), l.Index, until)
}
