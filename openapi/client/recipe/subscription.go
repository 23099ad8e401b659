package recipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// idleSave is the number of indexes after which a subscriber saves its position although no message
// has come. That keeps the position of a quiet topic within the history of a busy cluster.
const idleSave = 1000

// ErrUnverified says that the event history no longer reaches back to a subscriber's position. It
// still gets every kept message, and a [*MissedError] for those of [Topic.Publish] that are gone.
// But a message of a plain POST that is gone has left no trace.
var ErrUnverified = errors.New("the event history does not reach back to the position")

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
	feed     feed
	lease    *Lease // nil without a name
	key      string // of the position
	stored   string // its value: the index up to which all is done, or "" for that of its creation
	saved    uint64 // that index
	told     uint64 // the last index of the last MissedError
	returned bool   // Next has returned the first of pending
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
	o := *cmp.Or(opts, &SubscribeOptions{})
	if err := t.check(); err != nil {
		return nil, err
	}
	if strings.Contains(o.Name, "/") || o.Name == "." || o.Name == ".." {
		return nil, fmt.Errorf("%q cannot name a subscriber: it must be one part of a key", o.Name)
	}
	_, now, err := t.last(ctx)
	if err != nil {
		return nil, err
	}
	s := &Subscription{feed: feed{topic: t, since: now, seen: now}}
	if o.FromStart {
		s.feed.seen, s.stored = 0, "0"
	}
	if o.Name == "" {
		return s, nil
	}
	s.key = t.key("_subscribers", o.Name, "position")
	s.lease, err = acquire(Lock{Client: t.Client, Dir: t.key("_subscribers", o.Name, "lock"), TTL: o.TTL}, ctx)
	if err != nil {
		return nil, err
	}
	if err := s.while(ctx, s.resume); err != nil {
		s.lease.abort(ctx)
		return nil, err
	}
	return s, nil
}

// resume creates the position unless it exists, and starts the feed there.
func (s *Subscription) resume(ctx context.Context) error {
	if err := s.write(ctx, client.Op{Op: client.OpCreate, Value: s.stored}); err != nil && !errors.Is(err, client.ErrKeyExists) {
		return err
	}
	err := s.load(ctx)
	s.feed.seen = s.saved
	return err
}

// load reads the position.
func (s *Subscription) load(ctx context.Context) error {
	r, err := s.feed.topic.read(ctx, s.key, client.GetOptions{})
	if err != nil || r.Node == nil {
		return cmp.Or(err, errRemoved)
	}
	index, err := strconv.ParseUint(cmp.Or(r.Node.Value, fmt.Sprint(r.Node.CreatedIndex)), 10, 64)
	if err != nil || index > r.Index {
		return fmt.Errorf("%s has %.30q, which is not an index of this cluster; remove the key to subscribe anew", s.key, r.Node.Value)
	}
	s.stored, s.saved, s.feed.since = r.Node.Value, index, r.Node.CreatedIndex
	return nil
}

// save moves the position forward. The comparison keeps a delayed write from moving it back.
func (s *Subscription) save(ctx context.Context, index uint64) error {
	for s.lease != nil && s.saved < index {
		value := fmt.Sprint(index)
		err := s.write(ctx, client.Op{Op: client.OpCheck, PrevValue: new(s.stored)}, client.Op{Op: client.OpUpdate, Value: value})
		if err == nil {
			s.stored, s.saved = value, index
		} else if isGone(err) {
			err = s.load(ctx) // usually an attempt with an unknown outcome has written it
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// write applies operations to the position if the lease is still held.
func (s *Subscription) write(ctx context.Context, ops ...client.Op) error {
	batch := []client.Op{s.lease.Guard()}
	for _, op := range ops {
		op.Key = s.key
		batch = append(batch, op)
	}
	_, err := retry(ctx, func() (*client.Events, error) { return s.feed.topic.Client.Batch(ctx, batch...) })
	if failedFirst(err) && isGone(err) {
		return errRemoved
	}
	return err
}

// Next waits for the oldest message that is not acknowledged. So until [Subscription.Ack] it
// returns the same one, as long as that is kept.
//
// A [*MissedError] and [ErrUnverified] are notices: call Next again to go on. Only that call moves
// the position past what was missed. After [ErrLost] another subscriber may hold the name; close
// the subscription and subscribe again.
func (s *Subscription) Next(ctx context.Context) (m *Message, _ error) {
	var missed MissedError
	var upTo uint64
	err := s.while(ctx, func(ctx context.Context) (err error) {
		if err = s.save(ctx, s.told); err == nil {
			m, upTo, err = s.advance(ctx, &missed)
		}
		return err
	})
	s.returned = false
	switch {
	case missed.Count > 0:
		// They have left pending, so they are told now. An error that lasts comes again.
		if s.told = upTo; errors.Is(err, ErrUnverified) {
			s.feed.listing = false
		}
		return nil, &missed
	case err != nil:
		return nil, err
	}
	s.returned = true
	return m, nil
}

// advance drops what is gone from pending, counts it in missed, and returns its last index. It ends
// at a message that is kept or, if any was missed, when there is no more for now.
func (s *Subscription) advance(ctx context.Context, missed *MissedError) (m *Message, upTo uint64, err error) {
	for f := &s.feed; err == nil; {
		if len(f.pending) > 0 {
			if m, err = f.first(ctx); m != nil || err != nil {
				break
			}
			missed.Count++
			missed.AtLeast = missed.AtLeast || f.pending[0].gap
			upTo, f.pending = f.pending[0].index, f.pending[1:]
			continue
		}
		err = f.fill(ctx, missed.Count == 0)
		switch {
		case err != nil || len(f.pending) > 0:
		case missed.Count > 0:
			return nil, upTo, nil
		case f.seen >= s.saved+idleSave:
			err = s.save(ctx, f.seen)
		}
	}
	return m, upTo, err
}

// Ack says that the message which Next has returned is done. With a name it stores the position;
// it fails with [ErrLost] if the name is no longer held.
func (s *Subscription) Ack(ctx context.Context) error {
	if !s.returned {
		return errors.New("there is no message to acknowledge")
	}
	if err := s.while(ctx, func(ctx context.Context) error { return s.save(ctx, s.feed.pending[0].index) }); err != nil {
		return err
	}
	s.feed.pending, s.returned = s.feed.pending[1:], false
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

// while is [Lease.while] if there is a lease.
func (s *Subscription) while(ctx context.Context, f func(context.Context) error) error {
	if s.lease == nil {
		return f(ctx)
	}
	return s.lease.while(ctx, f)
}
