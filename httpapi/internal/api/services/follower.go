package services

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/wakeup"
	"github.com/witan-kv/witan/store/v3kv"
	"github.com/witan-kv/witan/watch"
)

// recheckInterval is the time between two looks for a change that wakes no watcher.
const recheckInterval = time.Second

// Follower knows in which services a reader's copy differs from the member's keys, so that only those are read
// again. The copy comes from its own Read, or from the response that a long poll continues. One goroutine uses it.
//
// Invariant: its watchers begin no later than the copy, so they name every service that differs.
type Follower struct {
	source Source
	policy *Policy
	grant  func() access.Grant
	wake   wakeup.Signal

	query   Query          // of the copy; never with Quorum
	v2      *watch.Watcher // nil if all services must be read
	v3      v3kv.Watcher   // nil too if the rights show no key of v3
	changed map[string]bool

	// unknown means that the watchers can tell when to read, but not what: see resume.
	unknown bool

	// bytes counts all that has been read since the watchers began. Above maxListingBytes all services are read
	// again, which fails if they are really too many.
	bytes int
}

// NewFollower returns a Follower, which the caller must reset when it is done. grant returns the reader's
// permissions without waiting.
func NewFollower(p *Policy, grant func() access.Grant) *Follower {
	return &Follower{source: p.source, policy: p, grant: grant, wake: wakeup.New(), changed: map[string]bool{}}
}

// Reset closes the watchers. The next Read returns all services.
func (f *Follower) Reset() {
	if f.v2 != nil {
		f.v2.Close()
	}
	if f.v3 != nil {
		f.v3.Close()
	}
	f.v2, f.v3, f.unknown, f.bytes = nil, nil, false, 0
	clear(f.changed)
}

// Await returns when Read may have something new, or when ctx ends. It needs no quorum. A change of the reader's
// permissions counts, and so does a history that no longer reaches back to the copy.
func (f *Follower) Await(ctx context.Context) {
	defer f.policy.guard.OnChange(f.wake.Wake)()
	for ctx.Err() == nil {
		var retry <-chan time.Time
		if _, err := f.source.Flat(); err != nil { // a new cluster becomes unified just before it has the space, and OnChange does not tell
			retry = time.After(recheckInterval)
		}
		// The rights depend on the guarded API's keys of all services, which the watchers may not cover.
		if open := allRights(f.policy.guard).excludedAPI(); open == service.V2 || open == service.V3 && f.query.Name != "" {
			retry = time.After(recheckInterval)
		}
		if f.catchUp(ctx, 1); f.v2 == nil || len(f.changed) > 0 {
			return
		}
		select {
		case <-f.wake:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// Read returns all services, or a partial listing of those that may have changed since the last Read. After an
// error the caller must call Reset.
func (f *Follower) Read(ctx context.Context, quorum bool) (service.Listing, error) {
	if quorum && f.v2 != nil { // the watchers then have all that is committed
		r, err := open(ctx, f.source, Query{Rights: f.query.Rights, Quorum: true})
		if r.close(); err != nil {
			return service.Listing{}, err
		}
	}
	if l, err := f.readChanged(ctx); l.Partial || err != nil {
		return l, err
	}
	f.Reset()
	f.query = Query{Rights: f.policy.RightsOf(ctx, f.grant())}
	if _, err := f.watch(ctx, 0, 0); err != nil {
		return service.Listing{}, err
	}
	c := collector{query: Query{Rights: f.query.Rights, Quorum: quorum}}
	err := c.read(ctx, f.source)
	f.bytes = c.bytes
	return c.Listing, err
}

// Exclusion says why the last Read has left out the instances of an open API, or is "".
func (f *Follower) Exclusion() string {
	if f.query.Rights.excludedAPI() == "" {
		return ""
	}
	return f.query.Rights.exclusion().Explanation()
}

// watch opens the watchers, from v2's index next and after v3's revision. 0 means from now on. It returns the
// member's index.
func (f *Follower) watch(ctx context.Context, next uint64, revision int64) (uint64, error) {
	q := f.query
	w, a, err := f.source.Watch(ctx, watch.Request{Key: q.key(), Recursive: true, Hidden: q.Down, Stream: true, From: next})
	if err != nil {
		return 0, err
	}
	f.v2 = w
	space, err := openV3(ctx, f.source, q)
	if err == nil && space != nil && q.Rights.showsV3(q.v3Prefix()) {
		r := &pb.WatchCreateRequest{PrevKv: true}
		if r.Key, r.RangeEnd = q.v3Keys(); revision > 0 {
			r.StartRevision = revision + 1
		}
		f.v3, err = space.Watch(r)
		if err == nil {
			f.v3.AcceptLargeRevisions() // like any error, a large revision makes it read all services
		}
	}
	return a.Index, err
}

// changeSet names the services in which a copy differs from the keys at a position. A service may be newer when it is
// read, and is then read once more the next time.
type changeSet struct {
	names []string // sorted
	at    position // of the watchers
}

// takeChanges returns what has changed since the copy, and expects the caller to read it. It returns nil if the caller
// must read all services instead.
func (f *Follower) takeChanges(ctx context.Context) (*changeSet, error) {
	if f.catchUp(ctx, math.MaxInt); f.v2 == nil || f.unknown {
		return nil, nil
	}
	changes := &changeSet{at: position{index: f.v2.Position()}}
	if f.v3 != nil {
		changes.at.revision = f.v3.Position()
	}
	isSkipped := func(name string) bool { return service.CheckName(name) != nil } // such a key of v3 is no service
	changes.names = slices.DeleteFunc(slices.Sorted(maps.Keys(f.changed)), isSkipped)
	clear(f.changed)
	return changes, ctx.Err() // catchUp may have been cut short
}

// readChanged returns the partial listing that brings the copy up to date. If the result is not Partial, the caller
// must read all services instead.
func (f *Follower) readChanged(ctx context.Context) (service.Listing, error) {
	changes, err := f.takeChanges(ctx)
	if changes == nil || err != nil {
		return service.Listing{}, err
	}
	c := collector{query: f.query, bytes: f.bytes}
	switch err := c.collectOnly(ctx, f.source, changes.names); {
	case errors.Is(err, errTooLarge):
		return service.Listing{}, nil
	case err != nil:
		return service.Listing{}, err
	}
	f.bytes = c.bytes
	c.Index, c.View = changes.at.index, f.query.Rights.view(changes.at.revision)
	return c.Listing, nil
}

// catchUp notes the services of the events that the watchers have, until it has enough of them. It resets f if
// they cannot tell what differs.
func (f *Follower) catchUp(ctx context.Context, enough int) {
	for again := true; again && f.v2 != nil && len(f.changed) < enough && ctx.Err() == nil; again = len(f.wake) > 0 {
		select {
		case <-f.wake:
		default:
		}
		if !f.hasRights(f.policy.RightsOf(ctx, f.grant())) || f.pollV2(enough) != nil || f.pollV3() != nil {
			f.Reset()
		}
	}
}

// hasRights reports whether r shows the same keys as the rights of the copy.
func (f *Follower) hasRights(r Rights) bool { return r.digest() == f.query.Rights.digest() }

var errAllChanged = errors.New("the directory of the services has changed")

func (f *Follower) pollV2(enough int) error {
	for len(f.changed) < enough {
		switch e, err := f.v2.Poll(f.wake); {
		case e == nil || err != nil:
			return err
		case !f.query.isChangedBy(e):
		case e.Node.Key.Depth() <= root.Depth():
			return errAllChanged
		default:
			f.changed[serviceOf(e.Node.Key).Name()] = true
		}
	}
	return nil
}

func (f *Follower) pollV3() error {
	if f.v3 == nil {
		return nil
	}
	events, err := f.v3.Poll(nil, math.MaxInt64, f.wake)
	for _, e := range events {
		if name, changed := f.query.changedByV3(e); changed {
			f.changed[name] = true
		}
	}
	return err
}
