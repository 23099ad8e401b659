package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

const (
	// standInTTL is the TTL, in seconds, of a lease that had ended at the source when one of its keys
	// was copied. The event that deletes the key is on its way then.
	standInTTL = 60
	// raisedTTL is the most that a server is taken to make of a TTL below its minimum, which is one
	// and a half election timeouts.
	raisedTTL = 15
	// leastGeneratedID tells the ids that servers choose, which two clusters do not share by chance, from
	// those that programs choose, such as 1.
	leastGeneratedID = 1 << 32
	// recheck is how soon a lease is looked at again that has ended at the source, or whose id is taken.
	recheck = time.Second
)

// errTaken says that the destination uses the id of a lease for something else.
var errTaken = errors.New("its id is taken at the destination")

// leases keeps the source's leases at the destination, with the same ids and granted TTLs.
//
// A lease is revoked at the destination only when it has no keys: those are deleted by their events, in
// order with all other changes. The one exception is an id that the source has granted again with another TTL.
type leases struct {
	copier   *copier
	from, to *v3side
	began    time.Time // of this run; an earlier run may have renewed leases until then

	// lost says that a lease has ended at the destination only, and may have taken keys along.
	lost atomic.Bool

	mu      sync.Mutex
	known   map[int64]lease
	failure error // of the keeper, and not temporary

	stopKeeper context.CancelFunc // nil until it has started
	keeper     sync.WaitGroup
}

// lease is what is known of one id.
type lease struct {
	ttl   int64     // as granted by the source; 0 if it has ended there
	due   time.Time // of the next renewal or look
	taken bool      // the destination's lease with this id is not a copy

	// These outlast set.
	renewedAt  time.Time // when this run last gave the copy its full TTL
	livesUntil time.Time // the source's lease cannot expire before then
	granted    bool      // this run has granted the copy
}

func (l *leases) get(id int64) (lease, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	entry, known := l.known[id]
	return entry, known
}

func (l *leases) set(id int64, entry lease) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.known[id]
	entry.renewedAt = cmp.Or(entry.renewedAt, before.renewedAt)
	entry.livesUntil = cmp.Or(entry.livesUntil, before.livesUntil)
	entry.granted = entry.granted || before.granted
	l.known[id] = entry
}

func (l *leases) forget(id int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.known, id)
}

// matching returns the ids of the known leases that fulfill a condition.
func (l *leases) matching(condition func(lease) bool) (ids []int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, entry := range l.known {
		if condition(entry) {
			ids = append(ids, id)
		}
	}
	return ids
}

// lives reports whether both sides have the lease.
func (e lease) lives() bool { return e.ttl > 0 && !e.taken }

// renewed returns the entry of a lease that got its full TTL at the destination at a time.
func renewed(ttl int64, at time.Time) lease {
	if ttl == 0 {
		return lease{due: at.Add(recheck)}
	}
	return lease{ttl: ttl, due: at.Add(renewalInterval(ttl)), renewedAt: at}
}

// renewalInterval is at most a minute, because each renewal also finds out whether the lease has ended.
func renewalInterval(ttl int64) time.Duration {
	return min(time.Duration(ttl)*time.Second/3, time.Minute)
}

// sameTTL reports whether a lease that was asked for with one TTL can have been granted with another.
func sameTTL(asked, granted int64) bool {
	return asked == granted || asked < granted && granted <= raisedTTL
}

// ensure copies the leases of keys, unless that is done. With standIns, the destination gets a lease
// also for an id that has ended at the source, so that a key can be put on it.
func (l *leases) ensure(ctx context.Context, ids []int64, standIns bool) error {
	slices.Sort(ids)
	ids = slices.DeleteFunc(slices.Compact(ids), func(id int64) bool {
		entry, known := l.get(id)
		return id == 0 || known && !entry.taken
	})
	err := inParallel(ids, func(id int64) error { return l.copy(ctx, id, standIns) })
	if errors.Is(err, errTaken) {
		return fmt.Errorf("%w; revoke it there, or add --no-leases to copy keys without their leases", err)
	}
	return err
}

// copy gives the destination one lease of the source.
func (l *leases) copy(ctx context.Context, id int64, standIn bool) error {
	asked := time.Now()
	source, err := l.from.timeToLive(ctx, id, false)
	if err != nil {
		return err
	}
	ttl := source.GrantedTTL
	if ttl == 0 && !standIn {
		_, err := l.adopt(ctx, id, 0)
		return err
	}
	for {
		start := time.Now()
		_, err := l.to.grant(ctx, id, cmp.Or(ttl, standInTTL))
		if err == nil {
			entry := renewed(ttl, start)
			entry.renewedAt, entry.granted = start, true
			entry.livesUntil = asked.Add(time.Duration(source.TTL) * time.Second)
			if ttl == 0 { // no client can be renewing a stand-in
				entry.livesUntil = start.Add(standInTTL * time.Second)
			}
			l.set(id, entry)
		}
		if !errors.Is(err, rpctypes.ErrLeaseExist) {
			return err
		}
		if settled, err := l.adopt(ctx, id, ttl); settled || err != nil {
			return err
		}
	}
}

// adopt looks at the lease that the destination has under an id. It may be from an earlier run, from
// the copy of another prefix, or a stranger's. settled is false if the id is free now.
func (l *leases) adopt(ctx context.Context, id, ttl int64) (settled bool, err error) {
	there, err := l.to.timeToLive(ctx, id, true)
	denied := errors.Is(err, rpctypes.ErrPermissionDenied) // it has keys that this user may not read
	if denied {
		there, err = l.to.timeToLive(ctx, id, false)
	}
	if err != nil || there.GrantedTTL == 0 {
		return false, err
	}
	outside := slices.DeleteFunc(slices.Clone(there.Keys), func(key []byte) bool { return strings.HasPrefix(string(key), l.to.prefix) })
	before, known := l.get(id)
	exclusive, generated := !denied && len(outside) == 0, id >= leastGeneratedID
	ours := exclusive && (len(there.Keys) > 0 || known && !before.taken)
	switch {
	case ttl == 0: // the keys that are put on it are about to be deleted, whoever owns it
		if ours || exclusive && generated {
			l.set(id, renewed(0, time.Now()))
		}
		return true, nil
	case sameTTL(ttl, there.GrantedTTL):
		same := exclusive || generated
		if !same {
			if same, err = l.sourceHasAny(ctx, id, outside); err != nil {
				return false, err
			}
		}
		if same {
			l.set(id, lease{ttl: ttl})
			return true, nil
		}
	case ours:
		defer l.lost.Store(true)
		return false, l.to.revoke(ctx, id)
	}
	l.set(id, lease{taken: true, due: time.Now().Add(recheck)})
	return true, fmt.Errorf("lease %016x: %w, by a lease with another TTL or other keys", id, errTaken)
}

// sourceHasAny reports whether one of the keys is on the lease at the source too.
func (l *leases) sourceHasAny(ctx context.Context, id int64, keys [][]byte) (bool, error) {
	source, err := l.from.timeToLive(ctx, id, true)
	if errors.Is(err, rpctypes.ErrPermissionDenied) {
		return false, nil
	}
	attached := map[string]bool{}
	for _, key := range source.GetKeys() {
		attached[string(key)] = true
	}
	return slices.ContainsFunc(keys, func(key []byte) bool { return attached[string(key)] }), err
}
