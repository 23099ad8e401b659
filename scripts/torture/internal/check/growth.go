package check

import (
	"slices"
	"time"
)

// Sample is the usage of a member at one time of a long run.
type Sample struct {
	At time.Duration
	Usage
}

// Gauge is one resource whose growth is judged.
type Gauge struct {
	Name  string // ends in the unit
	Of    func(Usage) int
	spare int // growth that is put down to chance
}

// Gauges returns the resources that must level off.
func Gauges() []Gauge {
	return []Gauge{
		{"resident MiB", func(u Usage) int { return u.RSS / mib }, 12},
		{"heap MiB", func(u Usage) int { return u.Heap / mib }, 4},
		{"descriptors", func(u Usage) int { return u.Descriptors }, 8},
		{"goroutines", func(u Usage) int { return u.Goroutines }, 16},
		{"disk MiB", func(u Usage) int { return u.Disk / mib }, 12},
	}
}

// Percentile returns the value that percent of the samples in [from, to) do not exceed. The second result
// is false if there is no such sample.
func (g Gauge) Percentile(samples []Sample, from, to time.Duration, percent int) (int, bool) {
	var values []int
	for _, s := range samples {
		if s.At >= from && s.At < to {
			values = append(values, g.Of(s.Usage))
		}
	}
	if len(values) == 0 {
		return 0, false
	}
	slices.Sort(values)
	return values[(len(values)-1)*percent/100], true
}

// Level returns the median in the last third of a run, and the most that it may be: the 90th percentile of
// the middle third, plus a twentieth, plus a constant. The first third is for caches and logs to fill.
// Usage rises and falls between compactions, so a usual value is compared with an earlier high one. ok is
// false if a third has no sample.
func (g Gauge) Level(samples []Sample, length time.Duration) (last, limit int, ok bool) {
	high, before := g.Percentile(samples, length/3, length*2/3, 90)
	last, after := g.Percentile(samples, length*2/3, length, 50)
	return last, high + high/20 + g.spare, before && after
}

// LevelsOff checks that no resource of one process still grows at the end of a run. See [Gauge.Level].
func LevelsOff(samples []Sample, length time.Duration) (out []Violation, conclusive bool) {
	for _, g := range Gauges() {
		last, limit, ok := g.Level(samples, length)
		if !ok {
			return nil, false
		}
		if last > limit {
			out = append(out, violation("levels-off", nil, "%s of %s: the median of the last third is %d, and the middle third allows %d",
				g.Name, samples[0].Member, last, limit))
		}
	}
	return out, true
}
