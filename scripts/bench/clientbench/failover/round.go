package failover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

const roundLimit = 90 * time.Second

// The values of the watched key, before and after the kill.
const (
	beforeKill = "before"
	afterKill  = "after"
)

// round is one kill.
type round struct {
	name      string // it begins every key, so that the rounds do not disturb each other
	leader    *procs.Member
	survivors []*procs.Member
	plain     map[api]store // clients at one survivor, without relays
	ledger    ledger
	trials    []*trial

	fail    context.CancelCauseFunc
	running sync.WaitGroup // all that ends with the round's context
}

// runRound starts the members that are not running, kills the leader, and adds the times to measured.
func runRound(ctx context.Context, cluster *procs.Cluster, subjects []subject, number int, measured *results) (err error) {
	ctx, cancel := context.WithTimeout(ctx, roundLimit)
	defer cancel()
	r := &round{name: fmt.Sprint("round", number)}
	ctx, r.fail = context.WithCancelCause(ctx)
	defer func() { err = errors.Join(err, r.close()) }()
	if err := r.findMembers(ctx, cluster); err != nil {
		return err
	}
	if err := r.prepare(ctx, subjects); err != nil {
		return err
	}
	if leader, _ := cluster.Leader(ctx, procs.Witan); leader != r.leader {
		return errors.New("the leader has changed before the kill; is the machine overloaded?")
	}
	for _, t := range r.trials {
		t.front.openSurvivors()
	}
	killed := time.Now()
	recovered, err := r.killLeader(ctx)
	if err != nil {
		return err
	}
	election := max(recovered[v2].Sub(killed), recovered[v3].Sub(killed))
	measured.elections = append(measured.elections, election)
	for _, t := range r.trials {
		for _, op := range columns {
			at, err := t.recovered[op].await(ctx)
			if err != nil {
				return fmt.Errorf("the %s of %s has not recovered: %w", op, t.name, err)
			}
			place := cell{t.name, op}
			measured.delays[place] = append(measured.delays[place], at.Sub(recovered[t.api]))
		}
	}
	if err := r.forEachTrial(ctx, (*trial).finishWrites); err != nil {
		return err
	}
	return r.ledger.check(ctx, r.plain)
}

// findMembers waits until one member leads all groups, which it may take a moment to gather.
func (r *round) findMembers(ctx context.Context, cluster *procs.Cluster) (err error) {
	for _, m := range cluster.Members {
		if m.Running() {
			continue
		}
		if err := m.Start(); err != nil {
			return err
		}
	}
	if err := errors.Join(cluster.Ready(ctx), cluster.ReadyV3(ctx)); err != nil {
		return err
	}
	for {
		if r.leader, err = cluster.Leader(ctx, procs.Witan); err != nil {
			return err
		}
		if leaderV3, _ := cluster.LeaderV3(ctx); leaderV3 == r.leader {
			break
		}
		ctxtime.Sleep(ctx, 100*time.Millisecond)
	}
	r.survivors = slices.DeleteFunc(slices.Clone(cluster.Members), func(m *procs.Member) bool { return m == r.leader })
	r.plain, err = connectStores(r.survivors[0].Client)
	return err
}

// prepare returns when each client has a watch and one request of every other kind open at the leader.
func (r *round) prepare(ctx context.Context, subjects []subject) error {
	for _, s := range subjects {
		t := newTrial(r, s)
		r.trials = append(r.trials, t)
		if err := t.connect(ctx); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	// The renewals come first, because they are due only after seconds, and a read would time out meanwhile.
	if err := r.forEachTrial(ctx, (*trial).startLongOperations); err != nil {
		return err
	}
	if _, err := r.publish(ctx, beforeKill); err != nil {
		return err
	}
	return r.forEachTrial(ctx, (*trial).startRequests)
}

// killLeader returns when a survivor has recovered in each API.
func (r *round) killLeader(ctx context.Context) (map[api]time.Time, error) {
	// Member.Kill would wait for the process, and so delay the write that measures the election.
	pid := r.leader.Pid()
	if pid == 0 {
		return nil, errors.New("the leader has exited by itself")
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		return nil, err
	}
	recovered, err := r.publish(ctx, afterKill)
	if err != nil {
		return nil, err
	}
	_, err = r.leader.WaitExit(ctx)
	return recovered, err
}

func (r *round) watchedKey() string { return r.name + "-watched" }

// publish sets the watched key in both APIs, and returns when each write was acknowledged.
func (r *round) publish(ctx context.Context, value string) (map[api]time.Time, error) {
	var inV2, inV3 time.Time
	var errV2, errV3 error
	var writes sync.WaitGroup
	writes.Go(func() {
		errV2 = r.plain[v2].put(ctx, r.watchedKey(), value)
		inV2 = time.Now()
	})
	writes.Go(func() {
		errV3 = r.plain[v3].put(ctx, r.watchedKey(), value)
		inV3 = time.Now()
	})
	writes.Wait()
	return map[api]time.Time{v2: inV2, v3: inV3}, errors.Join(errV2, errV3)
}

// forEachTrial runs a step for all clients concurrently.
func (r *round) forEachTrial(ctx context.Context, step func(*trial, context.Context) error) error {
	errs := make([]error, len(r.trials))
	var steps sync.WaitGroup
	for i, t := range r.trials {
		steps.Go(func() {
			if err := step(t, ctx); err != nil {
				errs[i] = fmt.Errorf("%s: %w", t.name, err)
			}
		})
	}
	steps.Wait()
	return errors.Join(errs...)
}

func (r *round) close() error {
	r.fail(nil)
	r.running.Wait()
	var errs []error
	for _, t := range r.trials {
		errs = append(errs, t.close())
	}
	for _, s := range r.plain {
		errs = append(errs, s.close())
	}
	return errors.Join(errs...)
}
