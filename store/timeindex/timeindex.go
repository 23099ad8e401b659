// Package timeindex finds the index or revision that was current at a time, from the times in a history.
//
// Those times come from the clocks of the members that proposed the changes, so they need not ascend.
package timeindex

import (
	"fmt"
	"time"

	"github.com/witan-kv/witan/internal/util/timefmt"
)

// Stamp is the time of a change.
type Stamp struct {
	Index     uint64
	Time      int64 // Unix milliseconds; 0 if unknown
	Expiry    bool  // Time is when a key was due, and the change may have come much later
	Continues bool  // the change before it is of the same batch
}

// History is the pinned history of one store.
type History struct {
	First, Last uint64 // the range of indexes that Read may be given; First is positive
	Whole       bool   // no change has been dropped since the store was created or restored

	// Read returns the first stamps in [from, to], at most limit.
	Read func(from, to uint64, limit int) ([]Stamp, error)
	// Release ends the use of the history.
	Release func()
}

// Query asks for the state at a time.
type Query struct {
	At      time.Time // errors use its zone
	Now     time.Time // by the clock of the member that is asked
	Started time.Time // when that member was started
}

// clockSlack is how far a time may be ahead of the member's clock, so that a client can send its own present.
const clockSlack = time.Second

// RangeError says that a time is outside of the history, and what is available.
type RangeError struct {
	Future bool
	begin  time.Time
	text   string
}

func (e *RangeError) Error() string { return e.text }

// Find returns the index of the last change up to q.At. unit is "index" or "revision", for a *RangeError, or "" if it must name none.
// Before the first change of a whole history the result is h.First-1, if the store is known to have existed by then.
func (h History) Find(q Query, unit string) (uint64, error) {
	begin, index, err := h.Begin(q)
	if err != nil {
		return 0, err
	}
	future := q.At.After(q.Now.Add(clockSlack))
	if !future {
		found, err := h.Search(q)
		if err != nil || found >= h.First || h.Whole && !begin.IsZero() && !q.At.Before(begin) {
			return found, err
		}
	}
	format := func(t time.Time) string { return timefmt.Format(t.Truncate(time.Millisecond), q.At.Location()) }
	problem, available := "before the history", "the oldest changes have no times"
	if future {
		problem = "in the future"
	}
	if !begin.IsZero() {
		available = fmt.Sprintf("times from %s to %s are available", format(begin), format(q.Now))
	}
	if h.Whole {
		index = h.First - 1 // it can be read, even if its time is unknown
	}
	if unit != "" && index != 0 {
		available += fmt.Sprintf("; the history begins at %s %d", unit, index)
	}
	text := fmt.Sprintf("%s is %s: %s", format(q.At), problem, available)
	if h.Whole && !future && !begin.IsZero() {
		text = fmt.Sprintf("%s %s old (or was restored then), so %s", timefmt.TooYoung, max(q.Now.Sub(begin).Round(time.Second), time.Second), text)
	}
	return 0, &RangeError{Future: future, begin: begin, text: text}
}

// Begin returns the earliest time at which the state is known, and its index. The time is zero if there is none.
func (h History) Begin(q Query) (begin time.Time, index uint64, _ error) {
	stamps, err := h.Read(h.First, h.Last, 1)
	if len(stamps) > 0 && stamps[0].Time != 0 {
		begin, index = time.UnixMilli(stamps[0].Time), stamps[0].Index
	}
	if h.Whole && (len(stamps) == 0 || q.Started.Before(begin)) {
		begin, index = q.Started.Truncate(time.Millisecond), h.First-1
	}
	return begin, index, err
}
