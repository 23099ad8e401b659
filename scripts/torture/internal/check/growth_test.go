package check

import (
	"strings"
	"testing"
	"time"
)

// hourOf returns three samples a minute of a steady member, after change has adjusted each.
func hourOf(change func(u *Usage, minute int)) (samples []Sample) {
	for at := time.Duration(0); at < time.Hour; at += 20 * time.Second {
		u := Usage{Member: "m0", Goroutines: 200, Heap: 30 * mib, Descriptors: 80, RSS: 120 * mib, Disk: 150 * mib}
		change(&u, int(at.Minutes()))
		samples = append(samples, Sample{at, u})
	}
	return samples
}

func TestLevelsOff(t *testing.T) {
	for _, c := range []struct {
		name, grows string
		change      func(u *Usage, minute int)
	}{
		{"steady", "", func(*Usage, int) {}},
		{"a cache that fills", "", func(u *Usage, minute int) { u.RSS += min(minute, 25) * 10 * mib }},
		{"compactions", "", func(u *Usage, minute int) { u.Disk += minute % 13 * 20 * mib }},
		{"a late peak", "", func(u *Usage, minute int) { u.Descriptors += minute / 58 * 500 }},
		{"memory", "resident", func(u *Usage, minute int) { u.RSS += minute * 2 * mib }},
		{"heap", "heap", func(u *Usage, minute int) { u.Heap += minute * mib }},
		{"descriptors", "descriptors", func(u *Usage, minute int) { u.Descriptors += minute * 2 }},
		{"goroutines", "goroutines", func(u *Usage, minute int) { u.Goroutines += minute * 3 }},
		{"garbage under compactions", "disk", func(u *Usage, minute int) { u.Disk += (minute*5 + minute%5*10) * mib }},
		{"a leak behind an early peak", "heap", func(u *Usage, minute int) { u.Heap += (minute + 500*max(0, 1-(minute-30)*(minute-30))) * mib }},
	} {
		found, conclusive := LevelsOff(hourOf(c.change), time.Hour)
		if !conclusive || len(found) != min(len(c.grows), 1) || c.grows != "" && !strings.HasPrefix(found[0].Detail, c.grows) {
			t.Errorf("%s: found %v, conclusive %v", c.name, found, conclusive)
		}
	}
	if _, conclusive := LevelsOff(hourOf(func(*Usage, int) {}), 2*time.Hour); conclusive {
		t.Error("a run without samples in its last third was judged")
	}
}
