package mirror

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/internal/util/ctxtime"
)

const (
	// listPause is the least time between two listings of the source's leases.
	listPause = time.Second
	// renewAhead is how early a renewal may join others. Each round opens a stream, which can cost a login.
	renewAhead = 300 * time.Millisecond
)

// keep starts the keeper, unless it runs. Grants, renewals and the end of a lease without keys make
// no event, so it polls the source, also while keys are being copied.
func (l *leases) keep(ctx context.Context) {
	if l.stopKeeper != nil {
		return
	}
	ctx, l.stopKeeper = context.WithCancel(ctx)
	l.keeper.Go(func() {
		for ctxtime.Sleep(ctx, tick) {
			if now := time.Now(); len(l.matching(func(e lease) bool { return e.due.Before(now) })) > 0 {
				due := l.matching(func(e lease) bool { return e.due.Before(now.Add(renewAhead)) })
				l.note(l.renewOrPostpone(ctx, due, l.copier.guarded.Load()))
			}
		}
	})
	l.keeper.Go(func() {
		for pause := listPause; ctxtime.Sleep(ctx, pause); {
			start := time.Now()
			l.note(l.copyListed(ctx))
			pause = max(listPause, checkPause*time.Since(start))
		}
	})
}

// stop returns when the keeper has ended.
func (l *leases) stop() {
	if l.stopKeeper != nil {
		l.stopKeeper()
		l.keeper.Wait()
	}
}

// note records an error of the keeper that will not pass.
func (l *leases) note(err error) {
	if err != nil && !isTemporary(err) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.failure = err
	}
}

func (l *leases) err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failure
}

// copyListed copies the leases that no key has brought along, and looks at those that the source no longer lists.
func (l *leases) copyListed(ctx context.Context) error {
	living := l.matching(lease.lives)
	ids, listed, err := l.from.listLeases(ctx)
	if err != nil {
		return err
	}
	if !listed {
		l.copier.warnOncef("Note: this user may not list the source's leases, so only those of the copied keys are copied.")
		return nil
	}
	slices.Sort(ids)
	unlisted := slices.DeleteFunc(living, func(id int64) bool {
		_, found := slices.BinarySearch(ids, id)
		return found
	})
	unknown := slices.DeleteFunc(ids, func(id int64) bool {
		_, known := l.get(id)
		return known
	})
	if err := inParallel(unknown, func(id int64) error { return l.copyOrWarn(ctx, id) }); err != nil {
		return err
	}
	return l.renew(ctx, unlisted)
}

// copyOrWarn copies a lease for which no key is waiting.
func (l *leases) copyOrWarn(ctx context.Context, id int64) error {
	err := l.copy(ctx, id, false)
	if errors.Is(err, errTaken) {
		l.copier.warnOncef("Warning: not copied: %v. --verify lists the leases that differ.", err)
		return nil
	}
	return err
}

// renew gives the leases that live at the source their full TTL at the destination, and ends the others.
func (l *leases) renew(ctx context.Context, ids []int64) error {
	return l.renewOrPostpone(ctx, ids, false)
}

func (l *leases) renewOrPostpone(ctx context.Context, ids []int64, mayPostpone bool) error {
	var mu sync.Mutex
	var living []int64
	ttls := map[int64]int64{}
	err := inParallel(ids, func(id int64) error {
		entry, known := l.get(id)
		if !known || entry.taken {
			l.forget(id) // the next listing tries again
			return nil
		}
		asked := time.Now()
		source, err := l.from.timeToLive(ctx, id, false)
		if source.GetGrantedTTL() > 0 {
			entry.livesUntil = asked.Add(time.Duration(source.TTL) * time.Second)
			l.set(id, entry)
		}
		switch {
		case err != nil:
			return err
		case source.GrantedTTL == 0 && l.copier.guarded.Load():
			return l.endGuarded(ctx, id)
		case source.GrantedTTL == 0:
			return l.end(ctx, id)
		case source.GrantedTTL != entry.ttl:
			return l.copyOrWarn(ctx, id)
		case mayPostpone && l.postpone(id, entry, source.TTL):
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		living, ttls[id] = append(living, id), entry.ttl
		return nil
	})
	if err != nil {
		return err
	}
	start := time.Now()
	expired, err := l.to.keepAlive(ctx, living)
	if err != nil {
		return err
	}
	for id, ttl := range ttls {
		l.set(id, renewed(ttl, start))
	}
	for _, id := range expired {
		l.forget(id)
		l.lost.Store(true)
	}
	return inParallel(expired, func(id int64) error { return l.copyOrWarn(ctx, id) })
}

// end revokes a lease that the source no longer has, once its keys are gone.
func (l *leases) end(ctx context.Context, id int64) error {
	there, err := l.to.timeToLive(ctx, id, true)
	switch {
	case errors.Is(err, rpctypes.ErrPermissionDenied): // others use it too, so it is left to expire
	case err != nil:
		return err
	case len(there.Keys) > 0:
		l.set(id, renewed(0, time.Now()))
		return nil
	default:
		if err := l.to.revoke(ctx, id); err != nil {
			return err
		}
	}
	l.forget(id)
	return nil
}
