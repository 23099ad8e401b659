package coord

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strconv"
)

const subscribersDir = "_subscribers"

// ErrNoSubscriber says that a topic has no position for a name.
var ErrNoSubscriber = errors.New("the topic has no such subscriber")

// Position is where a reader is in a topic.
type Position struct {
	Index uint64 // all messages up to it are done
	Since uint64 // when the subscription began; older messages cannot be missed

	stored string // the value of the key: the index, or from earlier releases "" for that of its creation
}

// Subscriber is a position that is stored under a name.
type Subscriber struct {
	Topic Topic
	Name  string
	Lease *Lease // if set, nothing is written after its end
}

func (s Subscriber) dir() string { return child(s.Topic.Dir, subscribersDir+"/"+s.Name) }

// Key returns the key of the position.
func (s Subscriber) Key() string { return child(s.dir(), "position") }

// LockDir returns the directory of the lock by which one client at a time holds the name.
func (s Subscriber) LockDir() string { return child(s.dir(), "lock") }

// Subscribers yields a topic's subscribers. Some may have no position.
func (t Topic) Subscribers(ctx context.Context) iter.Seq2[Subscriber, error] {
	return func(yield func(Subscriber, error) bool) {
		for n, err := range t.Children(ctx, child(t.Dir, subscribersDir), Read{Limit: countPage, KeysOnly: true, Stale: true}) {
			if (err != nil || n.Dir) && !yield(Subscriber{Topic: t, Name: n.Name()}, err) {
				return
			}
		}
	}
}

// Create stores a position, unless the name has one, and reports whether it did. Without an
// index, the subscriber begins with the next message.
func (s Subscriber) Create(ctx context.Context, index *uint64) (bool, error) {
	if index == nil { // the key's own index would do, but a copy of the topic would then skip the backlog
		now, err := s.Topic.Sync(ctx, s.Topic.Dir)
		if err != nil {
			return false, err
		}
		index = &now
	}
	err := s.write(ctx, Op{Kind: Create, Key: s.Key(), Value: strconv.FormatUint(*index, 10)})
	if s.Topic.cause(err).Reason == Exists {
		return false, nil
	}
	return err == nil, err
}

// Load reads the position. In a member, the request must have written or synced before.
func (s Subscriber) Load(ctx context.Context) (Position, error) {
	page, err := s.Topic.Get(ctx, s.Key(), Read{Limit: 1, Stale: true})
	if err != nil {
		return Position{}, err
	}
	if !page.Found {
		return Position{}, ErrNoSubscriber
	}
	p := Position{Index: page.Node.Created, Since: page.Node.Created, stored: page.Node.Value}
	if p.stored != "" {
		p.Index, err = strconv.ParseUint(p.stored, 10, 64)
	}
	if err != nil || p.Index > page.Index {
		return Position{}, &InTheWayError{fmt.Sprintf("%s has %.30q, which is not an index of this cluster; remove the key to subscribe anew", s.Key(), p.stored)}
	}
	return p, nil
}

// Save moves the position p forward to index. The comparison keeps a delayed write from moving it back.
func (s Subscriber) Save(ctx context.Context, p *Position, index uint64) error {
	for p.Index < index {
		next := Position{Index: index, Since: p.Since, stored: strconv.FormatUint(index, 10)}
		err := s.write(ctx, Op{Kind: Check, Key: s.Key(), PrevValue: &p.stored}, Op{Kind: Update, Key: s.Key(), Value: next.stored})
		if s.Topic.cause(err).Gone() {
			next, err = s.Load(ctx) // usually an attempt with an unknown outcome has written it
		}
		if err != nil {
			return err
		}
		*p = next
	}
	return nil
}

// Remove deletes the position.
func (s Subscriber) Remove(ctx context.Context) error {
	err := s.write(ctx, Op{Kind: Delete, Key: s.Key()})
	if s.Topic.cause(err).Gone() {
		return ErrNoSubscriber
	}
	return err
}

func (s Subscriber) write(ctx context.Context, ops ...Op) error {
	if s.Lease == nil {
		return s.Topic.Write(ctx, ops...)
	}
	err := s.Topic.Write(ctx, append([]Op{s.Lease.Guard()}, ops...)...)
	if c := s.Topic.cause(err); c.Gone() && c.Op == 0 {
		return ErrRemoved
	}
	return err
}
