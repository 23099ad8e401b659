package coord

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/contender"
)

// The note of a Once that has joined a directory is one of these, and the name of its key. Each further
// copy of a waiting request writes a note of its own. A copy leaves together with the record, and only
// while that has its note. So it takes away neither the place of a later copy, nor what was granted.
const (
	noteWaiting = "waiting "
	noteGranted = "granted "
)

// maxLosses is how often a member's request joins again when its time to wait is over. A TTL can be
// shorter than the cluster takes for a write.
const maxLosses = 2

// placeTTL is the longest TTL of a key with which a member's request waits. If the member dies, nobody knows of the
// key, and it must not keep others out for the TTL that was meant for the work.
const placeTTL = DefaultTTL

// Terms say how a contender joins a directory.
type Terms struct {
	Store
	Dir   string
	TTL   time.Duration
	Value string
	Once  Once
}

// Place is the lease of a contender.
type Place struct {
	*Lease
	terms   Terms
	note    string // of this copy of the request
	granted bool   // to an earlier copy of the request
	short   bool   // the key may have placeTTL instead of a longer TTL
}

// Join creates a lease with a random name in Dir. Unlike an in-order key, it can be found and removed
// when the response to its creation is lost. The name ends with suffix, which tells the others this
// contender's terms; see numberIn. A repeated request gets the place of the first, which may be lost.
func (t Terms) Join(ctx context.Context, suffix string) (Place, error) {
	return t.join(ctx, suffix, t.waitsShort())
}

// waitsShort reports whether the key has placeTTL instead of TTL while it waits.
func (t Terms) waitsShort() bool { return t.inMember() && t.TTL > placeTTL }

// shortIf returns e, with placeTTL if short is set.
func (e Entry) shortIf(short bool) Entry {
	if short {
		e.TTL = placeTTL
	}
	return e
}

// join is Join, which creates the key with placeTTL if short is set.
func (t Terms) join(ctx context.Context, suffix string, short bool) (Place, error) {
	if t.Dir == "/" {
		return Place{}, ErrRoot
	}
	ttl, err := checkTTL(t.TTL)
	if err != nil {
		return Place{}, err
	}
	return Retry(ctx, t.Store, func() (Place, error) {
		for {
			name := newID(ttl) + suffix
			e := Entry{Store: t.Store, Key: child(t.Dir, name), Value: t.Value, TTL: ttl}
			lease, earlier, err := e.shortIf(short).create(ctx, t.Dir, t.Once, noteWaiting+name)
			if err != nil {
				return Place{}, err
			}
			if earlier == nil {
				if short { // a member has not started the renewals
					lease.TTL = ttl
				}
				return Place{Lease: lease, terms: t, note: noteWaiting + name, short: short}, nil
			}
			if p, err := t.resume(ctx, e, earlier); !t.cause(err).Gone() { // else the record has just changed
				return p, err
			}
		}
	})
}

// resume takes over the key that a record names.
func (t Terms) resume(ctx context.Context, e Entry, r *record) (Place, error) {
	_, rest, _ := strings.Cut(r.note, " ")
	name, _, _ := strings.Cut(rest, " ")
	e.Key = child(t.Dir, nameOf(name))
	p := Place{terms: t, note: noteWaiting + name + " " + rand.Text(), granted: strings.HasPrefix(r.note, noteGranted)}
	if !p.granted {
		p.short = t.waitsShort()
		takeOver := t.Once.write(Update, t.Dir, p.note)
		takeOver.PrevIndex = r.Modified
		if _, err := t.Keys.Do(context.WithoutCancel(ctx), takeOver); err != nil {
			return Place{}, err
		}
	}
	sent := time.Now()
	n, err := e.shortIf(p.short).prolong(context.WithoutCancel(ctx)) // from now on only this copy can leave
	if err != nil && !errors.Is(err, ErrRemoved) {
		return Place{}, err
	}
	// A waiting record was created just before its key, so its index has the same rank if the key is gone.
	if p.Lease = e.lease(ctx, cmp.Or(n.Created, r.Created), sent); err != nil {
		p.cancel(err)
	}
	return p, nil
}

// stay keeps the key and the record while the contender waits. A client renews its key from the start.
func (p *Place) stay(ctx context.Context) error {
	t := p.terms
	e := p.shortIf(t.waitsShort())
	if t.waitsShort() && !p.short { // it did not expect to wait
		p.short = true
		if _, err := e.refreshAt(ctx, p.Token); err != nil && !t.cause(err).Gone() {
			return err
		}
	}
	p.keep(e.TTL, func(ctx context.Context) (Node, error) {
		n, err := e.prolong(ctx)
		if err != nil {
			return n, err
		}
		return n, t.keepRecord(ctx, t.Dir, t.Once)
	})
	return nil
}

// handOver leaves the renewals to the member's client. That counts the TTL from the response, so a key
// that has waited is renewed once more, which also shows that it still exists.
func (p Place) handOver(ctx context.Context) error {
	p.Detach()
	switch t := p.terms; {
	case t.Once.given() && !p.granted:
		return p.orRemoved(p.Write(ctx, p.refresh(), t.Once.write(Set, t.Dir, noteGranted+nameOf(p.Key))))
	case p.short, p.age() > min(p.TTL/20, time.Second):
		return p.orRemoved(p.Write(ctx, p.refresh()))
	}
	return nil
}

// leave removes the key and the record, even if ctx has ended, unless they belong to another copy of
// the request by now. After an error the key may stay for its TTL.
func (p Place) leave(ctx context.Context) error {
	p.Detach()
	e := p.own()
	ctx, cancel := e.cleanupContext(ctx)
	defer cancel()
	ops := []Op{e.removal()}
	if p.terms.Once.given() {
		ops = append(ops, p.forget())
	}
	err := e.Write(ctx, ops...)
	switch c := e.cause(err); {
	case c.Op == 0 && c.Gone() && len(ops) > 1:
		err = e.Write(ctx, p.forget())
	case c.Op == 1 && c.Reason == Missing: // the record has expired or was removed
		err = e.Write(ctx, e.removal())
	}
	if e.cause(err).Gone() {
		return nil
	}
	return err
}

func (p Place) forget() Op { return p.terms.Once.forget(p.terms.Dir, p.note) }

// superseded reports whether a later copy of the request has taken over the place.
func (p Place) superseded(ctx context.Context) bool {
	r, err := p.recall(ctx, p.terms.Dir, p.terms.Once)
	return err == nil && r != nil && r.note != p.note
}

// rejoins reports whether a contender takes a new place after err, and after so many losses before.
func (t Terms) rejoins(err error, losses int, until time.Time) bool {
	return errors.Is(err, ErrLost) && (!t.inMember() || losses < maxLosses || !Passed(until))
}

// Entry returns the contender that has a name in Dir, for whoever renews or ends it by that name.
// A TTL of 0 means the one in the name. A key that may be no lease is read first.
func (t Terms) Entry(ctx context.Context, name string) (Entry, error) {
	e := Entry{Store: t.Store, Key: child(t.Dir, name), TTL: contender.TTLIn(name)}
	if e.TTL == 0 {
		page, err := t.Get(ctx, e.Key, Read{Limit: 1})
		if err != nil {
			return e, err
		}
		if page.Node.Dir || !page.Node.Expires {
			return e, ErrRemoved
		}
		e.TTL = max(DefaultTTL, time.Duration(page.Node.TTL)*time.Second)
	}
	if t.TTL != 0 {
		e.TTL = t.TTL
	}
	return e, nil
}
