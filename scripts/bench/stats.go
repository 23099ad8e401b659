package main

import (
	"math"
	"slices"
)

// spread summarizes the rounds of one measurement.
type spread struct {
	Median, Min, Max float64
}

// spreadOf returns the spread of values. Without values, all fields are NaN.
func spreadOf(values []float64) spread {
	if len(values) == 0 {
		return spread{math.NaN(), math.NaN(), math.NaN()}
	}
	sorted := slices.Sorted(slices.Values(values))
	middle := len(sorted) / 2
	median := sorted[middle]
	if len(sorted)%2 == 0 {
		median = (sorted[middle-1] + sorted[middle]) / 2
	}
	return spread{Median: median, Min: sorted[0], Max: sorted[len(sorted)-1]}
}

// ratioOf returns the ratio of the medians of a and b, with the lowest and highest ratio within a
// round. a[i] and b[i] belong to round i.
func ratioOf(a, b []float64) spread {
	rounds := make([]float64, min(len(a), len(b)))
	for i := range rounds {
		rounds[i] = a[i] / b[i]
	}
	r := spreadOf(rounds)
	r.Median = spreadOf(a).Median / spreadOf(b).Median
	return r
}
