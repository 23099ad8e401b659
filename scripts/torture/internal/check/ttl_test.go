package check_test

import (
	"testing"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

func TestExpiryByWrongClocks(t *testing.T) {
	for name, c := range map[string]struct {
		lease check.Lease
		at    int // ms
		want  bool
	}{
		"fast":      {check.Lease{}, 100 + 953, false},
		"too fast":  {check.Lease{}, 100 + 952, true},
		"slow":      {check.Lease{}, 110 + 1052 + 500, false},
		"too slow":  {check.Lease{}, 110 + 1053 + 500, true},
		"refused":   {check.Lease{Gone: 10}, 1500, false},
		"both ways": {check.Lease{Gone: 9}, 1500, true},
	} {
		t.Run(name, func(t *testing.T) {
			c.lease.Key, c.lease.TTL, c.lease.Call, c.lease.Return = "/a", ms(1000), ms(100), ms(110)
			e := event("expire", "/a", "", 10, 0)
			e.At = ms(c.at)
			seen := check.Sequence{Watcher: "w", Events: []history.Event{e}}
			expect(t, check.Expiry([]check.Lease{c.lease}, seen, check.Bounds{Late: ms(500), Drift: 0.05}), c.want)
		})
	}
}

func TestRenewalFindsLeaseGoneEarly(t *testing.T) {
	e := event("expire", "/a", "", 10, 0)
	e.At = ms(3200)
	seen := check.Sequence{Watcher: "w", Events: []history.Event{e}}
	for missed, want := range map[int]bool{2999: true, 3000: false} {
		lease := check.Lease{Key: "/a", TTL: ms(3000), Missed: ms(missed)}
		expect(t, check.Expiry([]check.Lease{lease}, seen, check.Bounds{Late: ms(500)}), want)
	}
}

func TestExpiryAfterAnOutage(t *testing.T) {
	lease := check.Lease{Key: "/a", TTL: ms(3000), Call: ms(1000), Return: ms(1000)}
	outages := history.Stalls{{End: ms(900)}, {Begin: ms(2000), End: ms(9000)}, {Begin: ms(20000), End: ms(30000)}}
	for at, want := range map[int]bool{3999: true, 4000: false, 11500: false, 11501: true, 25000: true} {
		e := event("expire", "/a", "", 10, 0)
		e.At = ms(at)
		seen := check.Sequence{Watcher: "w", Events: []history.Event{e}}
		expect(t, check.Expiry([]check.Lease{lease}, seen, check.Bounds{Late: ms(500), Outages: outages}), want)
	}
}

func TestKept(t *testing.T) {
	for name, c := range map[string]struct {
		idle, missed int // ms
		stalls       history.Stalls
		want         bool
	}{
		"kept":                 {1000, 0, nil, false},
		"lost":                 {1000, 9000, nil, true},
		"holder was late":      {1501, 9000, nil, false},
		"stalled":              {1000, 9000, history.Stalls{{Begin: ms(1000), End: ms(1500)}, {Begin: ms(2000), End: ms(2500)}}, false},
		"stalled for a moment": {1000, 9000, history.Stalls{{Begin: ms(1000), End: ms(1999)}}, true},
		"stalled afterwards":   {1000, 9000, history.Stalls{{Begin: ms(5000), End: ms(9000)}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			found, _ := check.Kept([]check.Lease{{TTL: ms(3000), Idle: ms(c.idle), Retried: ms(c.idle), Missed: ms(c.missed)}}, c.stalls)
			expect(t, found, c.want)
		})
	}
}

// A member with a slow disk responds 9 s after a request. That is a fault only if the request was a renewal.
func TestKeptAfterASlowResponse(t *testing.T) {
	for name, refreshed := range map[string]int{"to the grant": 0, "to a renewal": 1} {
		t.Run(name, func(t *testing.T) {
			l := check.Lease{TTL: ms(9000), Call: ms(1000), Return: ms(10000), Retried: ms(10000), Missed: ms(10030), Granted: true, Refreshed: refreshed}
			found, _ := check.Kept([]check.Lease{l}, nil)
			expect(t, found, refreshed > 0)
			l.Granted = false // in v2 each request is a renewal
			found, _ = check.Kept([]check.Lease{l}, nil)
			expect(t, found, true)
		})
	}
}
