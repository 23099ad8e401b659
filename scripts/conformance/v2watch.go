package main

import (
	"context"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// openWatch starts a watch on both servers, and puts their responses into x. It returns nil if either server rejects it.
func (p *pair) openWatch(x *exchange) *watcher {
	ctx, cancel := context.WithCancel(context.Background())
	w := newWatcher(x, cancel)
	for i, side := range p.sides {
		body, a := stream(ctx, side.addr, x.reqs[i], waitTimeout)
		if a.status == 200 {
			go readLines(body, func(line string, err error) { w.feeds[i].add(line, err != nil) })
		} else if a.err == nil {
			timer := time.AfterFunc(waitTimeout, cancel)
			a.body, a.err = io.ReadAll(body)
			timer.Stop()
		}
		x.responses[i] = a
	}
	if x.responses[left].status != 200 || x.responses[right].status != 200 {
		w.close()
		return nil
	}
	w.spec = p.watchSpecOf(x)
	return w
}

// watchSpecOf returns the parameters of a watch, with the left server's indexes.
func (p *pair) watchSpecOf(x *exchange) watchSpec {
	r := x.reqs[left]
	key, _ := keyOf(r)
	accepted, _ := strconv.ParseUint(x.responses[left].header.Get("X-Etcd-Index"), 10, 64)
	from, _ := strconv.ParseUint(r.parameter("waitIndex"), 10, 64)
	w := watchSpec{
		key: key, from: from, past: from != 0 && from <= accepted,
		recursive: isTrue(r.parameter("recursive")), stream: isTrue(r.parameter("stream")),
	}
	if from == 0 {
		w.from = accepted + 1
	}
	return w
}

// How long the servers may take to deliver events, and after how much silence no more are expected.
const (
	deliverTimeout = 3 * time.Second
	quiet          = 6 * time.Millisecond
	quietInDoubt   = 40 * time.Millisecond
)

// settle waits until the watchers have all their events: the number that the journal predicts, or
// the same number on both sides, followed by a short silence.
func (p *pair) settle(watchers []*watcher) {
	start := time.Now()
	for _, w := range watchers {
		expected := len(p.journal.seenBy(w.spec))
		for time.Since(start) < deliverTimeout && !w.settled(expected, time.Since(start)) {
			time.Sleep(500 * time.Microsecond)
		}
	}
}

// settled reports whether no more events are expected. At least waited has passed since the last
// write got its response.
func (w *watcher) settled(expected int, waited time.Duration) bool {
	l, lended, lchanged := w.feeds[left].seen()
	r, rended, rchanged := w.feeds[right].seen()
	silence := min(waited, time.Since(lchanged), time.Since(rchanged))
	if len(r) == expected && rended == (!w.spec.stream && expected == 1) {
		if len(l) == expected && lended == rended {
			return silence > quiet
		}
		// etcd may just be slow. Stop waiting only if a known defect of its history or streams may
		// apply.
		return silence > quietInDoubt && (w.spec.past || len(l) > expected)
	}
	return len(l) == len(r) && lended == rended && silence > quietInDoubt
}

// compareWatch compares what both servers have sent until now.
func (p *pair) compareWatch(w *watcher) *comparer {
	c := p.comparerFor(w.reqs)
	l, lended, _ := w.feeds[left].seen()
	r, rended, _ := w.feeds[right].seen()
	lo, ro := outlines(l), outlines(r)
	switch {
	case slices.Equal(lo, ro):
		p.compareEvents(c, l, r)
	case slices.Equal(slices.Sorted(slices.Values(lo)), slices.Sorted(slices.Values(ro))):
		c.add("watch:order", "%v against %v", lo, ro)
	case len(lo) > len(ro):
		c.add("watch:missing", "%v against %v", lo, ro)
	case len(lo) < len(ro):
		c.add("watch:extra", "%v against %v", lo, ro)
	default:
		c.add("watch:other", "%v against %v", lo, ro)
	}
	if lended != rended {
		c.add("watch:end", "ended %t against %t", lended, rended)
	}
	return c
}

func (p *pair) compareEvents(c *comparer, l, r []string) {
	for i := range l {
		c.bodies(l[i], r[i])
	}
	for i, d := range c.diffs {
		c.diffs[i].class = strings.Replace(d.class, "body:", "watch:", 1)
	}
}

// outlines reduces each event to its action and key, without indexes. Outlines are compared first,
// so that the indexes of unrelated events never enter the index map.
func outlines(events []string) []string {
	all := make([]string, 0, len(events))
	for _, line := range events {
		t, err := parseTree(strings.TrimSuffix(line, "\n"))
		if err != nil {
			all = append(all, line)
			continue
		}
		node, _ := t.get("node")
		parts := strings.Split(node.text("key"), "/")
		for i, part := range parts {
			if _, ok := inOrderName(part); ok {
				parts[i] = "#"
			}
		}
		all = append(all, t.text("action")+" "+strings.Join(parts, "/"))
	}
	return all
}
