package recipe

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// idleWait is how long one request waits for a message.
const idleWait = 10 * time.Second

// feed finds out which messages a topic has had, a page at a time. It asks the event history, which
// knows them all. Where that does not reach, it lists the kept messages and walks the chain.
type feed struct {
	topic Topic
	since uint64 // when the subscription began; older messages cannot be missed

	// Invariant: each message up to seen is in pending, or has been taken from it.
	seen    uint64
	pending []published

	goneBelow uint64 // no message in pending with a lower index exists any more
	listing   bool   // the last page was listed because the history was cleared
}

// published stands for a message that may still exist, or for one or more that are gone.
type published struct {
	index uint64
	gap   bool
}

// fill reads the next page into pending, which is empty and may stay so. If wait is set and there
// is nothing new, it waits for a while. When it first does without the history, it returns
// [ErrUnverified] instead.
func (f *feed) fill(ctx context.Context, wait bool) error {
	if f.seen < f.since {
		return f.list(ctx)
	}
	opts := &client.EventsOptions{Limit: topicPage}
	if wait {
		opts.Wait = idleWait
	}
	run, err := retry(ctx, func() (*client.Events, error) { return f.topic.Client.Events(ctx, f.topic.Dir, f.seen+1, opts) })
	switch {
	case errors.Is(err, client.ErrHistoryCleared) && f.listing:
		return f.list(ctx)
	case errors.Is(err, client.ErrHistoryCleared):
		f.listing = true
		return ErrUnverified
	case err != nil:
		return err
	}
	for _, e := range run.Events {
		if e.Action == client.ActionCreate && isInOrder(f.topic.key(), e.Node) {
			f.pending = append(f.pending, published{index: e.Node.CreatedIndex})
		}
	}
	f.seen, f.listing = max(f.seen, run.Index), false
	if wait && len(run.Events) == 0 {
		// A member without a quorum is silent too. This read makes the client leave it.
		_, _, err = f.topic.last(ctx)
	}
	return err
}

// list fills pending with a page of the kept messages, and with the gaps between them.
func (f *feed) list(ctx context.Context) error {
	last, end, err := f.topic.last(ctx)
	if err != nil {
		return err
	}
	old := f.seen < f.since
	if old {
		end = f.since
	}
	var page []published
	for n, err := range f.topic.inOrder(ctx, f.topic.key(), f.seen, client.GetOptions{Limit: topicPage, KeysOnly: true}) {
		if err != nil {
			return err
		}
		if n.CreatedIndex > end {
			break
		}
		if page = append(page, published{index: n.CreatedIndex}); len(page) == topicPage {
			end = n.CreatedIndex
			break
		}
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
func (f *feed) markGaps(ctx context.Context, kept []published, last, end uint64) ([]published, error) {
	var page []published
	verified := max(f.seen, 1) // each Publish that began below this index is accounted for
	verify := func(began uint64) {
		if verified <= began && began < end {
			verified = began + 1
			page = append(page, published{index: verified, gap: true})
		}
	}
	for l, err := range f.topic.links(ctx, f.seen) {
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
	slices.SortStableFunc(page, func(a, b published) int { return cmp.Compare(a.index, b.index) })
	return page, nil
}

// first returns the first message of pending, or nil if that is gone.
func (f *feed) first(ctx context.Context) (*Message, error) {
	p := f.pending[0]
	if p.gap || p.index < f.goneBelow {
		return nil, nil
	}
	r, err := f.topic.read(ctx, f.topic.key(messageID(p.index)), client.GetOptions{})
	if err != nil {
		return nil, err
	}
	if r.Node != nil && isInOrder(f.topic.key(), r.Node) {
		return &Message{ID: messageID(p.index), Value: r.Node.Value}, nil
	}
	// Messages mostly expire in runs. One more request finds the end of this one.
	next := r.Index + 1
	for n, err := range f.topic.inOrder(ctx, f.topic.key(), p.index, client.GetOptions{Limit: 1, KeysOnly: true}) {
		if err != nil {
			return nil, err
		}
		next = min(next, n.CreatedIndex)
		break
	}
	f.goneBelow = next
	return nil, nil
}
