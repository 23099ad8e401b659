package coord

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"time"
)

// probeInterval is how often a waiter without a lease makes sure that its member has a quorum.
// Without one the member would be silent for ever.
const probeInterval = 10 * time.Second

// A call that can wait takes the time until which it does. These are the two extremes.
var (
	Forever time.Time
	NoWait  = time.Unix(1, 0)
)

// ErrRoot rejects the root as a directory: with several groups, its keys are not created in one order.
var ErrRoot = errors.New("a directory below the root is needed")

// Store is where the rules run.
type Store struct {
	Keys Keys

	// Local is set in a member, and nil in a client. A client repeats calls after a temporary failure.
	// A member does not: its writes outlast a change of leader, and its own client may do better elsewhere.
	Local *Local

	// Unchecked, if set, is Keys without the caller's permissions. It only removes keys that the same call has
	// created: a waiter that has lost its permission must still leave the line.
	Unchecked Keys

	// AwaitRemoval reports whether key was removed after index, before ctx ended. Without it, a lease
	// learns of a removal by its next renewal.
	AwaitRemoval func(ctx context.Context, key string, index uint64) bool

	// AskReady, if set, asks a member for the ids of the n oldest jobs that Queue.Ready finds in dir. It is for a client,
	// and may fail for any reason.
	AskReady func(ctx context.Context, dir string, n int) ([]string, error)

	// BeforeWait, if set, is called before each wait for somebody else. Most calls never get there.
	BeforeWait func()
}

func (s Store) beforeWait() {
	if s.BeforeWait != nil {
		s.BeforeWait()
	}
}

func (s Store) inMember() bool { return s.Local != nil }

func (s Store) cause(err error) Cause {
	if err == nil {
		return Cause{}
	}
	return s.Keys.Explain(err)
}

// Get is Keys.Get, which a client repeats.
func (s Store) Get(ctx context.Context, key string, r Read) (Page, error) {
	return Retry(ctx, s, func() (Page, error) { return s.Keys.Get(ctx, key, r) })
}

// do is Keys.Do, which a client repeats. unknown is the error of an attempt that may have been applied.
func (s Store) do(ctx context.Context, ops ...Op) (nodes []Node, unknown, err error) {
	nodes, err = Retry(ctx, s, func() ([]Node, error) {
		nodes, err := s.Keys.Do(ctx, ops...)
		if s.cause(err).Unknown {
			unknown = err
		}
		return nodes, err
	})
	return nodes, unknown, err
}

// Write applies operations that are harmless to repeat.
func (s Store) Write(ctx context.Context, ops ...Op) error {
	_, _, err := s.do(ctx, ops...)
	return err
}

// Sync returns the current index of dir's group. Stale reads of the request are then at least as new.
func (s Store) Sync(ctx context.Context, dir string) (uint64, error) {
	page, err := s.Get(ctx, child(dir, "_sync"), Read{}) // there is no such key, which makes the read cheap
	return page.Index, err
}

// Children yields the children of dir. It reads each page at the present, so it needs no history.
// Pages grow from r.Limit, since many callers stop early.
func (s Store) Children(ctx context.Context, dir string, r Read) iter.Seq2[Node, error] {
	const largestPage = 1000
	return func(yield func(Node, error) bool) {
		for {
			page, err := s.Get(ctx, dir, r)
			if err != nil {
				yield(Node{}, err)
				return
			}
			for _, n := range page.Children {
				if !yield(n, nil) {
					return
				}
			}
			if page.After == "" {
				return
			}
			r.After, r.Limit, r.Stale = page.After, min(4*r.Limit, largestPage), true
		}
	}
}

// Listing is the keys of a directory at one index, oldest first, without subdirectories.
type Listing struct {
	Nodes []Node
	Index uint64
}

// List reads a whole directory. A missing directory counts as empty.
func (s Store) List(ctx context.Context, dir string, r Read) (Listing, error) {
	page, err := s.Get(ctx, dir, r)
	nodes := slices.DeleteFunc(page.Children, func(n Node) bool { return n.Dir })
	slices.SortFunc(nodes, func(a, b Node) int { return cmp.Compare(a.Created, b.Created) })
	return Listing{nodes, page.Index}, err
}

// Leases returns the keys that have a TTL.
func (l Listing) Leases() []Node {
	return slices.DeleteFunc(slices.Clone(l.Nodes), func(n Node) bool { return !n.Expires })
}

// Find returns the key that has a name, or nil.
func (l Listing) Find(name string) *Node {
	if i := slices.IndexFunc(l.Nodes, func(n Node) bool { return n.Name() == name }); i >= 0 {
		return &l.Nodes[i]
	}
	return nil
}

// await returns nil when something at or below key has changed after index, or at until.
func (s Store) await(ctx context.Context, key string, index uint64, until time.Time) error {
	if s.beforeWait(); until.IsZero() {
		return s.Keys.Await(ctx, key, index)
	}
	patience, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	if err := s.Keys.Await(patience, key, index); patience.Err() == nil {
		return err
	}
	return ctx.Err()
}

// awaitIn is await for a waiter that renews no lease; key is dir or a key in it. In a member it may return
// early, and fails without a quorum. A client's watch checks its member by itself.
func (s Store) awaitIn(ctx context.Context, dir, key string, index uint64, until time.Time) error {
	if !s.inMember() {
		return s.await(ctx, key, index, until)
	}
	probe := time.Now().Add(probeInterval)
	err := s.await(ctx, key, index, earliest(until, probe))
	if err == nil && Passed(probe) {
		_, err = s.Sync(ctx, dir)
	}
	return err
}

// Passed reports whether the time to wait is over.
func Passed(until time.Time) bool { return !until.IsZero() && !time.Now().Before(until) }

func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
