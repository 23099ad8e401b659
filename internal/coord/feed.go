package coord

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"
)

// ErrUnverified says that the event history no longer reaches back to a reader's position. It is a notice: the
// reader goes on with the kept messages and the chain.
var ErrUnverified = errors.New("the event history does not reach back to the position")

// ErrReplaced says that the cluster is behind an index that it has shown to a reader.
var ErrReplaced = errors.New("the cluster was replaced, so messages may have been missed; subscribe again")

// Missed counts messages that have expired or were removed before they were read. It is never a guess.
type Missed struct {
	Count   int
	AtLeast bool // there may be more, because the event history does not reach back to them
}

// Feed reads the messages of a topic in order, a page at a time. It asks the event history, which knows
// them all. Where that does not reach, it lists the kept messages and walks the chain. A member calls
// Store.Sync first. It is not safe for concurrent use.
type Feed struct {
	Topic Topic

	// Listing says that the last page was listed because the history was cleared. Clear it to get
	// ErrUnverified again.
	Listing bool

	// Reached, unless it is 0, is an index that the cluster has shown. The feed then keeps it up to date, and fails with
	// ErrReplaced if the cluster falls behind it.
	Reached uint64

	since uint64 // when the subscription began; older messages cannot be missed

	// Invariant: each message up to seen is in pending, or has been taken from it.
	seen    uint64
	pending []published
	taken   uint64 // the index of the last that was taken

	goneBelow uint64 // no message in pending with a lower index exists any more
	caughtUp  bool   // the last page was the end of the history
}

// published stands for a message that may still exist, or for one or more that are gone.
type published struct {
	index uint64
	gap   bool
}

// Feed returns a reader of the messages after a position.
func (t Topic) Feed(p Position) *Feed {
	return &Feed{Topic: t, since: p.Since, seen: p.Index, taken: p.Index}
}

// Position returns the index up to which all messages were taken or missed.
func (f *Feed) Position() uint64 {
	if len(f.pending) > 0 {
		return f.taken
	}
	return f.seen
}

// Drained reports whether no message was left at the last look.
func (f *Feed) Drained() bool { return f.caughtUp && len(f.pending) == 0 }

// Peek returns the next message that is kept, and counts in missed those before it that are gone. If
// one more page has none, the key of the result is "". Unless something was missed, it waits for that page
// for at most wait.
func (f *Feed) Peek(ctx context.Context, wait time.Duration, missed *Missed) (Node, error) {
	for {
		for len(f.pending) > 0 {
			if m, err := f.first(ctx); m.Key != "" || err != nil {
				return m, err
			}
			missed.Count++
			missed.AtLeast = missed.AtLeast || f.pending[0].gap
			f.Take()
		}
		if missed.Count > 0 {
			wait = 0
		}
		if err := f.fill(ctx, wait); err != nil || len(f.pending) == 0 {
			return Node{}, err
		}
	}
}

// Take moves past the message that Peek has returned.
func (f *Feed) Take() { f.taken, f.pending = f.pending[0].index, f.pending[1:] }

// fill reads the next page into pending, which is empty and may stay so. When it first does without
// the history, it returns ErrUnverified instead.
func (f *Feed) fill(ctx context.Context, wait time.Duration) error {
	f.taken, f.caughtUp = f.seen, false
	if f.seen < f.since {
		return f.list(ctx)
	}
	t, index := f.Topic, uint64(0)
	if wait > 0 {
		t.beforeWait()
	}
	retrying := false
	changes, err := Retry(ctx, t.Store, func() (changes []Change, err error) {
		if retrying {
			if err := f.sync(ctx); err != nil {
				return nil, err
			}
		}
		retrying = true
		changes, index, err = t.Keys.Changes(ctx, t.Dir, f.seen, TopicPage, min(wait, probeInterval))
		return changes, err
	})
	switch cleared := t.cause(err).Reason == Cleared; {
	case cleared && f.Listing:
		return f.list(ctx)
	case cleared:
		f.Listing = true
		return ErrUnverified
	case err != nil:
		return err
	}
	if f.pending, index, err = f.publishedIn(ctx, changes, index); err != nil {
		return err
	}
	f.seen, f.Listing, f.caughtUp = max(f.seen, index), false, len(changes) < TopicPage
	if f.Reached > 0 {
		f.Reached = max(f.Reached, index)
	}
	if wait >= probeInterval && len(changes) == 0 { // a member without a quorum is silent too
		err = f.sync(ctx)
	}
	return err
}

// sync makes sure that the cluster has a quorum, and is still the same.
func (f *Feed) sync(ctx context.Context) error {
	index, err := f.Topic.Sync(ctx, f.Topic.Dir)
	if err == nil && index < f.Reached {
		return ErrReplaced
	}
	return err
}

// publishedIn returns the messages of a page of the history that ends at end, and the index up to which they are all.
// The event of a restored message comes later than its id says, so a page that is not the last may lack it.
func (f *Feed) publishedIn(ctx context.Context, changes []Change, end uint64) (page []published, _ uint64, err error) {
	if len(changes) >= TopicPage {
		if page, end, err = f.kept(ctx, end); err != nil {
			return nil, 0, err
		}
	}
	for _, change := range changes {
		if m, ok := asMessage(change.Node); ok && !change.Removed && isIn(f.Topic.Dir, m.Key) && f.seen < m.Created && m.Created <= end {
			page = append(page, published{index: m.Created})
		}
	}
	slices.SortFunc(page, byIndex)
	return slices.Compact(page), end, nil
}

func byIndex(a, b published) int { return cmp.Compare(a.index, b.index) }

// kept lists a page of the messages after seen and up to end, and returns the index up to which they are all.
func (f *Feed) kept(ctx context.Context, end uint64) (page []published, _ uint64, _ error) {
	for n, err := range f.Topic.messages(ctx, f.seen, Read{Limit: TopicPage, KeysOnly: true}) {
		if err != nil || n.Created > end {
			return page, end, err
		}
		if page = append(page, published{index: n.Created}); len(page) == TopicPage {
			return page, n.Created, nil
		}
	}
	return page, end, nil
}

// list fills pending with a page of the kept messages, and with the gaps between them.
func (f *Feed) list(ctx context.Context) error {
	last, end, err := f.Topic.last(ctx)
	if err != nil {
		return err
	}
	old := f.seen < f.since
	if old {
		end = f.since
	}
	page, end, err := f.kept(ctx, end)
	if err != nil {
		return err
	}
	if !old {
		if page, err = f.markGaps(ctx, page, last, end); err != nil {
			return err
		}
	}
	f.pending, f.seen = page, max(f.seen, end)
	return nil
}

// markGaps adds the gaps of the chain to kept, which has all messages after seen and up to end.
//
// A Publish writes _last, its message and its link at adjacent indexes, and the next link, or else
// _last itself, has the first of them. So its message is kept exactly if the newest message before
// its link is younger than that index. If its link has expired, an earlier link stands in for it
// and the test fails as it should. Messages of a plain POST change neither case.
func (f *Feed) markGaps(ctx context.Context, kept []published, last, end uint64) ([]published, error) {
	var page []published
	verified := max(f.seen, 1) // each Publish that began below this index is accounted for
	verify := func(began uint64) {
		if verified <= began && began < end {
			verified = began + 1
			page = append(page, published{index: verified, gap: true})
		}
	}
	for l, err := range f.Topic.links(ctx, f.seen) {
		if err != nil {
			return nil, err
		}
		if l.previous > end {
			break
		}
		verify(l.previous)
		for ; len(kept) > 0 && kept[0].index < l.index; kept = kept[1:] {
			page, verified = append(page, kept[0]), max(verified, kept[0].index)
		}
	}
	verify(last)
	page = append(page, kept...)
	slices.SortStableFunc(page, byIndex)
	return page, nil
}

// first returns the first message of pending, or the zero value if that is gone.
func (f *Feed) first(ctx context.Context) (Node, error) {
	t, p := f.Topic, f.pending[0]
	if p.gap || p.index < f.goneBelow {
		return Node{}, nil
	}
	page, err := t.Get(ctx, child(t.Dir, ID(p.index)), Read{Limit: 1, Stale: true})
	if m, ok := asMessage(page.Node); err != nil || ok {
		return m, err
	}
	// Messages mostly expire in runs. One more read finds the end of this one.
	next, err := t.NextKept(ctx, p.index, page.Index+1)
	if err == nil {
		f.goneBelow = next
	}
	return Node{}, err
}

// NextKept returns the index of the first kept message after an index, or end if that is lower.
func (t Topic) NextKept(ctx context.Context, after, end uint64) (uint64, error) {
	for n, err := range t.messages(ctx, after, Read{Limit: 1, KeysOnly: true}) {
		return min(end, n.Created), err
	}
	return end, nil
}
