package main

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/testutil/freeport"
)

// v3player has the verbs of v3. A v3 key space cannot be wiped, so a script ends at a difference that may have left the
// servers with different keys.
type v3player struct {
	*player
	sides [2]*v3side
	at    revisions
}

func attachV3(ctx context.Context, pl *player) error {
	p := &v3player{player: pl, at: revisions{present: 1}}
	pl.verbs = map[string]func(step) error{
		"":       func(s step) error { return p.call(ctx, s) },
		"watch":  func(s step) error { return p.watch(ctx, s) },
		"events": func(s step) error { return p.events(ctx, s) },
	}
	var spares []string
	for range 2 {
		address, release, err := freeport.Reserve("127.0.0.1")
		if err != nil {
			return err
		}
		spares, pl.cleanups = append(spares, "http://"+address), append(pl.cleanups, release)
	}
	for i, side := range pl.pair.sides {
		t, err := dial(pl.script.encoding, side.addr, side.name == "etcd")
		if err != nil {
			return err
		}
		pl.cleanups = append(pl.cleanups, t.close)
		p.sides[i] = &v3side{transport: t, members: side.members, spares: spares, tokens: make(map[string]string)}
	}
	return nil
}

func (p *v3player) expand(s step) *exchange {
	x := &exchange{step: s}
	for i, side := range p.sides {
		x.reqs[i] = side.expand(s.req, p.at)
		if !s.req.has("Content-Type") {
			x.reqs[i].header = append(x.reqs[i].header, "Content-Type: application/json")
		}
		// Otherwise etcd's HTTP server drops what it has not read of a stream's requests at the first response.
		if p.pair.sides[i].name == "etcd" && (s.req.path() == pathWatch || s.req.path() == pathKeepAlive) {
			x.reqs[i].header = append(x.reqs[i].header, "Connection: close")
		}
	}
	return x
}

// call sends a request to both sides, unless the encoding cannot express it.
func (p *v3player) call(ctx context.Context, s step) error {
	x := p.expand(s)
	messages, err := decodeRequest(x.reqs[right])
	if p.script.encoding == overGRPC && err != nil || p.script.encoding == overJSON && s.req.path() == pathRangeStream {
		return nil
	}
	p.report.request()
	p.deviate(x, func(d deviation) func(*exchange) bool { return d.before })
	var wg sync.WaitGroup
	for i, side := range p.sides {
		wg.Go(func() { x.responses[i] = side.ask(ctx, x.reqs[i]) })
	}
	wg.Wait()
	p.show(x.reqs[left], x.responses[left])
	if err := x.responses[left].err; err != nil {
		return fmt.Errorf("%w: %s: %w", errLost, s, err)
	}
	if p.script.encoding == overJSON {
		if err := p.checkDocumented(x); err != nil {
			return err
		}
	}
	if err := p.catchUp(ctx, x); err != nil {
		return fmt.Errorf("%w: %s: %w", errLost, s, err)
	}
	if m := headerRevision.FindSubmatch(x.responses[left].body); m != nil {
		p.at.present, _ = strconv.ParseInt(string(m[1]), 10, 64)
		if len(messages) == 1 {
			if compaction, ok := messages[0].(*pb.CompactionRequest); ok {
				p.at.oldest = compaction.Revision
			}
		}
	}
	return p.compareResponses(x)
}

var headerRevision = regexp.MustCompile(`^\{"header":\{(?:"\w+":"[^"]*",)*"revision":"(\d+)"`)

// ask sends a request. Both servers reject a change of their members for a few seconds after the last change or their
// start, so that rejection is waited out.
func (s *v3side) ask(ctx context.Context, r request) response {
	for end := time.Now().Add(callTimeout); ; time.Sleep(100 * time.Millisecond) {
		a := s.call(ctx, r)
		if !strings.Contains(string(a.body), "etcdserver: unhealthy cluster") || time.Now().After(end) {
			s.learn(r, a)
			return a
		}
	}
}

// deviate lets each deviation change an exchange with one of its hooks, and counts those that do.
func (p *v3player) deviate(x *exchange, hook func(deviation) func(*exchange) bool) {
	for _, d := range p.deviations {
		if change := hook(d); change != nil && change(x) {
			p.report.used(d.name)
		}
	}
}

// catchUp lets etcd make a write that only witan has made, and gives etcd's response the revision of that write.
func (p *v3player) catchUp(ctx context.Context, x *exchange) error {
	for _, d := range p.deviations {
		if d.catchUp == nil {
			continue
		}
		if r, ok := d.catchUp(x, p.at.present); ok {
			p.report.used(d.name)
			written := p.sides[left].ask(ctx, r)
			if header := headerRevision.Find(written.body); header != nil {
				x.responses[left].body = headerRevision.ReplaceAllLiteral(x.responses[left].body, header)
			}
			return written.err
		}
	}
	return nil
}

func (p *v3player) compareResponses(x *exchange) error {
	for i, side := range p.sides {
		x.responses[i].body = []byte(side.anonymize(x.reqs[i], string(x.responses[i].body)))
	}
	alignTTLs(x)
	p.deviate(x, func(d deviation) func(*exchange) bool { return d.after })
	l, r, path := x.responses[left], x.responses[right], x.reqs[left].path()
	var d difference
	switch {
	case r.err != nil:
		d = difference{classNoAnswer, r.err.Error()}
	case l.status != r.status:
		d = difference{fmt.Sprintf("status:%s:%d/%d", path, l.status, r.status), fmt.Sprintf("%s against %s", clip(string(l.body)), clip(string(r.body)))}
	case string(l.body) != string(r.body):
		d = difference{"body:" + path, firstDifference(string(l.body), string(r.body))}
	case l.header != nil && l.header.Get("Content-Type") != r.header.Get("Content-Type"):
		d = difference{"header:Content-Type", l.header.Get("Content-Type") + " against " + r.header.Get("Content-Type")}
	default:
		return nil
	}
	if err := p.addFinding(finding{differences: []difference{d}, exchange: x}); err != nil {
		return err
	}
	if at := func(a response) string { return string(headerRevision.Find(a.body)) }; at(l) != at(r) && mayWrite(path) {
		return errAbandoned // the servers may have different keys now
	}
	return nil
}

func mayWrite(path string) bool {
	return slices.Contains([]string{"put", "deleterange", "txn", "compaction", "grant", "revoke"}, path[strings.LastIndexByte(path, '/')+1:])
}

var remainingTTL = regexp.MustCompile(`"TTL":"(\d+)"`)

// alignTTLs makes the remaining times of a lease equal if they are within 2 s.
func alignTTLs(x *exchange) {
	l, r := remainingTTL.FindSubmatch(x.responses[left].body), remainingTTL.FindSubmatch(x.responses[right].body)
	if !strings.HasSuffix(x.reqs[left].path(), "/timetolive") || l == nil || r == nil {
		return
	}
	a, _ := strconv.ParseInt(string(l[1]), 10, 64)
	b, _ := strconv.ParseInt(string(r[1]), 10, 64)
	if max(a-b, b-a) <= 2 {
		x.responses[right].body = remainingTTL.ReplaceAllLiteral(x.responses[right].body, l[0])
	}
}

// firstDifference shows two texts around the first byte in which they differ.
func firstDifference(a, b string) string {
	at := 0
	for at < min(len(a), len(b)) && a[at] == b[at] {
		at++
	}
	from := max(at-120, 0)
	return fmt.Sprintf("at byte %d:\n     %s\n     %s", at, clip(a[from:]), clip(b[from:]))
}
