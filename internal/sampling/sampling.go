// Package sampling counts the requests of a member by user, address, operation and prefix, for /v2/traffic.
//
// Requests are counted only during a sample. Watches are always registered, because a leaked watch was
// opened long before anybody looks.
package sampling

import (
	"context"
	"time"
)

// The bounds of a sample's duration.
const (
	MinDuration = 100 * time.Millisecond
	MaxDuration = time.Minute
)

// Several stands for the users, addresses or operations of a row into which others were merged.
const Several = "*"

// Source says who has asked for what.
type Source struct {
	User      string `json:"user"`
	Address   string `json:"address"`
	Operation string `json:"operation"`
	Prefix    string `json:"prefix"`
}

// Counts is the load during one sample.
type Counts struct {
	Requests int64   `json:"requests"`
	Bytes    int64   `json:"bytes"`   // of requests, responses and events
	Seconds  float64 `json:"seconds"` // the durations of the requests that do not wait for other clients
	Watches  int64   `json:"watches"` // open at the end
}

func (c Counts) plus(other Counts) Counts {
	return Counts{c.Requests + other.Requests, c.Bytes + other.Bytes, c.Seconds + other.Seconds, c.Watches + other.Watches}
}

// share returns the largest fraction that c has of any field of total. It ignores the fields that are 0 in total.
func (c Counts) share(total Counts) float64 {
	return max(fraction(c.Requests, total.Requests), fraction(c.Bytes, total.Bytes), fraction(c.Watches, total.Watches), fraction(c.Seconds, total.Seconds))
}

func fraction[T int64 | float64](part, whole T) float64 {
	if whole == 0 {
		return 0
	}
	return float64(part) / float64(whole)
}

// Row is the load of one Source.
type Row struct {
	Source
	Counts
}

// Total returns the sum of rows.
func Total(rows []Row) (total Counts) {
	for _, r := range rows {
		total = total.plus(r.Counts)
	}
	return total
}

// Member is a member's part of a Report.
type Member struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Error string `json:"error,omitempty"` // why its clients are missing
	Counts
}

// Report is the response of /v2/traffic.
type Report struct {
	Seconds float64  `json:"seconds"`
	Members []Member `json:"members"`
	Rows    []Row    `json:"rows"`
}

// Sample is what one member has counted. Members send it to each other as JSON.
type Sample struct {
	Rows  []Row  `json:"rows"`
	Error string `json:"error,omitempty"` // why it has counted nothing
}

// Sampler takes a sample on this member. It returns nil if the member does not serve clients yet.
type Sampler func(context.Context, time.Duration) *Sample
