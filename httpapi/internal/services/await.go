package services

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/internal/v3kv"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// v3Retry is the time between two looks for a v3 key space that the cluster does not have yet.
const v3Retry = time.Second

var errChanged = errors.New("the services may have changed")

// position is where a wait begins. A zero field means from now on.
type position struct {
	Index uint64 // the first of v2 that the reader has not seen
	View  string // of the reader's last listing
}

// awaitChange returns nil when the result of q may have changed, and the cause of ctx if that ends first.
// It needs no quorum. grant returns the reader's permissions without waiting, and stands for q.Rights.
//
// A change of those permissions counts. Heartbeats do not, nor do changes of keys that are not shown. If a
// history does not reach back far enough, it returns at once: the caller reads again, and so misses nothing.
func awaitChange(ctx context.Context, src Source, guard *access.Guard, grant func() access.Grant, q Query, since position) error {
	q.Rights = RightsOf(guard, grant())
	digest, revision := parseView(since.View)
	if since.View != "" && digest != q.Rights.digest() {
		return nil
	}
	digest = q.Rights.digest()

	var v3 sync.WaitGroup
	defer v3.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	check := func() {
		if RightsOf(guard, grant()).digest() != digest {
			cancel(errChanged)
		}
	}
	defer guard.OnChange(check)()
	check()
	if member, ok := src.(v3Source); ok {
		v3.Go(func() {
			space := awaitSpace(ctx, member)
			check() // a new cluster becomes unified just before it has the space, and OnChange does not tell
			if space != nil && q.Rights.showsV3(q.v3Prefix()) {
				cancel(awaitV3(ctx, space, q, revision))
			}
		})
	}
	if err := awaitV2(ctx, src, q, since.Index); !errors.Is(err, errChanged) {
		return err
	}
	return nil
}

// awaitSpace returns v3's keys once the member has them, or nil when ctx ends.
func awaitSpace(ctx context.Context, member v3Source) v3kv.Space {
	for {
		if space, err := member.Flat(); err == nil {
			return space
		}
		select {
		case <-time.After(v3Retry):
		case <-ctx.Done():
			return nil
		}
	}
}

// awaitV3 returns errChanged after a change above the revision, or from now on if that is 0.
func awaitV3(ctx context.Context, space v3kv.Space, q Query, revision int64) error {
	r := &pb.WatchCreateRequest{PrevKv: true}
	if r.Key, r.RangeEnd = q.v3Keys(); revision > 0 {
		r.StartRevision = revision + 1
	}
	w, err := space.Watch(r)
	if err == nil {
		defer w.Close()
	}
	for err == nil {
		var events []*mvccpb.Event
		events, err = w.Next(ctx)
		for _, e := range events {
			if _, changed := q.changedByV3(e); changed {
				return errChanged
			}
		}
	}
	if errors.As(err, new(*v3kv.CompactedError)) || errors.Is(err, v3kv.ErrWatchEnded) {
		return errChanged
	}
	return err
}

// changedByV3 returns the service in the key of an event, and whether the event changes the result of q.
func (q Query) changedByV3(e *mvccpb.Event) (name string, changed bool) {
	same := e.Type == mvccpb.PUT && e.PrevKv != nil && bytes.Equal(e.PrevKv.Value, e.Kv.Value)
	name, _, shown := q.splitV3(string(e.Kv.Key))
	return name, shown && !same
}

// awaitV2 returns nil after a change at the index from or later, or from now on if that is 0.
func awaitV2(ctx context.Context, src Source, q Query, from uint64) error {
	w, _, err := src.Watch(ctx, watch.Request{Key: q.key(), Recursive: true, Stream: true, From: from})
	if e, ok := errors.AsType[*store.Error](err); ok && e.Code == store.CodeEventIndexCleared {
		return nil
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	defer w.Close()
	for {
		e, err := w.Next(ctx)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, watch.ErrEnded):
			return nil
		case err != nil:
			return err
		case q.isChangedBy(e):
			return nil
		}
	}
}

func (q Query) isChangedBy(e *store.Event) bool {
	shown := q.Rights.shows(e.Node.Key) && !q.Rights.unguarded(e.Node.Key)
	if e.Action.Removes() {
		return e.Node.Key == root || shown
	}
	// Some clients renew a key by writing its value again.
	same := e.Prev != nil && e.Prev.Dir == e.Node.Dir && e.Prev.Value == e.Node.Value
	return !same && shown
}
