package main

import (
	"context"
	"errors"
	"io"
	"time"
)

// The comparison of TTLs assumes that both servers handle a request at about the same time, and that a script's
// requests are done before its short TTLs end. A step that takes longer than maxPause breaks both assumptions.
const (
	maxPause    = 400 * time.Millisecond
	maxAttempts = 3
)

// attempt is the result of playing a script once.
type attempt struct {
	report  *report
	slowest time.Duration // of the steps that wait for nothing
}

// play plays s on a fresh pair of servers.
func (a api) play(ctx context.Context, s script, trace io.Writer) (attempt, error) {
	pl, err := a.newPlayer(ctx, s, newReport(), trace)
	if err != nil {
		return attempt{}, err
	}
	err = errors.Join(pl.play(ctx, s.steps...), pl.stop())
	return attempt{report: pl.report, slowest: pl.slowest}, err
}

// inDoubt reports whether a pause may have caused the findings. A response that never came is not excused.
func (t attempt) inDoubt() bool {
	return len(t.report.findings) > 0 && maxPause < t.slowest && t.slowest < responseTimeout
}

// conclusive repeats play while its findings are in doubt, and returns the report of the last attempt.
// It passes the earlier attempts to discard.
func conclusive(play func() (attempt, error), discard func(attempt)) (*report, error) {
	for n := 1; ; n++ {
		t, err := play()
		if err != nil {
			return nil, err
		}
		if n == maxAttempts || !t.inDoubt() {
			return t.report, nil
		}
		discard(t)
	}
}

// waits reports whether a step takes long on an idle machine too.
func (s step) waits() bool {
	switch s.verb {
	case "":
		return timeoutOf(s.req) == waitTimeout
	case "watch", "close":
		return false
	}
	return true
}
