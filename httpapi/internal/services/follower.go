package services

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/v3kv"
	"github.com/witan-kv/witan/internal/wakeup"
	"github.com/witan-kv/witan/watch"
)

// Follower reads all services once, and from then on only those whose keys have changed. One goroutine uses it.
//
// Invariant: its watchers are older than its last read of all services, so they name every service that differs.
type Follower struct {
	source Source
	guard  *access.Guard
	grant  func() access.Grant
	wake   wakeup.Signal

	v2      *watch.Watcher // nil if all services must be read
	v3      v3kv.Watcher   // nil too if the rights show no key of v3
	rights  Rights         // with which all were read
	changed map[string]bool

	// bytes counts all that has been read since then, so it is at least the size of the reader's copy. Above
	// maxListingBytes all services are read again, which fails if they are really too many.
	bytes int
}

// NewFollower returns a Follower, which the caller must reset when it is done. grant returns the reader's
// permissions without waiting.
func NewFollower(src Source, guard *access.Guard, grant func() access.Grant) *Follower {
	return &Follower{source: src, guard: guard, grant: grant, wake: wakeup.New(), changed: map[string]bool{}}
}

// Reset closes the watchers. The next Read returns all services.
func (f *Follower) Reset() {
	if f.v2 != nil {
		f.v2.Close()
	}
	if f.v3 != nil {
		f.v3.Close()
	}
	f.v2, f.v3, f.bytes = nil, nil, 0
	clear(f.changed)
}

// Await returns when Read has something new, or when ctx ends. It counts the same changes as a long poll.
func (f *Follower) Await(ctx context.Context) {
	defer f.guard.OnChange(f.wake.Wake)()
	for ctx.Err() == nil {
		var retry <-chan time.Time
		if member, ok := f.source.(v3Source); ok {
			if _, err := member.Flat(); err != nil { // a new cluster becomes unified just before it has the space, and OnChange does not tell
				retry = time.After(v3Retry)
			}
		}
		if f.catchUp(ctx); f.v2 == nil || len(f.changed) > 0 {
			return
		}
		select {
		case <-f.wake:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// Read returns all services, or if partial is set, those that may have changed since the last Read. One that is
// gone then has no instances, and Skipped and APIs are empty. After an error the caller must call Reset.
func (f *Follower) Read(ctx context.Context, quorum bool) (l service.Listing, partial bool, err error) {
	if quorum && f.v2 != nil { // the watchers then have all that is committed
		r, err := open(ctx, f.source, Query{Rights: f.rights, Quorum: true})
		if r.close(); err != nil {
			return l, false, err
		}
	}
	if f.catchUp(ctx); f.v2 == nil {
		l, err = f.readAll(ctx, quorum)
		return l, false, err
	}
	l.Index, l.View = f.v2.Position(), f.rights.digest()
	for _, name := range slices.Sorted(maps.Keys(f.changed)) {
		one, err := f.read(ctx, Query{Rights: f.rights, Name: name})
		if err != nil {
			return l, false, err
		}
		if len(one.Services) == 0 {
			one.Services = []service.Service{{Name: name}}
		}
		l.Services = append(l.Services, one.Services...)
	}
	if clear(f.changed); f.bytes > maxListingBytes {
		l, err = f.readAll(ctx, false)
		return l, false, err
	}
	return l, true, ctx.Err() // catchUp may have been cut short
}

// readAll begins to watch, and then reads all services.
func (f *Follower) readAll(ctx context.Context, quorum bool) (l service.Listing, err error) {
	f.Reset()
	f.rights = RightsOf(f.guard, f.grant())
	q := Query{Rights: f.rights}
	if f.v2, _, err = f.source.Watch(ctx, watch.Request{Key: root, Recursive: true, Stream: true}); err != nil {
		return l, err
	}
	space, err := openV3(ctx, f.source, q)
	if err == nil && space != nil && f.rights.showsV3(v3Root) {
		r := &pb.WatchCreateRequest{PrevKv: true}
		r.Key, r.RangeEnd = q.v3Keys()
		f.v3, err = space.Watch(r)
	}
	if err != nil {
		return l, err
	}
	q.Quorum = quorum
	return f.read(ctx, q)
}

func (f *Follower) read(ctx context.Context, q Query) (service.Listing, error) {
	r, err := open(ctx, f.source, q)
	if err != nil {
		return service.Listing{}, err
	}
	defer r.close()
	c := collector{query: q, share: &budget.Share{}}
	err = c.collect(ctx, r)
	f.bytes += c.bytes
	return c.Listing, err
}

// catchUp notes the services of all events that the watchers have. It resets f if they cannot tell what differs.
func (f *Follower) catchUp(ctx context.Context) {
	for again := true; again && f.v2 != nil && ctx.Err() == nil; again = len(f.wake) > 0 {
		select {
		case <-f.wake:
		default:
		}
		if RightsOf(f.guard, f.grant()).digest() != f.rights.digest() || f.pollV2() != nil || f.pollV3() != nil {
			f.Reset()
		}
	}
}

var errAllChanged = errors.New("the directory of the services has changed")

func (f *Follower) pollV2() error {
	for q := (Query{Rights: f.rights}); ; {
		switch e, err := f.v2.Poll(f.wake); {
		case e == nil || err != nil:
			return err
		case !q.isChangedBy(e):
		case e.Node.Key.Depth() <= root.Depth():
			return errAllChanged
		default:
			f.changed[serviceOf(e.Node.Key).Name()] = true
		}
	}
}

func (f *Follower) pollV3() error {
	if f.v3 == nil {
		return nil
	}
	events, err := f.v3.Poll(nil, math.MaxInt64, f.wake)
	for _, e := range events {
		if name, changed := (Query{Rights: f.rights}).changedByV3(e); changed && service.CheckName(name) == nil {
			f.changed[name] = true
		}
	}
	return err
}
