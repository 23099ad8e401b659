package v2groups

import (
	"context"
	"errors"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/timeindex"
)

// getAtTime reads a node as it was at r.Time.
func (k *Keyspace) getAtTime(ctx context.Context, r Read) (_ Response, err error) {
	r.At, err = k.indexAt(ctx, r.Key, *r.Time)
	switch outside, ok := errors.AsType[*timeindex.RangeError](err); {
	case ok && !outside.Future:
		return k.reject(&store.Error{Code: store.CodeEventIndexCleared, Cause: err.Error()})
	case ok, errors.Is(err, timeindex.ErrOverlap):
		return k.reject(&store.Error{Code: store.CodeInvalidField, Cause: err.Error()})
	case err != nil:
		return Response{}, err
	}
	return k.getAt(ctx, r)
}

// indexAt returns the index that shows key, and all below it, at a time. It first catches up,
// because a member that lags would take the changes that it lacks for a quiet time.
func (k *Keyspace) indexAt(ctx context.Context, key store.Key, q timeindex.Query) (_ uint64, err error) {
	if key.IsRoot() {
		_, err = k.SettledIndex(ctx)
	} else {
		err = k.Route(key).ReadIndex(ctx)
	}
	if err != nil {
		return 0, err
	}
	index, err := k.findTime(key, q, (*store.Store).Times)
	if _, outside := errors.AsType[*timeindex.RangeError](err); outside {
		return k.findTime(key, q, (*store.Store).PastTimes)
	}
	return index, err
}

func (k *Keyspace) findTime(key store.Key, q timeindex.Query, times func(*store.Store) (timeindex.History, error)) (uint64, error) {
	var all, wanted []timeindex.History
	for _, g := range k.Groups {
		h, err := times(g.Store)
		if err != nil {
			return 0, err
		}
		defer h.Release()
		if all = append(all, h); key.IsRoot() || g == k.Route(key) {
			wanted = append(wanted, h)
		}
	}
	return timeindex.FindInGroups(all, wanted, q)
}
