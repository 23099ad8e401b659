package coord

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"
)

// The note of a Once that has joined a directory is one of these, and the name of its key. A waiting
// request leaves together with its record, and a granted request never leaves. So a late copy
// of a request cannot take away what another copy has told the client.
const (
	noteWaiting = "waiting "
	noteGranted = "granted "
)

// maxLosses is how often a member's request joins again when its time to wait is over. A TTL can be
// shorter than the cluster takes for a write.
const maxLosses = 2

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
	granted bool // to an earlier copy of the request
}

// Join creates a lease with a random name in Dir. Unlike an in-order key, it can be found and removed
// when the response to its creation is lost. The name ends with suffix, which tells the others this
// contender's terms; see numberIn. A repeated request gets the place of the first, which may be lost.
func (t Terms) Join(ctx context.Context, suffix string) (Place, error) {
	if t.Dir == "/" {
		return Place{}, ErrRoot
	}
	ttl, err := checkTTL(t.TTL)
	if err != nil {
		return Place{}, err
	}
	return Retry(ctx, t.Store, func() (Place, error) {
		name := newID(ttl) + suffix
		e := Entry{Store: t.Store, Key: child(t.Dir, name), Value: t.Value, TTL: ttl}
		lease, earlier, err := e.create(ctx, t.Dir, t.Once, noteWaiting+name)
		if earlier != nil {
			return t.resume(ctx, e, earlier)
		}
		return Place{Lease: lease, terms: t}, err
	})
}

// resume takes over the key that a record names.
func (t Terms) resume(ctx context.Context, e Entry, r *record) (Place, error) {
	_, name, _ := strings.Cut(r.note, " ")
	e.Key = child(t.Dir, nameOf(name))
	sent := time.Now()
	n, err := e.prolong(ctx)
	if err != nil && !errors.Is(err, ErrRemoved) {
		return Place{}, err
	}
	// A waiting record was created just before its key, so its index has the same rank if the key is gone.
	p := Place{Lease: e.lease(ctx, cmp.Or(n.Created, r.Created), sent), terms: t, granted: strings.HasPrefix(r.note, noteGranted)}
	if err != nil {
		p.cancel(err)
	}
	return p, nil
}

// handOver leaves the renewals to the member's client. That counts the TTL from the response, so a key
// that has waited is renewed once more, which also shows that it still exists.
func (p Place) handOver(ctx context.Context) error {
	p.Detach()
	switch t := p.terms; {
	case t.Once.given() && !p.granted:
		return p.orRemoved(p.Write(ctx, p.refresh(), t.Once.write(Set, t.Dir, noteGranted+nameOf(p.Key))))
	case p.age() > min(p.TTL/20, time.Second):
		return p.orRemoved(p.Write(ctx, p.refresh()))
	}
	return nil
}

// leave removes the key, and the record of a request that was not granted, even if ctx has ended.
func (p Place) leave(ctx context.Context) {
	t := p.terms
	if !t.Once.given() {
		p.Abort(ctx)
		return
	}
	p.Detach()
	ctx, cancel := p.cleanupContext(ctx)
	defer cancel()
	switch c := p.cause(p.Write(ctx, p.forget(), p.removal())); {
	case c.Op == 0 && c.Reason == Missing: // the request has waited for longer than a record is kept
		_ = p.Remove(ctx)
	case c.Op == 1 && c.Gone():
		_ = p.Write(ctx, p.forget())
	}
}

func (p Place) forget() Op { return p.terms.Once.forget(p.terms.Dir, noteWaiting+nameOf(p.Key)) }

// rejoins reports whether a contender takes a new place after err, and after so many losses before.
func (t Terms) rejoins(err error, losses int, until time.Time) bool {
	return errors.Is(err, ErrLost) && (!t.inMember() || losses < maxLosses || !Passed(until))
}

// Entry returns the contender that has a name in Dir, for whoever renews or ends it by that name.
// A TTL of 0 means the one in the name. A key that may be no lease is read first.
func (t Terms) Entry(ctx context.Context, name string) (Entry, error) {
	e := Entry{Store: t.Store, Key: child(t.Dir, name), TTL: ttlIn(name)}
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
