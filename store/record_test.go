package store

import (
	"math"
	"testing"
	"time"
)

func TestRecord(t *testing.T) {
	for _, r := range []record{
		{created: 5, modified: 9, value: "v"},
		{created: 9, modified: 9},
		{dir: true, created: 3, modified: 3, hasTTL: true, deadline: math.MaxInt64, expiration: -1},
		{created: 1, modified: 9, hasTTL: true, value: "\x00\xff"},
	} {
		got, err := decodeRecord(r.encode(9), 9)
		if r.version, r.stored = 9, r.encode(9); err != nil || got != r {
			t.Errorf("%+v becomes %+v, %v", r, got, err)
		}
	}
	for _, s := range []string{"", "\x00", "\x02\x00", "\xff\x00\x00\x00\x00"} {
		if r, err := decodeRecord(s, 9); err == nil {
			t.Errorf("%q is taken for %+v", s, r)
		}
	}
}

func TestDeadline(t *testing.T) {
	second, tick := int64(time.Second), int64(Tick)
	for _, c := range []struct{ clock, ttl, deadline, left int64 }{
		{0, 0, tick, 0},
		{7, 1, 7 + second + tick, 1},
		{0, MaxTTL, MaxTTL*second + tick, MaxTTL},
		{math.MaxInt64 - 5, 10, math.MaxInt64, 0},
	} {
		d := deadline(c.clock, c.ttl)
		if d != c.deadline || secondsLeft(d, c.clock) != c.left {
			t.Errorf("at %d a TTL of %d ends at %d, %d s are left", c.clock, c.ttl, d, secondsLeft(d, c.clock))
		}
	}
}
