package check_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// flaw changes a correct history. Exactly the named checks must object then.
type flaw[T any] struct {
	name, checks string
	change       func(T)
}

func testFlaws[T any](t *testing.T, correct func() T, judge func(T) []check.Violation, flaws []flaw[T]) {
	t.Helper()
	for _, f := range append(flaws, flaw[T]{"correct", "", func(T) {}}) {
		story := correct()
		f.change(story)
		var names []string
		found := judge(story)
		for _, v := range found {
			names = append(names, v.Check)
		}
		if slices.Sort(names); strings.Join(slices.Compact(names), " ") != f.checks {
			t.Errorf("%s: found %v, want %q", f.name, found, f.checks)
		}
	}
}

func TestHoldersAndTokens(t *testing.T) {
	hold := func(token uint64, asked, from, ended int) check.Hold {
		return check.Hold{Lock: "l", Limit: 2, Token: token, TTL: ms(100), Asked: ms(asked), Kept: ms(asked), From: ms(from), Ended: ms(ended)}
	}
	type holds = []check.Hold
	correct := func() holds {
		return holds{hold(1, 0, 5, 90), hold(2, 1, 4, 30), hold(3, 10, 31, 60), {Lock: "l", Seen: true, Token: 3, Asked: ms(95), From: ms(96)}}
	}
	testFlaws(t, correct, func(h holds) []check.Violation { return append(check.Exclusion(h, 0), check.Tokens(h)...) }, []flaw[holds]{
		{"a third holder", "lock", func(h holds) { h[2].From = ms(29) }},
		{"a second holder", "lock", func(h holds) { h[1].Limit = 1 }},
		{"a holder stalls beyond its TTL", "", func(h holds) { h[1].TTL, h[1].Ended = ms(20), ms(500) }},
		{"an answer comes late", "", func(h holds) { h[1].From, h[1].Ended, h[1].TTL = ms(400), ms(401), ms(20) }},
		{"a token falls", "token", func(h holds) { h[2].Token, h[3].Token = 0, 2; h[1].Limit = 3 }},
		{"a token comes twice", "token", func(h holds) { h[1].Token = 1 }},
		{"a leader is seen while it holds", "", func(h holds) { h[0].Ended, h[3].Asked, h[3].From = ms(35), ms(40), ms(41) }},
		{"a leader is seen too early", "lock", func(h holds) { h[3].Asked, h[3].From = ms(70), ms(71) }},
		{"an old leader is seen", "token", func(h holds) { h[3].Token = 2 }},
	})
}

func TestRepeats(t *testing.T) {
	correct := func() *check.Post {
		return &check.Post{TTL: ms(100), Copies: []check.Copy{
			{Call: ms(10), Return: ms(20), Status: 201, ID: "a", Token: 7}, {Call: ms(30), Return: ms(40), Status: 201, ID: "a", Token: 7},
		}}
	}
	testFlaws(t, correct, func(p *check.Post) []check.Violation {
		found, _ := check.Repeats([]*check.Post{p}, 0.05)
		return found
	}, []flaw[*check.Post]{
		{"another id", "once", func(p *check.Post) { p.Copies[1].ID = "b" }},
		{"another id at the same time", "once", func(p *check.Post) { p.Copies[1].ID, p.Copies[1].Call = "b", 0 }},
		{"other claims", "once", func(p *check.Post) { p.Copies[0].Claims, p.Copies[1].Claims = []string{"a"}, []string{"b"} }},
		{"fewer claims", "", func(p *check.Post) { p.Copies[0].Claims, p.Copies[1].Claims = []string{"a", "b"}, []string{"b"} }},
		{"another token", "once", func(p *check.Post) { p.Copies[1].Token++ }},
		{"refused after a success", "once", func(p *check.Post) { p.Copies[1].Status = 409 }},
		{"refused at the same time", "", func(p *check.Post) { p.Copies[1].Status, p.Copies[1].Call = 409, ms(15) }},
		{"refused before a success", "", func(p *check.Post) { p.Copies[0].Status = 409 }},
		{"ended early", "once", func(p *check.Post) { p.Copies[1].Status = 410 }},
		{"expired by a fast clock", "", func(p *check.Post) { p.Copies[1].Status, p.Copies[1].Return = 410, ms(107) }},
		{"ended without a TTL", "once", func(p *check.Post) { p.Copies[1].Status, p.TTL = 410, 0 }},
	})
}

func TestJobs(t *testing.T) {
	a, b := check.Item{ID: "1", Value: "a"}, check.Item{ID: "2", Value: "b"}
	correct := func() *check.Queue {
		return &check.Queue{
			MaxTries: 2, Revivals: map[string]int{}, Left: []check.Item{b},
			Pushes: []check.Sent{{ID: "1", Value: "a", Delay: ms(10)}, {ID: "2", Value: "b"}, {Value: "unknown"}},
			Claims: []check.Claim{
				{Hold: check.Hold{Token: 5, From: ms(10), Ended: ms(20)}, Item: a, Try: 1, PutOff: ms(10)},
				{Hold: check.Hold{Token: 8, Kept: ms(28), From: ms(30)}, Item: a, Try: 2, Finished: history.OK},
			},
		}
	}
	remove := func(id string, at int, outcome history.Outcome, left ...check.Item) func(*check.Queue) {
		return func(q *check.Queue) {
			q.Removals, q.Left = []check.Removal{{ID: id, Call: ms(at), Return: ms(at + 1), Outcome: outcome}}, left
		}
	}
	testFlaws(t, correct, func(q *check.Queue) []check.Violation { return q.Jobs(true) }, []flaw[*check.Queue]{
		{"a push of unknown outcome is there", "", func(q *check.Queue) { q.Left = append(q.Left, check.Item{ID: "3", Value: "unknown"}) }},
		{"added twice", "job-doubled", func(q *check.Queue) { q.Left = append(q.Left, check.Item{ID: "3", Value: "a"}) }},
		{"in two places", "job-doubled", func(q *check.Queue) { q.Left = append(q.Left, b) }},
		{"never added", "job-doubled", func(q *check.Queue) { q.Pushes = q.Pushes[1:] }},
		{"gone unclaimed", "job-lost", func(q *check.Queue) { q.Left = nil }},
		{"gone after a refused finish", "job-lost", func(q *check.Queue) { q.Claims[1].Finished = history.Fail }},
		{"gone after a finish of unknown outcome", "", func(q *check.Queue) { q.Claims[1].Finished = history.Unknown }},
		{"gone by an old claim", "job-lost", func(q *check.Queue) { q.Claims[0].Finished, q.Claims[1].Finished = history.Unknown, "" }},
		{"finished twice", "job-finished", func(q *check.Queue) { q.Claims[0].Finished = history.OK }},
		{"finished and left", "job-finished", func(q *check.Queue) { q.Left = append(q.Left, a) }},
		{"a third try", "job-tries", func(q *check.Queue) { q.Claims[1].Try = 3 }},
		{"a try is forgotten", "job-tries", func(q *check.Queue) { q.Claims[1].Try = 1 }},
		{"revived", "", func(q *check.Queue) { q.Claims[1].Try, q.Revivals["1"] = 1, 1 }},
		{"tried after it was set aside", "job-tries", func(q *check.Queue) { q.Claims[0].SetAside = true }},
		{"cancelled", "", remove("2", 40, history.OK)},
		{"another job is cancelled", "job-lost", remove("3", 40, history.OK)},
		{"gone after a refused cancel", "job-lost", remove("2", 40, history.Fail)},
		{"cancelled and left", "job-removed", remove("2", 40, history.OK, b)},
		{"not found and left", "job-removed", remove("2", 40, history.Fail, b)},
		{"cancelled and finished", "job-removed", remove("1", 40, history.OK, b)},
		{"purged", "", remove("", 40, history.OK)},
		{"purged and left", "job-removed", remove("", 40, history.OK, b)},
		{"claimed after a purge", "job-removed", remove("", 25, history.OK)},
		{"gone by an earlier purge", "job-lost", remove("", -5, history.OK)},
		{"gone by a purge of unknown outcome", "", remove("", -5, history.Unknown)},
		{"before its delay", "job-early", func(q *check.Queue) { q.Claims[0].From = ms(9) }},
		{"before its retry", "job-early", func(q *check.Queue) { q.Claims[1].From = ms(29) }},
	})
}

func TestMessages(t *testing.T) {
	a, b, c := check.Item{ID: "1", Value: "a"}, check.Item{ID: "2", Value: "b"}, check.Item{ID: "3", Value: "c"}
	correct := func() *check.Topic {
		return &check.Topic{
			Published: []check.Sent{{ID: "1", Value: "a", Call: 1, Return: 4}, {ID: "2", Value: "b", Call: 2, Return: 3}, {Value: "c"}},
			Readers:   []*check.Reader{{Received: []check.Item{a, b}}}, Kept: []check.Item{b, a},
		}
	}
	receive := func(items ...check.Item) func(*check.Topic) {
		return func(t *check.Topic) { t.Readers[0].Received = items }
	}
	testFlaws(t, correct, (*check.Topic).Messages, []flaw[*check.Topic]{
		{"a message of unknown outcome comes late", "", func(t *check.Topic) { t.Kept = append(t.Kept, c) }},
		{"published twice", "message-doubled", func(t *check.Topic) { t.Kept = append(t.Kept, check.Item{ID: "3", Value: "a"}) }},
		{"acknowledged and not there", "message-lost", func(t *check.Topic) { t.Published[2].ID = "3" }},
		{"against real time", "message-order", func(t *check.Topic) { t.Published[0].Call = 4 }},
		{"skipped", "message-delivery", receive(b)},
		{"the last is missing", "message-delivery", receive(a)},
		{"received twice", "message-delivery", receive(a, b, b)},
		{"swapped", "message-delivery", receive(b, a)},
		{"said to be missed", "message-delivery", func(t *check.Topic) { t.Readers[0].Missed = 1 }},
	})
}

func TestBarriers(t *testing.T) {
	type waits = []check.Wait
	correct := func() waits {
		return waits{{Barrier: "b", Call: 1, Return: 5, Passed: true}, {Barrier: "b", Call: 4, Return: 9}}
	}
	testFlaws(t, correct, func(w waits) []check.Violation { return check.Barriers(w, 2) }, []flaw[waits]{
		{"before the other has come", "barrier", func(w waits) { w[1].Call = 6 }},
		{"the other is elsewhere", "barrier", func(w waits) { w[1].Barrier = "c" }},
		{"gave up alone", "", func(w waits) { w[0].Passed, w[1].Call = false, 6 }},
	})
}
