package flat

import (
	"errors"
	"fmt"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// Verify reads a whole store, which must not be open. It checks the checksums, the keys and their values,
// the leases and their index, the history, and their counts in the checkpoint. If the error wraps
// store.ErrDamaged, the store should be rebuilt from the other members.
//
// In the report Nodes counts the keys, WithTTL the leases, and Events the revisions of the history.
func Verify(o store.Options) (store.Report, error) { return verify(o, defaultLimits) }

func verify(o store.Options, l limits) (report store.Report, err error) {
	if o.CacheBytes >= 0 {
		o.CacheBytes = 1 // the minimum: a single pass over the store gains little from a cache
	}
	s, err := newStore(o, l)
	if err != nil {
		return report, err
	}
	err = s.base.Inspect(func() error {
		var v view
		if err := s.viewHistory(&v); err != nil {
			return err
		}
		defer v.Release()
		h := &v.head
		report = store.Report{
			Nodes: int(h.keys), WithTTL: int(h.leases.count), Events: h.Events,
			Index: h.Frontier, RaftIndex: h.RaftIndex, Hash: h.Hash, Lineage: h.Lineage,
		}
		if err := errors.Join(s.resume(), v.verifyKeys(), v.verifyHistory()); err != nil {
			return fmt.Errorf("store: the flat key space: %w: %w", err, store.ErrDamaged)
		}
		return nil
	})
	return report, err
}

// verifyKeys checks that the records, the pieces of values, the index of leases and the head agree.
func (v *view) verifyKeys() error {
	var keys, live, pieces, leased int64
	at := v.head.Frontier
	err := v.walk(at, nil, func(e *entry) error {
		keys, live, pieces = keys+1, live+e.bytes(), pieces+int64(v.store.limits.pieces(e.size))
		if e.create < 1 || e.create > e.mod || e.version < 1 {
			return fmt.Errorf("the key %.200q has version %d, from revision %d to %d", e.key, e.version, e.create, e.mod)
		}
		if e.lease == 0 {
			return nil
		}
		leased++
		want := e.indexVersion()
		got, _, err := v.Get([]byte(want.Key), at)
		if err == nil && (got.Value != want.Value || v.store.leases.byID[e.lease] == nil) {
			err = fmt.Errorf("the lease %x does not have its key %.200q", e.lease, e.key)
		}
		return err
	})
	if err != nil {
		return err
	}
	if keys != v.head.keys || live != v.head.live {
		return fmt.Errorf("there are %d keys of %d bytes, and the checkpoint says %d of %d", keys, live, v.head.keys, v.head.live)
	}
	return errors.Join(
		v.verifyCount("pieces of values", keyrange.Range{Start: valueSpace, End: listSpace}, pieces),
		v.verifyCount("keys in the index of leases", keyrange.Range{Start: leaseSpace, End: leaseEnd}, leased))
}

func (v *view) verifyCount(what string, s keyrange.Range, want int64) error {
	var n int64
	err := v.Scan(s.Start, s.End, v.head.Frontier, 0, func(string, mvcc.Version) bool {
		n++
		return true
	})
	if err == nil && n != want {
		err = fmt.Errorf("there are %d %s instead of %d", n, what, want)
	}
	return err
}

// verifyHistory reads every event with the versions that it names.
func (v *view) verifyHistory() error {
	h := &v.head
	if h.Events > 0 && (h.Newest != h.Frontier || h.Newest-h.Oldest+1 != uint64(h.Events)) {
		return fmt.Errorf("the history has %d revisions from %d to %d, at revision %d", h.Events, h.Oldest, h.Newest, h.Frontier)
	}
	q := EventQuery{Key: []byte{0}, RangeEnd: []byte{0}, From: max(h.compacted(), 1), PrevKV: true}
	for q.From <= h.revision() {
		p := eventPage{view: *v, discard: true}
		var err error
		if q.From, err = p.read(q); err != nil {
			return err
		}
	}
	return nil
}
