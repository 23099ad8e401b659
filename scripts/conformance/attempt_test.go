package main

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyFindingsAfterAPauseAreTriedAgain(t *testing.T) {
	played := func(p *pause, class string, positions ...int) attempt {
		r := newReport()
		for _, position := range positions {
			r.add(finding{position: position, differences: []difference{{class: class}}})
		}
		return attempt{report: r, pause: p}
	}
	at5 := &pause{position: 5, took: time.Second}
	for name, attempts := range map[string][]attempt{
		"a pause without findings":   {played(at5, "")},
		"a finding without a pause":  {played(nil, "body:ttl", 5)},
		"a finding before the pause": {played(at5, "body:ttl", 4, 6)},
		"a response that never came": {played(at5, classNoAnswer, 6)},
		"a finding after a stall":    {{report: played(at5, "body:ttl", 6).report, pause: at5, stalled: true}},
		"a finding that goes away":   {played(at5, "body:ttl", 5), played(at5, "")},
		"a finding that stays":       {played(at5, "status:200/404", 9), played(nil, "status:200/404", 9)},
		"a machine that stays slow":  {played(at5, "body:ttl", 6), played(at5, "body:ttl", 6), played(at5, "body:ttl", 6)},
	} {
		next, discarded := 0, 0
		got, err := conclusive(func() (attempt, error) { next++; return attempts[next-1], nil }, func(attempt) { discarded++ })
		if last := len(attempts) - 1; err != nil || got != attempts[last].report || discarded != last {
			t.Errorf("%s: %d attempts, %d discarded: %v", name, next, discarded, err)
		}
	}
}

func TestFirstSlowStepIsThePause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		post := func(path string, took time.Duration) step {
			return step{req: request{method: "POST", target: path}, count: int(took)}
		}
		pl := &player{verbs: map[string]func(step) error{"": func(s step) error {
			time.Sleep(time.Duration(s.count))
			return nil
		}}}
		err := pl.play(t.Context(), post("/v3/kv/put", maxPause), post("/v2/members", time.Second),
			post("/v3/cluster/member/add", time.Second), post("/v3/kv/put", time.Second), post("/v3/kv/put", time.Minute))
		if want := (pause{position: 4, took: time.Second}); err != nil || pl.pause == nil || *pl.pause != want {
			t.Errorf("got %v, %v; want %v", pl.pause, err, want)
		}
		if !pl.stalled {
			t.Error("a step of a minute is no stall")
		}
	})
}
