package recipe

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// DefaultKeep is used where [Topic.Keep] is 0.
const DefaultKeep = 24 * time.Hour

const (
	// linkMargin is how much longer a link is kept than its message. So a message that is kept has
	// its link, and a publisher has at least this time to learn an unknown outcome.
	linkMargin = 5 * time.Minute

	// topicPage is the most messages, links or events that one request reads.
	topicPage = 256
)

// Topic hands each message to all its subscribers, in one order. Witan only.
//
// A message is the in-order key Dir/ID with a TTL, so a plain POST to Dir publishes one, and a
// recursive watch of Dir sees nothing else. The other keys are hidden:
//
//	Dir/_last                the head of the chain; its index names the newest Publish
//	Dir/_links/ID            "PREVIOUS NONCE": the index that _last had before this Publish
//	Dir/_subscribers/NAME/   the position and the lock of a named subscriber
//
// The chain shows where a message has been after both it and the event history are gone.
type Topic struct {
	Client *client.Client
	Dir    string
	Keep   time.Duration // how long a message of Publish is kept
}

// Publish adds a message and returns its id. Ids sort in the order of delivery.
//
// It retries temporary failures, and never adds the message twice. If ctx ends before it knows
// whether the message was added, the error matches [client.ErrOutcomeUnknown].
func (t Topic) Publish(ctx context.Context, value string) (string, error) {
	if err := t.check(); err != nil {
		return "", err
	}
	if t.Keep = cmp.Or(t.Keep, DefaultKeep); t.Keep < time.Second {
		return "", fmt.Errorf("%s is too short to keep a message; the least is 1s", t.Keep)
	}
	for others := (contention{}); ; others.yield(ctx) {
		last, _, err := t.last(ctx)
		if err != nil {
			return "", err
		}
		if id, err := t.extend(ctx, link{previous: last, nonce: rand.Text()}, value); !errors.Is(err, errOutrun) {
			return id, err
		}
	}
}

// errOutrun says that another publisher has extended the chain first.
var errOutrun = errors.New("another publisher was first")

// extend adds a message if _last still has the index l.previous. At most one batch can meet that
// condition, so it is safe to repeat. It writes _last, the message and the link in this order,
// which findPublished and markGaps rely on.
func (t Topic) extend(ctx context.Context, l link, value string) (string, error) {
	head := client.Op{Op: client.OpCompareAndSwap, Key: t.key("_last"), PrevIndex: l.previous}
	if l.previous == 0 {
		head.Op = client.OpCreate
	}
	keep := int64((t.Keep-1)/time.Second) + 1
	var unknown error // of an attempt that may have been applied
	r, err := retry(ctx, func() (*client.Events, error) {
		r, err := t.Client.Batch(ctx, head,
			client.Op{Op: client.OpCreateInOrder, Key: t.Dir, Value: value, TTL: keep},
			client.Op{Op: client.OpCreateInOrder, Key: t.key("_links"), Value: fmt.Sprint(l.previous, " ", l.nonce), TTL: keep + int64(linkMargin/time.Second)})
		if errors.Is(err, client.ErrOutcomeUnknown) {
			unknown = err
		}
		return r, err
	})
	outrun := failedFirst(err) && (isGone(err) || errors.Is(err, client.ErrKeyExists))
	switch {
	case err == nil:
		return path.Base(r.Events[1].Node.Key), nil
	case outrun && unknown == nil:
		return "", errOutrun
	case outrun:
		var id string
		if id, err = t.findPublished(ctx, l); err == nil || errors.Is(err, errOutrun) {
			return id, err
		}
	}
	if unknown != nil && !errors.Is(err, client.ErrOutcomeUnknown) {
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
	return messageID(head + (ours-head)/2), nil // the indexes of a batch are evenly spaced
}

// last returns the index of _last, or 0 before the first Publish, and the index of the read.
func (t Topic) last(ctx context.Context) (last, now uint64, _ error) {
	r, err := t.read(ctx, t.key("_last"), client.GetOptions{})
	if err != nil || r.Node == nil {
		return 0, r.Index, err
	}
	return r.Node.ModifiedIndex, r.Index, nil
}

// link is a key in _links.
type link struct {
	index, previous uint64
	nonce           string
}

// links yields the links after an index, oldest first.
func (t Topic) links(ctx context.Context, after uint64) iter.Seq2[link, error] {
	return func(yield func(link, error) bool) {
		for n, err := range t.inOrder(ctx, t.key("_links"), after, client.GetOptions{Limit: topicPage}) {
			if err != nil {
				yield(link{}, err)
				return
			}
			number, nonce, _ := strings.Cut(n.Value, " ")
			if previous, err := strconv.ParseUint(number, 10, 64); err == nil && !yield(link{n.CreatedIndex, previous, nonce}, nil) {
				return
			}
		}
	}
}

// inOrder yields the in-order keys of dir after an index. Unlike [client.Client.List], it reads each
// page at the present, so it does not need the history.
func (t Topic) inOrder(ctx context.Context, dir string, after uint64, opts client.GetOptions) iter.Seq2[*client.Node, error] {
	return func(yield func(*client.Node, error) bool) {
		for opts.After = path.Join(dir, messageID(after)); opts.After != ""; {
			page, err := t.read(ctx, dir, opts)
			if err != nil {
				yield(nil, err)
			}
			if page.Node == nil {
				return
			}
			for _, n := range page.Node.Nodes {
				if isInOrder(dir, n) && !yield(n, nil) {
					return
				}
			}
			opts.After = page.After
		}
	}
}

// read reads a key by quorum. The Node is nil if the key does not exist, and after an error.
func (t Topic) read(ctx context.Context, key string, opts client.GetOptions) (client.Response, error) {
	opts.Quorum, opts.Base64 = true, true
	r, err := retry(ctx, func() (*client.Response, error) { return t.Client.Get(ctx, key, &opts) })
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == client.ErrKeyNotFound {
		return client.Response{Index: e.Index}, nil
	}
	if err != nil {
		return client.Response{}, err
	}
	return *r, nil
}

func (t Topic) check() error {
	// With several groups, keys in the root are not created in one order.
	if t.key() == "/" {
		return errors.New("a directory below the root is needed")
	}
	return nil
}

func (t Topic) key(names ...string) string {
	return path.Join(client.CleanKey(t.Dir), path.Join(names...))
}

// messageID returns the name of the in-order key that is created at an index.
func messageID(index uint64) string { return fmt.Sprintf("%020d", index) }

// isInOrder reports whether a POST to dir has created n.
func isInOrder(dir string, n *client.Node) bool {
	return !n.Dir && n.Key == dir+"/"+messageID(n.CreatedIndex)
}

// failedFirst reports whether the first operation of a batch has caused err.
func failedFirst(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && e.Op != nil && *e.Op == 0
}
