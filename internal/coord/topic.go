package coord

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// DefaultKeep is used where Topic.Keep is 0.
const DefaultKeep = 24 * time.Hour

const (
	// linkMargin is how much longer a link is kept than its message. So a message that is kept has
	// its link, and a publisher has at least this time to learn an unknown outcome.
	linkMargin = 5 * time.Minute

	// TopicPage is the most messages, links or events that one read returns.
	TopicPage = 256

	// linkInterval is how often a member extends the chain of a topic while its publishers overlap.
	linkInterval = time.Second

	// headName is the key at the head of the chain.
	headName = "_last"

	// linksDir is the directory of the links of the chain.
	linksDir = "_links"
)

// errOutrun says that another publisher has extended the chain first.
var errOutrun = errors.New("another publisher was first")

// Topic hands each message to all its subscribers, in one order.
//
// A message is the in-order key Dir/ID with a TTL. The other keys are hidden:
//
//	Dir/_last                the head of the chain; its index names the newest Publish
//	Dir/_links/ID            "PREVIOUS NONCE": the index that _last had before this Publish
//	Dir/_subscribers/NAME/   the position and the lock of a named subscriber
//
// The chain shows where a message has been after both it and the event history are gone.
type Topic struct {
	Store
	Dir  string
	Keep time.Duration // how long a message of Publish is kept
	Once Once
}

// publishers is what a member's requests to publish to a topic share, for as long as they overlap.
type publishers struct {
	linked atomic.Pointer[time.Time] // when one last tried to extend the chain
}

// mayLink reports whether the caller is the next to try.
func (p *publishers) mayLink() bool {
	last := p.linked.Load()
	return (last == nil || time.Since(*last) >= linkInterval) && p.linked.CompareAndSwap(last, new(time.Now()))
}

// Publish adds a message and returns its id. A client retries temporary failures, and never adds the message twice.
func (t Topic) Publish(ctx context.Context, value string) (string, error) {
	if t.Dir == "/" {
		return "", ErrRoot
	}
	if t.Keep = cmp.Or(t.Keep, DefaultKeep); t.Keep < time.Second {
		return "", fmt.Errorf("%s is too short to keep a message; the least is 1s", t.Keep)
	}
	if t.inMember() {
		return t.publishAtOnce(ctx, value)
	}
	for others, outrun := (contention{}), false; ; outrun = true {
		id, err := t.link(ctx, value)
		if outrun && ctx.Err() != nil && err != nil && !t.cause(err).Unknown {
			return "", fmt.Errorf("the message was not published, because other publishers were always first: %w", ctx.Err())
		}
		if !errors.Is(err, errOutrun) {
			return id, err
		}
		others.yield(ctx, t.Store)
	}
}

// publishAtOnce never waits for other publishers. Only one at a time can extend the chain, and a member on
// a slow link would always be too late. So a message that meets others is written without a link. A
// member needs none to publish once, and the chain still has a message of each second of a burst.
func (t Topic) publishAtOnce(ctx context.Context, value string) (string, error) {
	shared := t.Local.topics.enter(t.Dir)
	defer t.Local.topics.leave(t.Dir, 0)
	if shared.value.mayLink() {
		if id, err := t.link(ctx, value); !errors.Is(err, errOutrun) {
			return id, err
		}
	}
	return t.appendOnce(ctx, t.Dir, t.Once, Op{Kind: Append, Key: t.Dir, Value: value, TTL: t.Keep})
}

// link makes one attempt to add a message to the chain.
func (t Topic) link(ctx context.Context, value string) (string, error) {
	last, _, err := t.last(ctx)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return "", err
	}
	return t.extend(ctx, link{previous: last, nonce: rand.Text()}, value)
}

// extend adds a message if _last still has the index l.previous. At most one batch can meet that
// condition, so it is safe to repeat. It writes _last, the message and the link in this order,
// which findPublished and markGaps rely on.
func (t Topic) extend(ctx context.Context, l link, value string) (string, error) {
	head := Op{Kind: Update, Key: child(t.Dir, headName), PrevIndex: l.previous}
	if l.previous == 0 {
		head.Kind = Create
	}
	var unknown error // of an attempt that may have been applied
	id, err := Retry(ctx, t.Store, func() (string, error) {
		nodes, earlier, err := t.doOnce(ctx, t.Dir, t.Once, "", head,
			Op{Kind: Append, Key: t.Dir, Value: value, TTL: t.Keep},
			Op{Kind: Append, Key: child(t.Dir, linksDir), Value: fmt.Sprint(l.previous, " ", l.nonce), TTL: t.Keep + linkMargin})
		switch {
		case earlier != nil:
			return ID(earlier.middle()), nil
		case err == nil:
			return nodes[1].Name(), nil
		case t.cause(err).Unknown:
			unknown = err
		}
		return "", err
	})
	switch outrun := t.cause(err).conflict(); {
	case err == nil:
		return id, nil
	case outrun && unknown == nil && !t.inMember() && t.cause(err).Op > 0: // a copy has the id, so a retry would fail again
		return "", err
	case outrun && unknown == nil:
		return "", errOutrun
	case outrun:
		if id, err = t.findPublished(ctx, l); err == nil || errors.Is(err, errOutrun) {
			return id, err
		}
	}
	if unknown != nil && !t.cause(err).Unknown {
		err = fmt.Errorf("%w; then: %w", unknown, err)
	}
	return "", err
}

// findPublished returns the id of the message that was written with the link, or errOutrun if
// another link has taken its place in the chain.
func (t Topic) findPublished(ctx context.Context, sent link) (string, error) {
	// Read before the links: if none follows ours, this is the index that our batch gave to _last.
	head, _, err := t.last(ctx)
	if err != nil {
		return "", err
	}
	var ours uint64
	for l, err := range t.links(ctx, sent.previous) {
		if err != nil {
			return "", err
		}
		if ours != 0 {
			head = l.previous
			break
		}
		if l.previous == sent.previous {
			if l.nonce != sent.nonce {
				return "", errOutrun
			}
			ours = l.index
		}
	}
	if ours == 0 || head > ours {
		return "", errors.New("the links that would tell have expired")
	}
	return ID(head + (ours-head)/2), nil // the indexes of a batch are evenly spaced
}

// last returns the index of _last, or 0 before the first Publish, and the index of the read.
func (t Topic) last(ctx context.Context) (last, now uint64, _ error) {
	page, err := t.Get(ctx, child(t.Dir, headName), Read{Limit: 1, Stale: true})
	return page.Node.Modified, page.Index, err
}

// link is a key in _links.
type link struct {
	index, previous uint64
	nonce           string
}

// links yields the links after an index, oldest first.
func (t Topic) links(ctx context.Context, after uint64) iter.Seq2[link, error] {
	dir := child(t.Dir, linksDir)
	return func(yield func(link, error) bool) {
		for n, err := range t.Children(ctx, dir, Read{After: ID(after), Limit: TopicPage, Stale: true}) {
			if err != nil {
				yield(link{}, err)
				return
			}
			if !isInOrder(dir, n) { // a restored link is no part of this chain
				continue
			}
			number, nonce, _ := strings.Cut(n.Value, " ")
			if previous, err := strconv.ParseUint(number, 10, 64); err == nil && !yield(link{n.Created, previous, nonce}, nil) {
				return
			}
		}
	}
}

// messages yields the kept messages after an index.
func (t Topic) messages(ctx context.Context, after uint64, r Read) iter.Seq2[Node, error] {
	r.After, r.Stale = ID(after), true
	return func(yield func(Node, error) bool) {
		for n, err := range t.Children(ctx, t.Dir, r) {
			if m, ok := asMessage(n); (err != nil || ok) && !yield(m, err) {
				return
			}
		}
	}
}

// asMessage reports whether a key of a topic is a message, and returns it with its id as Created. A message that was
// restored has an id from before its creation. A higher id would let readers skip the messages that come next.
func asMessage(n Node) (_ Node, ok bool) {
	id, ok := ParseID(n.Name())
	if !ok || n.Dir || id > n.Created {
		return Node{}, false
	}
	n.Created = id
	return n, true
}

// isInOrder reports whether a POST to dir has created n.
func isInOrder(dir string, n Node) bool {
	return !n.Dir && isIn(dir, n.Key) && n.Name() == ID(n.Created)
}
