package main

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"
)

// The load of --typical and --typical-v2. Each connection holds one lease or key with a TTL, and renews it as often as etcd's client does.
const (
	typicalName  = "typical"
	typicalRound = 35 * time.Second // the default of --duration; three rounds have enough puts for a p99
	typicalTTL   = 10               // seconds
	typicalPuts  = 10               // a second
	typicalReads = 30               // a second
)

func typicalWorkloads(v2 bool, age time.Duration) []workload {
	p := parameters{members: 3, connections: 30, watchers: 100, keys: 100, valueSize: 300, updates: age}
	if v2 {
		return []workload{{name: typicalName, measure: measureTypicalV2, parameters: p}}
	}
	return []workload{{name: typicalName, prepare: enableAuth, measure: measureTypical, parameters: p}}
}

// typicalLoad is the requests of one API.
type typicalLoad struct {
	callers     func(n int, p parameters, seed int) []*caller
	read, renew operation
	put         func(ctx context.Context, from *caller, key int) error // key is an index of watched
	watched     []*watchedKey
}

// watchedKey connects the writers of a key with its watcher.
type watchedKey struct {
	writing   sync.Mutex // held from a put until its event, so that no event is taken for that of another put
	responses chan watchResponse
}

type watchResponse struct {
	arrived time.Time
	err     error
}

func newWatchedKey() *watchedKey { return &watchedKey{responses: make(chan watchResponse, 1)} }

// report must be called as soon as the watcher has a response.
func (k *watchedKey) report(ctx context.Context, err error) {
	select {
	case k.responses <- watchResponse{time.Now(), err}:
	case <-ctx.Done():
	}
}

func (k *watchedKey) await(ctx context.Context) (arrived time.Time, err error) {
	select {
	case r := <-k.responses:
		return r.arrived, r.err
	case <-ctx.Done():
		return time.Time{}, context.Cause(ctx)
	}
}

// measureTypicalLoad measures the share of a core that all members use. The disk's figures are for one member and second.
func (t *target) measureTypicalLoad(ctx context.Context, u turn, load typicalLoad) (sample, error) {
	var used diskUse
	var puts *histogram
	t.busy = true
	if u.round == 0 {
		if err := load.age(ctx, u); err != nil {
			return sample{}, err
		}
	}
	s, err := t.measure(ctx, u, func(ctx context.Context, until time.Time) (_ *histogram, err error) {
		used, err = t.diskUseOf(0, func() (_ float64, err error) {
			begun := time.Now()
			puts, err = load.run(ctx, u, until)
			return time.Since(begun).Seconds() * float64(len(t.Members)), err
		})
		return puts, err
	})
	if err != nil {
		return s, err
	}
	s.delays = puts
	held, err := measureMemory(ctx, t, turn{})
	s.Cost, s.Busiest, s.diskUse = s.Cost*s.Rate/1e6, s.Busiest*s.Rate/1e6, used
	s.RSS, s.Anon = held.Cost/float64(len(t.Members)), held.Anon/float64(len(t.Members))
	return s, err
}

// age sends the puts and renewals of u.updates as fast as it can, so that the histories are as full as after that time.
// It sends one at a time, so that each has a log entry of its own, as under the light load.
func (l typicalLoad) age(ctx context.Context, u turn) error {
	callers := l.callers(u.connections, u.parameters, u.round)
	puts := int(typicalPuts * u.updates.Seconds())
	renewals := int(u.updates.Seconds() * float64(3*len(callers)) / typicalTTL)
	for put, renewed := 1, 0; put <= puts; put++ {
		if _, err := l.timePut(ctx, callers[put%len(callers)]); err != nil {
			return err
		}
		for ; renewed < renewals*put/puts; renewed++ {
			if err := l.renew(ctx, callers[renewed%len(callers)]); err != nil {
				return err
			}
		}
	}
	return nil
}

// run sends the load, at least one request of each kind, and returns the times from the puts to their watchers.
func (l typicalLoad) run(ctx context.Context, u turn, until time.Time) (*histogram, error) {
	// A deadline would be sent with each gRPC call, and cost the server a timer.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	span := time.Until(until).Round(10 * time.Millisecond)
	defer time.AfterFunc(span+requestTimeout, func() { cancel(errors.New("a response or an event did not arrive")) }).Stop()

	renewers := l.callers(u.connections, u.parameters, u.round)
	for _, from := range renewers {
		from.interval = min(typicalTTL*time.Second/3, u.duration)
	}
	// Each read and each put has a caller of its own, so that a slow request does not postpone the next.
	reads := max(1, int(typicalReads*span.Seconds()))
	puts := max(1, int(typicalPuts*span.Seconds()))
	callers := l.callers(reads+puts, u.parameters, u.round)

	var wg sync.WaitGroup
	var reading, renewing error
	wg.Go(func() { _, renewing = repeat(ctx, renewers, l.renew, until) })
	wg.Go(func() { reading = atRandomTimes(ctx, callers[:reads], span, l.read) })
	var mu sync.Mutex
	delays := newHistogram()
	putting := atRandomTimes(ctx, callers[reads:], span, func(ctx context.Context, from *caller) error {
		delay, err := l.timePut(ctx, from)
		mu.Lock()
		defer mu.Unlock()
		delays.add(delay)
		return err
	})
	wg.Wait()
	return delays, errors.Join(putting, reading, renewing)
}

// timePut writes a watched key, and returns the time until its watcher had the event.
func (l typicalLoad) timePut(ctx context.Context, from *caller) (time.Duration, error) {
	n := from.random.IntN(len(l.watched))
	key := l.watched[n]
	key.writing.Lock()
	defer key.writing.Unlock()
	sent := time.Now()
	if err := l.put(ctx, from, n); err != nil {
		return 0, err
	}
	arrived, err := key.await(ctx)
	return arrived.Sub(sent), err
}

// atRandomTimes calls op once for each caller, at a random time within span, and returns the first error.
// Requests at fixed intervals would always meet a server's own timers, or always miss them.
func atRandomTimes(ctx context.Context, callers []*caller, span time.Duration, op operation) error {
	errs := make([]error, len(callers))
	var wg sync.WaitGroup
	for i, from := range callers {
		wg.Go(func() {
			errs[i] = pause(ctx, from.randomDelay(span))
			if errs[i] == nil {
				errs[i] = op(ctx, from)
			}
		})
	}
	wg.Wait()
	return cmp.Or(errs...)
}
