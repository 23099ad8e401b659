package recipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/v2key"
)

// idleSave is the number of indexes after which a subscriber saves its position although no message
// has come. That keeps the position of a quiet topic within the history of a busy cluster.
const idleSave = 1000

// idleWait is how long one request waits for a message.
const idleWait = 10 * time.Second

// ErrUnverified says that the event history no longer reaches back to a subscriber's position. It
// still gets every kept message, and a [*MissedError] for those of [Topic.Publish] that are gone.
// But a message of a plain POST that is gone has left no trace.
var ErrUnverified = coord.ErrUnverified

// ErrReplaced ends a subscription without a name if its cluster was replaced by one with lower indexes.
var ErrReplaced = coord.ErrReplaced

// MissedError says that messages have expired or were removed before a subscriber had
// acknowledged them. It is never a guess.
type MissedError struct {
	Count   int
	AtLeast bool // there may be more, because the event history does not reach back to them
}

func (e *MissedError) Error() string {
	text := fmt.Sprint(e.Count, " messages")
	if e.Count == 1 {
		text = "1 message"
	}
	if e.AtLeast {
		text = "at least " + text
	}
	return "missed " + text + " that expired or had been removed"
}

// Message is a message of a [Topic].
type Message struct {
	ID    string // 20 digits
	Value string
}

// SubscribeOptions are the options of [Topic.Subscribe]. Nil means the zero value.
type SubscribeOptions struct {
	// Name makes the subscription durable: its position is stored in the topic, and a later
	// subscriber of this name resumes there. Only one at a time holds the name.
	Name string
	// FromStart makes a new subscription begin with the oldest kept message, not with the next one.
	FromStart bool
	// TTL is how long a dead subscriber holds its name.
	TTL time.Duration
}

// Subscription reads the messages of a topic in order. It is not safe for concurrent use.
type Subscription struct {
	feed     *coord.Feed
	named    coord.Subscriber
	lease    *Lease // nil without a name
	saved    coord.Position
	told     uint64 // the last index of the last MissedError
	returned uint64 // the index of the message that Next has returned, or 0
}

// Subscribe starts or resumes a subscription. While another subscriber holds the name, it waits.
// The caller closes the subscription.
func (t Topic) Subscribe(ctx context.Context, opts *SubscribeOptions) (*Subscription, error) {
	return t.subscribe(ctx, opts, Lock.Acquire)
}

// TrySubscribe is like Subscribe, but returns [ErrLocked] instead of waiting.
func (t Topic) TrySubscribe(ctx context.Context, opts *SubscribeOptions) (*Subscription, error) {
	return t.subscribe(ctx, opts, Lock.TryAcquire)
}

func (t Topic) subscribe(ctx context.Context, opts *SubscribeOptions, acquire func(Lock, context.Context) (*Lease, error)) (*Subscription, error) {
	if err := v2key.CheckWrite(t.Dir); err != nil {
		return nil, err
	}
	o := *cmp.Or(opts, &SubscribeOptions{})
	topic := t.rules()
	if topic.Dir == "/" {
		return nil, coord.ErrRoot
	}
	if strings.Contains(o.Name, "/") || o.Name == "." || o.Name == ".." {
		return nil, fmt.Errorf("%q cannot name a subscriber: it must be one part of a key", o.Name)
	}
	now, err := topic.Sync(ctx, topic.Dir)
	if err != nil {
		return nil, err
	}
	start := coord.Position{Index: now, Since: now}
	if o.FromStart {
		start.Index = 0
	}
	if o.Name == "" {
		feed := topic.Feed(start)
		feed.Reached = now // a named subscriber notices a replaced cluster by the loss of its lease
		return &Subscription{feed: feed}, nil
	}
	s := &Subscription{named: coord.Subscriber{Topic: topic, Name: o.Name}}
	if s.lease, err = acquire(Lock{Client: t.Client, Dir: s.named.LockDir(), TTL: o.TTL}, ctx); err != nil {
		return nil, err
	}
	s.named.Lease = s.lease.held
	if err := s.while(ctx, func(ctx context.Context) error { return s.resume(ctx, o.FromStart) }); err != nil {
		s.lease.held.Abort(ctx)
		return nil, err
	}
	return s, nil
}

// resume creates the position unless it exists, and starts the feed there.
func (s *Subscription) resume(ctx context.Context, fromStart bool) (err error) {
	var first *uint64
	if fromStart {
		first = new(uint64(0))
	}
	if _, err := s.named.Create(ctx, first); err != nil {
		return err
	}
	s.saved, err = s.named.Load(ctx)
	s.feed = s.named.Topic.Feed(s.saved)
	return err
}

// save moves the position forward, if the subscription has a name.
func (s *Subscription) save(ctx context.Context, index uint64) error {
	if s.lease == nil {
		return nil
	}
	return s.named.Save(ctx, &s.saved, index)
}

// Next waits for the oldest message that is not acknowledged. So until [Subscription.Ack] it
// returns the same one, as long as that is kept.
//
// A [*MissedError] and [ErrUnverified] are notices: call Next again to go on. Only that call moves
// the position past what was missed. After [ErrLost] another subscriber may hold the name; close
// the subscription and subscribe again.
func (s *Subscription) Next(ctx context.Context) (*Message, error) {
	var missed coord.Missed
	var m coord.Node
	err := s.while(ctx, func(ctx context.Context) (err error) {
		for err = s.save(ctx, s.told); err == nil; {
			if m, err = s.feed.Peek(ctx, idleWait, &missed); err != nil || m.Key != "" || missed.Count > 0 {
				break
			}
			if index := s.feed.Position(); index >= s.saved.Index+idleSave {
				err = s.save(ctx, index)
			}
		}
		return err
	})
	s.returned = 0
	switch {
	case missed.Count > 0:
		// They have left the feed, so they are told now. An error that lasts comes again.
		if s.told = s.feed.Position(); errors.Is(err, ErrUnverified) {
			s.feed.Listing = false
		}
		return nil, (*MissedError)(&missed)
	case err != nil:
		return nil, err
	}
	s.returned = m.Created
	return &Message{ID: m.Name(), Value: m.Value}, nil
}

// Ack says that the message which Next has returned is done. With a name it stores the position;
// it fails with [ErrLost] if the name is no longer held.
func (s *Subscription) Ack(ctx context.Context) error {
	if s.returned == 0 {
		return errors.New("there is no message to acknowledge")
	}
	if err := s.while(ctx, func(ctx context.Context) error { return s.save(ctx, s.returned) }); err != nil {
		return err
	}
	s.feed.Take()
	s.returned = 0
	return nil
}

// Lease returns the lease by which the name is held, or nil without a name. Stop working on a
// message when it ends.
func (s *Subscription) Lease() *Lease { return s.lease }

// Close lets the next subscriber of the name take over. The position stays.
func (s *Subscription) Close(ctx context.Context) error {
	if s.lease == nil {
		return nil
	}
	return s.lease.Release(ctx)
}

// while calls f with a context that also ends with the lease, if there is one.
func (s *Subscription) while(ctx context.Context, f func(context.Context) error) error {
	if s.lease == nil {
		return f(ctx)
	}
	err := s.lease.held.While(ctx, f)
	if errors.Is(err, coord.ErrNoSubscriber) { // somebody has removed the position
		return coord.ErrRemoved
	}
	return err
}
