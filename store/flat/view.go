package flat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// view reads keys at the revisions that it has pinned. It is not safe for concurrent use.
type view struct {
	mvcc.View
	head  head // when the view was taken
	store *Store

	ctx     context.Context // if not nil, its end stops all scans. A view that applies the log has none
	scanned int             // scans and their records
}

// checkEvery is how many records are scanned between two looks at the context.
const checkEvery = 64

// abandoned counts a step of a scan, and now and then returns the error of the view's context.
func (v *view) abandoned() error {
	if v.scanned++; v.ctx == nil || v.scanned%checkEvery != 0 {
		return nil
	}
	return v.ctx.Err()
}

// viewAt pins the revision that a request names, and returns it. 0 and less mean the present one. Unless
// there is an error, the caller must release v.
func (s *Store) viewAt(v *view, revision int64) (at uint64, err error) {
	at = math.MaxUint64
	if revision > 0 {
		at = uint64(revision)
	}
	v.store = s
	v.View, v.head, err = s.engine.View(at)
	switch {
	case errors.Is(err, mvcc.ErrCompacted):
		return 0, rpctypes.ErrGRPCCompacted
	case err != nil:
		return 0, err
	case revision > v.head.revision():
		v.Release()
		return 0, rpctypes.ErrGRPCFutureRev
	}
	return min(at, v.head.Frontier), nil
}

// viewHistory pins all revisions that are not compacted. Unless there is an error, the caller must release v.
func (s *Store) viewHistory(v *view) (err error) {
	v.store = s
	v.View, v.head, err = s.engine.HistoryView()
	return err
}

// get reads the record of a key into e, which refers to key.
func (v *view) get(e *entry, key string, at uint64) (found bool, err error) {
	if len(key) > MaxKeyBytes {
		return false, nil
	}
	var room [mvcc.ShortKeyBytes]byte
	record, found, err := v.Get(append(append(room[:0], recordSpace...), key...), at)
	if !found {
		return false, err
	}
	return true, e.decode(key, record)
}

// scanRecords calls each for the records in s, in key order, until it returns false.
func (v *view) scanRecords(s keyrange.Range, at uint64, each func(stored string, record mvcc.Version) bool) error {
	gone := v.abandoned()
	if gone != nil {
		return gone
	}
	if !s.Single() {
		err := v.Scan(s.Start, s.End, at, 0, func(stored string, record mvcc.Version) bool {
			gone = v.abandoned()
			return gone == nil && each(stored, record)
		})
		return cmp.Or(err, gone)
	}
	record, found, err := v.Get(asBytes(s.Start), at)
	if found {
		each(s.Start, record)
	}
	return err
}

// errStop ends a scan without an error.
var errStop = errors.New("the scan is complete")

// scan calls each for the keys in s, in key order, until it returns an error.
func (v *view) scan(s keyrange.Range, at uint64, each func(entry) error) error {
	var failed error
	err := v.scanRecords(s, at, func(stored string, record mvcc.Version) bool {
		var e entry
		if failed = e.decode(stored[len(recordSpace):], record); failed == nil {
			failed = each(e)
		}
		return failed == nil
	})
	if errors.Is(failed, errStop) {
		return err
	}
	return cmp.Or(err, failed)
}

// load reads the value of e if its record does not have it. at is a revision at which e was current.
func (v *view) load(e *entry, at uint64) error {
	if e.loaded() {
		return nil
	}
	var (
		room   [mvcc.ShortKeyBytes]byte
		joined []byte
	)
	pieces := v.store.limits.pieces(e.size)
	for i := range pieces {
		piece, _, err := v.Get(appendValueKey(room[:0], e.key, i), at)
		switch {
		case err != nil:
			return err
		case piece.Index != uint64(e.mod):
			return e.lostValue()
		case pieces == 1:
			e.value = piece.Value
		case i == 0:
			joined = append(make([]byte, 0, e.size), piece.Value...)
		default:
			joined = append(joined, piece.Value...)
			e.value = asString(joined)
		}
	}
	if !e.loaded() {
		return e.lostValue()
	}
	return nil
}

func (e *entry) lostValue() error {
	return fmt.Errorf("store: the value of the v3 key %.200q at revision %d: %w", e.key, e.mod, wire.ErrMalformed)
}

// getLoaded is get and load.
func (v *view) getLoaded(e *entry, key string, at uint64) (found bool, err error) {
	if found, err = v.get(e, key, at); !found || err != nil {
		return false, err
	}
	return true, v.load(e, at)
}

// scanLease calls each for the keys of a lease, in key order, until it returns false. size is that of
// the key's value.
func (v *view) scanLease(lease int64, each func(indexKey string, size int) bool) error {
	var failed error
	s := leaseRange(lease)
	err := v.Scan(s.Start, s.End, v.head.Frontier, 0, func(indexKey string, version mvcc.Version) bool {
		in := wire.NewReader(version.Value)
		size := in.Uvarint()
		if in.End() != nil || size > maxValueBytes {
			failed = fmt.Errorf("store: the index of the lease %x: %w", lease, wire.ErrMalformed)
		}
		return failed == nil && each(indexKey, int(size))
	})
	return cmp.Or(err, failed)
}
