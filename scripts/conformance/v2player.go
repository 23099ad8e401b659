package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// v2player has the verbs of v2. After a difference it wipes both servers, so that later steps do not report it again.
type v2player struct{ *player }

func attachV2(_ context.Context, base *player) error {
	pl := v2player{base}
	pl.verbs = map[string]func(step) error{
		"": pl.request, "watch": pl.watch, "events": pl.events, "expire": pl.expire, "fill": pl.fill,
		"wipe": func(step) error { return pl.wipe() },
	}
	err := pl.pair.reset()
	if err == nil && pl.pair.groups == 1 && pl.pair.idx.offset != 0 {
		// This is fatal, because all later index comparisons depend on it.
		err = fmt.Errorf("fresh members should start at the same index; the difference is %d", pl.pair.idx.offset)
	}
	return err
}

func (pl v2player) request(s step) error {
	x := pl.pair.expand(s)
	if strings.HasPrefix(s.req.path(), membersPrefix) && isWrite(s.req.method) {
		x.responses = pl.pair.changeMembers(x.reqs)
	} else {
		x.responses = pl.pair.both(x.reqs)
	}
	pl.report.request()
	return pl.check(x, pl.pair.compare(x, true))
}

// check reports the differences that no deviation explains. If the trees are still equal, it
// records the event in the responses.
func (pl v2player) check(x *exchange, c *comparer) error {
	pl.show(x.reqs[left], x.responses[left])
	if err := pl.checkDocumented(x); err != nil {
		return err
	}
	c, skip := pl.amend(x, c)
	if skip {
		return nil
	}
	if diffs := pl.dropExplained(x, c); len(diffs) > 0 {
		if err := pl.addFinding(finding{differences: diffs, exchange: x}); err != nil {
			return err
		}
		if !harmless(diffs) {
			return pl.wipe()
		}
	}
	if err := x.responses[left].err; errors.Is(err, errNotSent) {
		return fmt.Errorf("%w: %s: %w", errLost, x.step, err)
	} else if err != nil {
		return nil // both sides closed the connection without a response
	}
	return pl.learn(x)
}

// harmless reports whether both servers still have the same tree and indexes in spite of the
// differences.
func harmless(diffs []difference) bool {
	return !slices.ContainsFunc(diffs, func(d difference) bool {
		return !strings.HasPrefix(d.class, "header:") || d.class == "header:X-Etcd-Index"
	})
}

// amend applies amendments while there are unexplained differences. skip means that the exchange is
// not to be compared.
func (pl v2player) amend(x *exchange, c *comparer) (_ *comparer, skip bool) {
	for rest, _ := pl.unexplained(x, c); len(rest) > 0; rest, _ = pl.unexplained(x, c) {
		a, ok := pl.amendment(x)
		if !ok {
			break
		}
		if a.skip {
			pl.pair.repair(a.repair)
			return c, true
		}
		x.reqs[a.side] = a.req
		x.responses[a.side] = pl.pair.sides[a.side].do(a.req)
		c = pl.pair.compare(x, true)
	}
	return c, false
}

// amendment returns the first amendment that applies. Each one removes its own cause, so the loop
// in amend terminates.
func (pl v2player) amendment(x *exchange) (a amendment, ok bool) {
	if x.responses[left].err == nil && x.responses[right].err == nil {
		pl.deviates(func(d deviation) bool {
			if d.amend != nil {
				a, ok = d.amend(x)
			}
			return ok
		})
	}
	return a, ok
}

// dropExplained returns the differences that no deviation explains, and counts the
// deviations that explain the others.
func (pl v2player) dropExplained(x *exchange, c *comparer) []difference {
	rest, used := pl.unexplained(x, c)
	maps.Copy(used, c.used)
	for name := range used {
		pl.report.used(name)
	}
	return rest
}

func (pl v2player) unexplained(x *exchange, c *comparer) (rest []difference, used map[string]bool) {
	used = make(map[string]bool)
	for _, diff := range c.diffs {
		i := slices.IndexFunc(pl.deviations, func(d deviation) bool { return d.explains != nil && d.explains(x, diff) })
		if i < 0 {
			rest = append(rest, diff)
			continue
		}
		used[pl.deviations[i].name] = true
	}
	return rest, used
}

// learn records the event in the response to a write or to a wait for an expiry.
func (pl v2player) learn(x *exchange) error {
	r := x.reqs[left]
	if strings.HasPrefix(r.path(), membersPrefix) {
		for i, s := range pl.pair.sides {
			s.bindings.learnMember(r.method, x.responses[i])
		}
		return nil
	}
	if x.responses[left].status >= 300 || !strings.HasPrefix(r.path(), keysPrefix) ||
		!isWrite(r.method) && r.parameter("wait") == "" {
		return nil
	}
	responses := x.responses
	if isTrue(r.parameter("noValueOnSuccess")) && isWrite(r.method) && r.method != http.MethodDelete {
		recalled, err := pl.fetchEvent(x)
		if recalled == nil || err != nil {
			return err
		}
		responses = recalled.responses
	}
	for i, s := range pl.pair.sides {
		t, err := responses[i].tree()
		if err != nil || t.text("action") == "get" {
			return nil
		}
		s.bindings.learn(r.method, t)
		if i == left {
			silent := isTrue(r.parameter("refresh")) && t.text("action") != "create"
			pl.pair.journal.add(t, silent)
		}
	}
	return nil
}

// fetchEvent fetches and compares the event of a write with noValueOnSuccess. It returns nil for a TTL
// refresh, which watches do not see.
func (pl v2player) fetchEvent(x *exchange) (*exchange, error) {
	if isTrue(x.reqs[left].parameter("refresh")) {
		return nil, nil
	}
	y := &exchange{step: x.step}
	for i := range pl.pair.sides {
		index := x.responses[i].header.Get("X-Etcd-Index")
		y.reqs[i] = request{method: http.MethodGet, target: x.reqs[i].path() + "?wait=true&recursive=true&waitIndex=" + index}
	}
	y.responses = pl.pair.both(y.reqs)
	if diffs := pl.dropExplained(y, pl.pair.compare(y, true)); len(diffs) > 0 {
		return nil, errors.Join(pl.addFinding(finding{differences: diffs, exchange: y}), pl.wipe())
	}
	return y, nil
}

// expire waits until a key has expired on both servers and compares the events. X-Etcd-Index
// depends on timing here and is not compared.
func (pl v2player) expire(s step) error {
	key, _ := keyOf(s.req)
	s.req.target += "?wait=true&waitIndex=${next " + key + "}"
	x := pl.pair.expand(s)
	x.responses = pl.pair.both(x.reqs)
	for i := range x.responses {
		x.responses[i].header.Del("X-Etcd-Index")
	}
	pl.report.request()
	return pl.check(x, pl.pair.compare(x, true))
}

func (pl v2player) watch(s step) error {
	x := pl.pair.expand(s)
	w := pl.pair.openWatch(x)
	pl.report.watch()
	if w == nil {
		if a, ok := pl.amendment(x); ok && !a.skip {
			x.reqs[a.side] = a.req
			w = pl.pair.openWatch(x)
		}
	}
	if w != nil {
		pl.watchers[s.names[0]] = w
	}
	return pl.check(x, pl.pair.compare(x, w == nil))
}

func (pl v2player) events(s step) error {
	watchers := pl.open(s.names)
	pl.pair.settle(watchers)
	deadline := time.Now().Add(deliverTimeout)
	failed := false
	for _, w := range watchers {
		diffs := pl.lastingDifferences(w, deadline)
		events, ended, _ := w.feeds[left].seen()
		pl.show(fmt.Sprintf("events %s ended %t", w.step, ended), indent(strings.Join(events, "")))
		if len(diffs) == 0 {
			continue
		}
		failed = true
		if err := pl.addFinding(finding{differences: diffs, watcher: w}); err != nil {
			return err
		}
	}
	if failed {
		return pl.wipe()
	}
	return nil
}

// lastingDifferences returns the unexplained differences that w still has at the deadline. A short silence does not prove
// that an event is missing, because a server or the reader of its stream may be waiting for a CPU.
func (pl v2player) lastingDifferences(w *watcher, deadline time.Time) []difference {
	for ; ; time.Sleep(quietInDoubt) {
		x, c := &exchange{reqs: w.reqs}, pl.pair.compareWatch(w)
		rest, _ := pl.unexplained(x, c)
		if len(rest) > 0 && pl.watchExplained(w) {
			return nil
		}
		if len(rest) == 0 || time.Now().After(deadline) {
			return pl.dropExplained(x, c)
		}
	}
}

// watchExplained reports whether witan sent the events that the journal predicts, and a known defect
// explains etcd's events.
func (pl v2player) watchExplained(w *watcher) bool {
	l, _, _ := w.feeds[left].seen()
	r, ended, _ := w.feeds[right].seen()
	var expected []string
	for _, event := range pl.pair.journal.seenBy(w.spec) {
		expected = append(expected, event.String()+"\n")
	}
	eo := outlines(expected)
	if !slices.Equal(eo, outlines(r)) || ended != (!w.spec.stream && len(r) > 0) {
		return false
	}
	c := pl.pair.comparerFor(w.reqs)
	if pl.pair.compareEvents(c, expected, r); len(c.diffs) > 0 {
		return false
	}
	return pl.deviates(func(d deviation) bool { return d.watch != nil && d.watch(w.spec, outlines(l), eo) })
}

// fill makes many writes to one key, comparing only the last one's response.
func (pl v2player) fill(s step) error {
	for range s.count - 1 {
		x := pl.pair.expand(s)
		x.responses = pl.pair.both(x.reqs)
		for i, a := range x.responses {
			if a.err != nil || a.status >= 300 {
				return fmt.Errorf("%w: fill: %s: %s", errLost, pl.pair.sides[i].name, outcome(a))
			}
		}
		pl.report.request()
		if err := pl.learn(x); err != nil {
			return err
		}
	}
	return pl.request(step{req: s.req})
}

// wipe closes all watches and empties both servers.
func (pl v2player) wipe() error {
	pl.closeWatches(slices.Collect(maps.Keys(pl.watchers)))
	pl.played = nil
	return pl.pair.wipe()
}
