package timefmt

import (
	"math"
	"testing"
	"time"
)

func TestParseDuration(t *testing.T) {
	for want, texts := range map[time.Duration][]string{
		36 * time.Hour: {"36h", "+36h", "1.5d", "1d12h", "1 day 12 hours", "129600", "1d.5d"},
		-7 * day:       {"-1w", "-168h", "-604800"},
		math.MaxInt64:  {"2562047h47m16.854775807s"},
	} {
		for _, text := range texts {
			if got, err := ParseDuration(text); got != want || err != nil {
				t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
			}
		}
	}
	for _, text := range []string{"", "d", "1h30", "1M", "1y", "1e3", "0x1p2", "NaN", "--1d", "2d ago", "now", "999999d", "1,5h"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}
