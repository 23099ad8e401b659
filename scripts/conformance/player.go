package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/witan-kv/witan/openapi/openapitest"
)

// player runs the steps of one script on a pair of servers, and reports the differences. What a step does is up
// to the verbs of the API.
type player struct {
	script     script
	pair       *pair
	verbs      map[string]func(step) error
	deviations []deviation
	report     *report
	trace      io.Writer // gets each request with etcd's response
	cleanups   []func()

	watchers map[string]*watcher
	played   []step // since the servers were last empty
	position int    // of the current step, from 1
	findings int
	pause    *pause // the first, or nil
	stalled  bool   // a pause has reached responseTimeout
}

// maxFindings is the number of findings after which a script is abandoned, because more would add no information.
const maxFindings = 100

var (
	errLost      = errors.New("a server does not answer any more")
	errAbandoned = errors.New("the script ends at its differences")
)

// newPlayer starts a fresh pair of servers for s. The caller must call stop.
func (a api) newPlayer(ctx context.Context, s script, rep *report, trace io.Writer) (*player, error) {
	p, err := startPair(ctx, [2]product{a.etcd, a.witan}, s)
	if err != nil {
		return nil, err
	}
	pl := &player{script: s, pair: p, deviations: a.deviations, report: rep, trace: trace, watchers: make(map[string]*watcher)}
	if err := a.attach(ctx, pl); err != nil {
		return nil, errors.Join(err, pl.stop())
	}
	pl.verbs["close"] = func(s step) error {
		pl.closeWatches(s.names)
		return nil
	}
	return pl, nil
}

func (pl *player) stop() error {
	for _, w := range pl.watchers {
		w.close()
	}
	for _, cleanup := range pl.cleanups {
		cleanup()
	}
	return pl.pair.stop()
}

// play runs the steps. After an error the script cannot continue.
func (pl *player) play(ctx context.Context, steps ...step) error {
	for _, s := range steps {
		pl.position++
		pl.played = append(pl.played, s)
		do, ok := pl.verbs[s.verb]
		if !ok {
			return fmt.Errorf("step %d: %w: %s", pl.position, errSyntax, s)
		}
		began := time.Now()
		err := errors.Join(do(s), ctx.Err())
		if took := time.Since(began); took > maxPause && !s.waits() {
			pl.pause = cmp.Or(pl.pause, &pause{position: pl.position, took: took})
			pl.stalled = pl.stalled || took >= responseTimeout
		}
		if errors.Is(err, errAbandoned) {
			break
		}
		if err != nil {
			return fmt.Errorf("step %d: %w", pl.position, err)
		}
	}
	return ctx.Err()
}

// open returns those of the named watchers that are open.
func (pl *player) open(names []string) (watchers []*watcher) {
	for _, name := range names {
		if w, ok := pl.watchers[name]; ok {
			watchers = append(watchers, w)
		}
	}
	return watchers
}

func (pl *player) closeWatches(names []string) {
	for _, w := range pl.open(names) {
		w.close()
		delete(pl.watchers, w.step.names[0])
	}
}

// show traces what etcd was asked, and what it sent.
func (pl *player) show(asked, sent any) {
	fmt.Fprintf(pl.trace, "%s %s\n%s", label(pl.script.name, pl.position), asked, sent)
}

// deviates reports whether any deviation applies, and counts the first that does.
func (pl *player) deviates(applies func(deviation) bool) bool {
	i := slices.IndexFunc(pl.deviations, applies)
	if i >= 0 {
		pl.report.used(pl.deviations[i].name)
	}
	return i >= 0
}

// checkDocumented reports a finding if witan's side of an exchange is not as the
// OpenAPI document says. No deviation excuses that.
func (pl *player) checkDocumented(x *exchange) error {
	r, a := x.reqs[right], x.responses[right]
	if a.err != nil || pl.pair.sides[right].name != "witan" {
		return nil
	}
	err := openapitest.Check(
		openapitest.Request{Method: r.method, Target: r.target, Header: r.header, Body: r.body},
		openapitest.Response{Status: a.status, Header: a.header, Body: a.body})
	if err != nil {
		return pl.addFinding(finding{differences: []difference{{class: "openapi", detail: err.Error()}}, exchange: x})
	}
	return nil
}

// addFinding reports a finding. It returns errAbandoned at maxFindings.
func (pl *player) addFinding(f finding) error {
	f.source, f.position, f.played = pl.script, pl.position, slices.Clone(pl.played)
	pl.report.add(f)
	if pl.findings++; pl.findings >= maxFindings {
		return errAbandoned
	}
	return nil
}
