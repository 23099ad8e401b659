package failover

import (
	"context"
	"fmt"
	"strings"
	"time"
)

const (
	// ttl is the default TTL of locks. Some pauses between attempts grow with the TTL, so a short one would hide them.
	ttl = 15 * time.Second
	// leaseTTL makes a keep-alive, which is due after a third, coincide with the other renewals, due after a quarter.
	leaseTTL = 12 * time.Second
	// acquisitionTime is how long requests count as part of acquiring something, and not as its renewal.
	acquisitionTime = ttl / 5
)

// trial is the part of one client in a round.
type trial struct {
	subject
	round  *round
	front  front
	caller caller

	recovered  map[operation]*moment
	watching   *moment // the watch has delivered an event
	writeEnded *moment
}

func newTrial(r *round, s subject) *trial {
	t := &trial{subject: s, round: r, recovered: map[operation]*moment{}, watching: newMoment(), writeEnded: newMoment()}
	for _, op := range columns {
		t.recovered[op] = newMoment()
	}
	return t
}

// connect also writes the keys that the client reads later.
func (t *trial) connect(ctx context.Context) (err error) {
	if err := t.front.listen(t.round.leader, t.round.survivors); err != nil {
		return err
	}
	if t.caller, err = t.dial(ctx, &t.front); err != nil {
		return err
	}
	for _, op := range []operation{read, quorumRead} {
		if err := t.write(ctx, t.key(op)); err != nil {
			return err
		}
	}
	return nil
}

// key returns the name of what an operation works on. No such name is part of another.
func (t *trial) key(op operation) string {
	words := strings.FieldsFunc(t.name+" "+string(op), func(r rune) bool { return r == ' ' || r == ',' })
	return t.round.name + "-" + strings.Join(words, "-") + "-key"
}

func (t *trial) write(ctx context.Context, key string) error {
	err := t.caller.write(ctx, key)
	t.round.ledger.add(entry{api: t.api, key: key, acknowledged: err == nil})
	return err
}

// start runs an operation in the background. Its failure fails the round.
func (t *trial) start(ctx context.Context, op operation, run func() error) {
	t.round.running.Go(func() {
		if err := run(); err != nil && ctx.Err() == nil {
			t.round.fail(fmt.Errorf("the %s of %s has failed: %w", op, t.name, err))
		}
	})
}

// startLongOperations starts the watch, the lock and the registration, and returns when both renewals are withheld.
func (t *trial) startLongOperations(ctx context.Context) error {
	t.start(ctx, watch, func() error { return t.caller.watch(ctx, t.round.watchedKey(), t.noteEvent) })

	registered := t.key(registration)
	renewsLock := func(r request) bool { return r.isWrite && r.names(t.key(lock)) }
	if t.api == v3 {
		var err error
		if registered, err = t.round.plain[v3].(v3Store).grant(ctx); err != nil {
			return err
		}
		renewsLock = func(r request) bool { return r.isKeepAlive && !r.names(registered) } // the lock's lease is unknown
	}
	renewsRegistration := func(r request) bool { return r.isWrite && r.names(registered) }

	// Clients do not report their renewals, so the relays note when one succeeds.
	from := time.Now().Add(acquisitionTime)
	lockTrap := t.front.addTrap(from, renewsLock, t.recovered[lock])
	registrationTrap := t.front.addTrap(from, renewsRegistration, t.recovered[registration])
	t.start(ctx, lock, func() error { return t.caller.lock(ctx, t.key(lock)) })
	t.start(ctx, registration, func() error { return t.caller.register(ctx, registered) })
	return awaitTraps(ctx, lockTrap, registrationTrap)
}

func (t *trial) noteEvent(text string) {
	switch {
	case strings.HasSuffix(text, beforeKill):
		t.watching.mark()
	case strings.HasSuffix(text, afterKill):
		t.recovered[watch].mark()
	}
}

// startRequests starts two reads and a write, and returns when their responses are withheld.
func (t *trial) startRequests(ctx context.Context) error {
	if _, err := t.watching.await(ctx); err != nil {
		return fmt.Errorf("the watch has delivered nothing before the kill: %w", err)
	}
	var traps []*trap
	for _, op := range []operation{read, quorumRead, write} {
		traps = append(traps, t.front.addTrap(time.Now(), func(r request) bool { return r.names(t.key(op)) }, newMoment()))
	}
	for _, op := range []operation{read, quorumRead} {
		t.start(ctx, op, func() error { return t.caller.read(ctx, t.key(op), op == quorumRead, t.recovered[op].mark) })
	}
	t.round.running.Go(func() {
		_ = t.write(ctx, t.key(write)) // the leader applies it, so the ledger shows whether the client repeats it
		t.writeEnded.mark()
	})
	return awaitTraps(ctx, traps...)
}

// finishWrites waits until the client has given up the interrupted write, and makes another.
func (t *trial) finishWrites(ctx context.Context) error {
	if _, err := t.writeEnded.await(ctx); err != nil {
		return fmt.Errorf("the interrupted write has not ended: %w", err)
	}
	return t.write(ctx, t.key("later write"))
}

func (t *trial) close() error {
	defer t.front.close()
	if t.caller == nil {
		return nil
	}
	return t.caller.close()
}
