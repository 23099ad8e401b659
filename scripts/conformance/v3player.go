package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/freeport"
)

// scriptsToRunV3 returns each script once for each of its encodings.
func scriptsToRunV3(o options) (work []script, err error) {
	generated := func(seed uint64) []script {
		return []script{generateV3(seed, o.requests), generateV3Auth(seed, o.requests/3)}
	}
	scripts := generated(o.seed)
	if o.seed == 0 {
		if scripts, err = loadScripts(o.scripts, builtinV3); err != nil {
			return nil, err
		}
		for seed := range o.seeds {
			scripts = append(scripts, generated(uint64(seed)+1)...)
		}
	}
	for _, s := range scripts {
		for _, e := range []encoding{overGRPC, overJSON} {
			if s.encoding == "" || s.encoding == e {
				played := s
				played.name, played.encoding = s.name+" over "+string(e), e
				work = append(work, played)
			}
		}
	}
	return work, nil
}

// v3player plays v3 steps. A flat key space cannot be wiped, so a script ends at a difference that may have left the
// servers with different keys.
type v3player struct {
	*player
	encoding encoding
	sides    [2]*v3side
	at       revisions
	streams  map[string]*v3stream
}

var errDiverged = errors.New("the servers may have different keys now")

// runV3 plays a whole script on a fresh pair of servers.
func (pl *player) runV3(ctx context.Context, s script, products [2]product) (err error) {
	if pl.pair, err = startPair(ctx, products, 1); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, pl.pair.stop()) }()
	ctx, endStreams := context.WithCancel(ctx)
	defer endStreams()
	p := &v3player{player: pl, encoding: s.encoding, at: revisions{present: 1}, streams: make(map[string]*v3stream)}
	var spares []string
	for range 2 {
		address, release, err := freeport.Reserve("127.0.0.1")
		if err != nil {
			return err
		}
		defer release()
		spares = append(spares, "http://"+address)
	}
	for i, side := range pl.pair.sides {
		t, err := dial(s.encoding, side.addr, side.name == "etcd")
		if err != nil {
			return err
		}
		defer t.close()
		p.sides[i] = &v3side{transport: t, members: side.identities(), spares: spares, tokens: make(map[string]string)}
	}
	for _, st := range s.steps {
		switch err := errors.Join(p.play(ctx, st), ctx.Err()); {
		case errors.Is(err, errDiverged), errors.Is(err, errTooMany):
			return ctx.Err()
		case err != nil:
			return fmt.Errorf("step %d: %w", pl.position, err)
		}
	}
	return nil
}

func (p *v3player) play(ctx context.Context, s step) error {
	p.position++
	p.played = append(p.played, s)
	switch s.verb {
	case "":
		return p.call(ctx, s)
	case "watch":
		p.open(ctx, s)
		return nil
	case "events":
		return p.compareStreams(ctx, s.names)
	case "close":
		p.closeStreams(s.names)
		return nil
	}
	return fmt.Errorf("%w: %s", errSyntax, s)
}

func (p *v3player) expand(s step) *exchange {
	x := &exchange{step: s}
	for i, side := range p.sides {
		x.reqs[i] = s.req
		x.reqs[i].body = side.expand(s.req.body, p.at)
		x.reqs[i].header = side.expandTokens(s.req.header)
		if !s.req.has("Content-Type") {
			x.reqs[i].header = append(x.reqs[i].header, "Content-Type: application/json")
		}
		// Otherwise etcd's HTTP server drops what it has not read of a stream's requests at the first answer.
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
	if p.encoding == overGRPC && err != nil || p.encoding == overJSON && s.req.path() == pathRangeStream {
		return nil
	}
	p.report.request()
	p.deviate(x, func(d deviation) func(*exchange) bool { return d.before })
	var wg sync.WaitGroup
	for i, side := range p.sides {
		wg.Go(func() { x.answers[i] = side.ask(ctx, x.reqs[i]) })
	}
	wg.Wait()
	if p.trace != nil {
		fmt.Fprintf(p.trace, "%s %s\n%s", label(p.source, p.position), x.reqs[left], x.answers[left])
	}
	if err := x.answers[left].err; err != nil {
		return fmt.Errorf("%w: %s: %w", errLost, s, err)
	}
	if p.encoding == overJSON {
		if err := p.checkDocumented(x); err != nil {
			return err
		}
	}
	if err := p.catchUp(ctx, x); err != nil {
		return fmt.Errorf("%w: %s: %w", errLost, s, err)
	}
	if m := headerRevision.FindSubmatch(x.answers[left].body); m != nil {
		p.at.present, _ = strconv.ParseInt(string(m[1]), 10, 64)
		if len(messages) == 1 {
			if compaction, ok := messages[0].(*pb.CompactionRequest); ok {
				p.at.oldest = compaction.Revision
			}
		}
	}
	return p.compareAnswers(x)
}

var headerRevision = regexp.MustCompile(`^\{"header":\{(?:"\w+":"[^"]*",)*"revision":"(\d+)"`)

// ask sends a request. Both servers refuse to change their members for a few seconds after the last change or their
// start, so that refusal is waited out.
func (s *v3side) ask(ctx context.Context, r request) answer {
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

// catchUp lets etcd make a write that only witan has made, and gives etcd's answer the revision of that write.
func (p *v3player) catchUp(ctx context.Context, x *exchange) error {
	for _, d := range p.deviations {
		if d.catchUp == nil {
			continue
		}
		if r, ok := d.catchUp(x, p.at.present); ok {
			p.report.used(d.name)
			written := p.sides[left].ask(ctx, r)
			if header := headerRevision.Find(written.body); header != nil {
				x.answers[left].body = headerRevision.ReplaceAllLiteral(x.answers[left].body, header)
			}
			return written.err
		}
	}
	return nil
}

func (p *v3player) compareAnswers(x *exchange) error {
	for i, side := range p.sides {
		x.answers[i].body = []byte(side.anonymize(x.reqs[i], string(x.answers[i].body)))
	}
	alignTTLs(x)
	p.deviate(x, func(d deviation) func(*exchange) bool { return d.after })
	l, r, path := x.answers[left], x.answers[right], x.reqs[left].path()
	var d difference
	switch {
	case r.err != nil:
		d = difference{"no-answer", r.err.Error()}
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
	if at := func(a answer) string { return string(headerRevision.Find(a.body)) }; at(l) != at(r) && mayWrite(path) {
		return errDiverged
	}
	return nil
}

func mayWrite(path string) bool {
	return slices.Contains([]string{"put", "deleterange", "txn", "compaction", "grant", "revoke"}, path[strings.LastIndexByte(path, '/')+1:])
}

var remainingTTL = regexp.MustCompile(`"TTL":"(\d+)"`)

// alignTTLs makes the remaining times of a lease equal if they are within 2 s.
func alignTTLs(x *exchange) {
	l, r := remainingTTL.FindSubmatch(x.answers[left].body), remainingTTL.FindSubmatch(x.answers[right].body)
	if !strings.HasSuffix(x.reqs[left].path(), "/timetolive") || l == nil || r == nil {
		return
	}
	a, _ := strconv.ParseInt(string(l[1]), 10, 64)
	b, _ := strconv.ParseInt(string(r[1]), 10, 64)
	if max(a-b, b-a) <= 2 {
		x.answers[right].body = remainingTTL.ReplaceAllLiteral(x.answers[right].body, l[0])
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

// shrinkV3 shortens the steps of the first finding of each class. Each attempt needs new servers, so it gets less far
// than shrinkAll in the same time.
func (sh *shrinker) shrinkV3(ctx context.Context, rep *report, work []script) {
	deadline := time.Now().Add(shrinkTime)
	done := make(map[string]bool)
	for i := range rep.findings {
		f := &rep.findings[i]
		if done[f.class()] {
			continue
		}
		done[f.class()] = true
		s := work[slices.IndexFunc(work, func(s script) bool { return s.name == f.source })]
		shows := func(steps []step) bool {
			pl := &player{deviations: sh.deviations, report: newReport()}
			s.steps = steps
			return time.Now().Before(deadline) && pl.run(ctx, s, sh.products, sh.groups) == nil &&
				slices.ContainsFunc(pl.report.findings, func(g finding) bool { return g.class() == f.class() })
		}
		// Most differences need only the last few steps.
		for n := 1; f.shrunk == nil && n < 4*len(f.played); n *= 4 {
			f.shrunk = shrink(f.played[max(len(f.played)-n, 0):], shows)
		}
	}
}
