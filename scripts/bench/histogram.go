package main

import (
	"math"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

const maxDuration = 1<<40 - 1 // ns, 18 minutes

// A table shows a percentile only if at least ten events lie above it.
const (
	eventsForP90 = 100
	eventsForP99 = 1000
)

// histogram counts durations with an error of at most 1/128, which is below the measurement noise.
// It is not safe for concurrent use: each connection has its own, merged in the end.
type histogram struct{ *hdrhistogram.Histogram }

func newHistogram() *histogram { return &histogram{hdrhistogram.New(1, maxDuration, 2)} }

func (h *histogram) add(d time.Duration) {
	_ = h.RecordValue(int64(min(max(d, 0), maxDuration))) // fails only outside these bounds
}

// quantile returns the shortest duration that is above the share q of all, or 0 for an empty histogram.
func (h *histogram) quantile(q float64) time.Duration {
	total := float64(max(h.TotalCount(), 1))
	return time.Duration(h.ValueAtPercentile(100 * (math.Floor(q*total) + 1) / total))
}
