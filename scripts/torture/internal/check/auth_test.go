package check

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

func TestAuthorized(t *testing.T) {
	if found := Authorized([]*history.Op{{}, {Code: 100}, {Code: 300}, {Code: 110}}); len(found) != 1 {
		t.Errorf("found %v", found)
	}
}

func TestRevocations(t *testing.T) {
	event := func(value string) history.WatchResponse {
		return history.WatchResponse{At: 50, Changes: []history.Change{{KV: history.KV{Value: value}}}}
	}
	attempt := func(call, end time.Duration, served bool) func(*history.Revocation) {
		return func(r *history.Revocation) {
			r.Attempts = append(r.Attempts, history.Attempt{Call: call, Return: end, Served: served})
		}
	}
	for _, c := range []struct {
		name, check string
		change      func(*history.Revocation)
	}{
		{"correct", "", func(*history.Revocation) {}},
		{"served while it is revoked", "", attempt(25, 40, true)},
		{"denied while it is revoked", "", attempt(15, 25, false)},
		{"never acknowledged", "", func(r *history.Revocation) {
			r.Revoked, r.Events = history.Never, append(r.Events, event("late"))
			attempt(40, 41, true)(r)
		}},
		{"served afterwards", "v3-revocation", attempt(31, 32, true)},
		{"a later event", "v3-revocation", func(r *history.Revocation) { r.Events = append(r.Events, event("late")) }},
		{"denied before", "v3-auth", attempt(11, 19, false)},
	} {
		r := &history.Revocation{
			Granted: 10, Sent: 20, Revoked: 30,
			Attempts: []history.Attempt{{Call: 11, Return: 12, Served: true}, {Call: 31, Return: 32}},
			Writes:   map[string]time.Duration{"early": 15, "late": 31},
			Events:   []history.WatchResponse{event("early")}, // it may arrive after the revocation
		}
		c.change(r)
		found, denied := Revocations([]*history.Revocation{r})
		if len(found) != min(len(c.check), 1) || c.check != "" && found[0].Check != c.check {
			t.Errorf("%s: found %v", c.name, found)
		}
		if (denied == 1) != (r.Revoked != history.Never) {
			t.Errorf("%s: %d later requests count as denied", c.name, denied)
		}
	}
}
