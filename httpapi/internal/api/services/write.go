package services

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// plan is a write of an instance, and the response to its success.
type plan struct {
	ops    []store.Command // none if there is nothing to do
	status int

	value   string // of the instance afterwards, or before its removal
	ttl     int64
	down    *service.Outage
	drained string // the host, if its drain holds the weight back
	weight  int    // that a PATCH or a registration asks for, whether or not it is held back
}

// write serves a PUT, PATCH or DELETE. It reads the keys, and writes on the condition that they are still
// the same. It tries again until no other write comes between.
func (c *instanceCall) write(ctx context.Context) (plan, error) {
	var unlock func()
	defer func() {
		if unlock != nil {
			unlock()
		}
	}()
	for try := 0; ; try++ {
		// The member's copy may lag. That is good enough for a renewal, whose condition checks it, and for
		// nothing that responds without a write or depends on the TTL.
		quorum := try > 0 || !c.registers()
		old, err := c.read(ctx, quorum)
		if err != nil {
			return plan{}, err
		}
		if old == nil && !quorum {
			continue
		}
		p, err := c.plan(ctx, old, try < exactTries)
		if err != nil && !quorum {
			continue
		}
		if err != nil || len(p.ops) == 0 {
			return p, err
		}
		if host := changedDrain(p.ops); host != "" && unlock == nil {
			if unlock, err = c.server.drains.lock(ctx, host); err != nil {
				return plan{}, err
			}
			continue // the record may have changed during the wait
		}
		if c.change.SetsWeight() {
			p.ops = append(p.ops, setOverride(c.key, p.weight))
		}
		if err := c.do(ctx, p); !isConflict(err) {
			return p, err
		}
	}
}

// plan returns the write for a key that has the node old or none.
func (c *instanceCall) plan(ctx context.Context, old *store.Node, exact bool) (plan, error) {
	if old == nil {
		return c.planMissing(ctx)
	}
	_, skipped := c.instanceOf(old)
	switch {
	case old.Dir:
		return plan{}, invalid(fmt.Errorf("the key %s is in the way: %w", c.key, skipped))
	case c.onlyDown:
		return plan{}, &reply.V2Error{Status: http.StatusConflict, Code: apierror.V2CompareFailed, Index: c.index,
			Message: "Cannot remove the instance", Cause: "nothing was removed, because it is registered, and not down"}
	case c.method == http.MethodDelete:
		return c.planRemoval(ctx, old)
	case skipped != nil && c.registers():
		return c.planArrival(ctx, old, nil)
	case skipped != nil:
		return plan{}, c.notFound(skipped)
	}
	p, err := c.planValue(ctx, old.Value)
	if err != nil {
		return p, err
	}
	cmd := rewrite(old, p.value)
	switch {
	case c.outage != nil:
		return c.planOutage(ctx, p, old)
	case c.registers():
		cmd.TTL = c.ttlAfter(!old.HasTTL)
		cmd.HasTTL = cmd.TTL > 0
		if p.value == old.Value {
			cmd.Value, cmd.Refresh = "", true
		}
		// Without ttl, the result depends on whether the key has one, and its value does not tell.
		exact = exact && !c.ttlGiven
	case p.value == old.Value:
		p.ttl = cmd.TTL
		p.ops = ifAnyWrites(p.ops)
		return p, nil
	}
	if !exact {
		cmd = despiteRenewals(cmd, old)
	}
	p.ops, p.ttl = append(p.ops, cmd), cmd.TTL
	return p, nil
}

func ifAnyWrites(ops []store.Command) []store.Command {
	if slices.ContainsFunc(ops, func(op store.Command) bool { return op.Op != store.OpCheck }) {
		return ops
	}
	return nil
}

// planMissing returns the write for an instance that is down or unknown.
func (c *instanceCall) planMissing(ctx context.Context) (plan, error) {
	if err := c.checkNotInV3(ctx); err != nil {
		return plan{}, err
	}
	down, err := c.server.lastKnown(ctx, c.key, c.index)
	switch {
	case err != nil:
		return plan{}, err
	case c.registers():
		return c.planArrival(ctx, nil, down)
	case down == nil && c.outage != nil:
		return c.planOutage(ctx, plan{value: c.first}, nil)
	case down == nil:
		return plan{}, c.notFound(nil)
	case c.method == http.MethodDelete:
		return c.planRemoval(ctx, nil)
	}
	p, err := c.planValue(ctx, down.Value)
	record := down.DownRecord
	record.Value = p.value
	record.WeightSet = record.WeightSet || c.change.SetsWeight()
	cmd := rewrite(down.node, jsonText(record))
	if c.outage != nil { // it is still down, so the record lasts for another day
		record.Reason, record.Output = c.outage.Reason, c.outage.Output
		cmd = setDown(c.key, record, down.node)
	}
	p.ops, p.down = append(p.ops, unchanged(c.key, nil), cmd), &record.Outage
	return p, err
}

// planValue applies the request's change to the value of an instance. Its ops concern only drains.
func (c *instanceCall) planValue(ctx context.Context, stored string) (plan, error) {
	value, err := c.change.Apply(c.id, stored)
	if err != nil {
		return plan{}, invalid(err)
	}
	p := plan{status: http.StatusOK, value: value}
	if value == stored && !c.change.SetsWeight() {
		return p, nil
	}
	before, _ := service.Parse(c.id, stored) // Apply has accepted both
	after, _ := service.Parse(c.id, value)
	if before.Host == after.Host && !c.change.SetsWeight() {
		return p, nil
	}
	m, err := c.server.readMove(ctx, before.Host, after.Host)
	if err != nil {
		return p, err
	}
	if held, ok := m.from.release(c.key); ok && after.Weight == 0 && !c.change.SetsWeight() {
		after.Weight = held
	}
	return c.weigh(p, m, after.Weight)
}

// weigh gives p's value a weight, unless the drain of its host holds that back.
func (c *instanceCall) weigh(p plan, m move, weight int) (_ plan, err error) {
	p.weight = weight
	allowed := m.to.hold(c.key, weight)
	if allowed != weight {
		p.drained = m.to.Host
	}
	p.ops = append(p.ops, m.ops()...)
	if p.value, err = service.WithWeight(c.id, p.value, allowed); err != nil {
		return p, invalid(err)
	}
	return p, nil
}

// planArrival returns the write that lists an instance. old is a value that is no instance, and down its record.
// Either may be nil.
func (c *instanceCall) planArrival(ctx context.Context, old *store.Node, down *downRecord) (plan, error) {
	in, _ := service.Parse(c.id, c.first) // the request is valid
	last := in
	if down != nil {
		last = down.instance
	}
	m, err := c.server.readMove(ctx, last.Host, in.Host)
	if err != nil {
		return plan{}, err
	}
	set, err := c.server.readOverride(ctx, c.key)
	if err != nil {
		return plan{}, err
	}
	held, isHeld := m.from.release(c.key)
	if isHeld {
		// A 0 is the drain's own, also in the request: a client of 0.12.0 repeats the weight that it has last seen.
		in.Weight, last.Weight = cmp.Or(in.Weight, held), cmp.Or(last.Weight, held)
	}
	p := plan{status: http.StatusCreated, value: c.first}
	permanent := old != nil && !old.HasTTL
	if down != nil {
		if last.Weight == 0 || down.WeightSet {
			in.Weight = last.Weight
		}
		p.ops, permanent = []store.Command{remove(down.node)}, down.Permanent
	}
	isOutdated := (isHeld && !set.is(held)) || (down != nil && !set.is(last.Weight))
	if m.to.node != nil && set.node != nil && !isOutdated {
		in.Weight = set.weight
	}
	if !set.is(in.Weight) {
		p.ops = append(p.ops, set.removal()...)
	}
	p, err = c.weigh(p, m, in.Weight)
	cmd := replace(c.key, p.value, old)
	cmd.TTL = c.ttlAfter(permanent)
	cmd.HasTTL = cmd.TTL > 0
	p.ops, p.ttl = append(p.ops, cmd), cmd.TTL
	return p, err
}

// planOutage adds to p the swap of an instance for its record. old is nil if the instance was never listed.
func (c *instanceCall) planOutage(ctx context.Context, p plan, old *store.Node) (plan, error) {
	outdated, err := c.server.node(ctx, downKey(c.key))
	record := service.DownRecord{Value: p.value, Outage: *c.outage, Permanent: old != nil && !old.HasTTL}
	record.Since = shownTime(c.server.config.Now())
	unlist := unchanged(c.key, nil)
	if old != nil {
		unlist = despiteRenewals(remove(old), old)
	}
	p.ops = append(p.ops, unlist, setDown(c.key, record, outdated))
	p.status, p.down = http.StatusOK, &record.Outage
	return p, err
}

// planRemoval returns a clean deregistration, after which nothing remembers the instance. Only on a drained host, a
// weight that an operator has set stays. old is nil if the instance is down.
func (c *instanceCall) planRemoval(ctx context.Context, old *store.Node) (plan, error) {
	down, err := c.server.readDown(ctx, c.key)
	if err != nil {
		return plan{}, err
	}
	p := plan{status: http.StatusOK}
	switch {
	case old != nil:
		p.ops, p.value, p.ttl = []store.Command{despiteRenewals(remove(old), old)}, old.Value, ttlOf(old)
	case down != nil:
		p.ops, p.value, p.down = []store.Command{unchanged(c.key, nil)}, down.Value, &down.Outage
	default:
		return p, c.notFound(nil)
	}
	if down != nil {
		p.ops = append(p.ops, remove(down.node))
	}
	in, _ := service.Parse(c.id, p.value) // a value that is no instance has no host
	drain, err := c.server.readDrain(ctx, in.Host)
	if err != nil {
		return p, err
	}
	held, isHeld := drain.release(c.key)
	if isHeld {
		p.ops = append(p.ops, drain.ops()...)
	}
	set, err := c.server.readOverride(ctx, c.key)
	if drain.node == nil || !set.is(cmp.Or(in.Weight, held)) {
		p.ops = append(p.ops, set.removal()...)
	}
	return p, err
}

// checkNotInV3 rejects the write of an instance that only v3 has. A PUT would list it twice, and a 404
// would deny what the list shows.
func (c *instanceCall) checkNotInV3(ctx context.Context) error {
	if in, err := c.inV3(ctx); in == nil || err != nil {
		return err
	}
	return &reply.V2Error{Status: http.StatusConflict, Code: apierror.V2NodeExist, Index: c.index,
		Cause: fmt.Sprintf("the instance is the v3 key %s, and this route changes only keys of v2; use the v3 API", c.key)}
}

func (c *instanceCall) do(ctx context.Context, p plan) error {
	config := &c.server.config
	storesValue := func(op store.Command) bool { return op.Value != "" }
	if len(p.value) > config.MaxValueBytes && c.method != http.MethodDelete && slices.ContainsFunc(p.ops, storesValue) {
		return apierror.Newf(apierror.TooLarge, "the value is %d bytes, more than --max-value-bytes %d allows", len(p.value), config.MaxValueBytes)
	}
	a, err := config.DoFor(ctx, c.key, c.server.command(p.ops...))
	c.index = a.Index
	changesRecord := func(op store.Command) bool { return op.Op != store.OpCheck && op.Key == downKey(c.key) }
	if err == nil && slices.ContainsFunc(p.ops, changesRecord) {
		c.server.trimDown(ctx, c.key.Parent())
	}
	endsOverride := func(op store.Command) bool { return op.Op == store.OpCompareAndDelete && op.Key == overrideKey(c.key) }
	if err == nil && slices.ContainsFunc(p.ops, endsOverride) {
		c.server.removeIfEmpty(ctx, overridesDir)
	}
	return err
}

// shown returns the instance for a response. A key that was skipped, and is deleted now, has only its ID.
func (c *instanceCall) shown(p plan) service.Instance {
	in, err := c.instanceOf(&store.Node{Key: c.key, Value: p.value, HasTTL: p.ttl > 0, TTL: p.ttl})
	if err != nil {
		return service.Instance{ID: c.id, Tags: []string{}, Meta: map[string]string{}}
	}
	return in
}
