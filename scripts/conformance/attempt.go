package main

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"
)

// The comparison of TTLs assumes that both servers handle a request at about the same time, and that a script's
// requests are done before its short TTLs end. A step that takes longer than maxPause breaks both assumptions.
const (
	maxPause    = 400 * time.Millisecond
	maxAttempts = 3
)

// pause is a step that took longer than maxPause, although it waits for nothing.
type pause struct {
	position int // of the step, from 1
	took     time.Duration
}

// attempt is the result of playing a script once.
type attempt struct {
	report  *report
	pause   *pause // the first, or nil
	stalled bool   // a pause has reached responseTimeout
}

// play plays s on a fresh pair of servers.
func (a api) play(ctx context.Context, s script, trace io.Writer) (attempt, error) {
	pl, err := a.newPlayer(ctx, s, newReport(), trace)
	if err != nil {
		return attempt{}, err
	}
	err = errors.Join(pl.play(ctx, s.steps...), pl.stop())
	return attempt{report: pl.report, pause: pl.pause, stalled: pl.stalled}, err
}

// inDoubt reports whether the pause may have caused all findings. A key that expires during a pause can change any later
// response, but it explains no earlier one, and no response that never came. A stall excuses nothing.
func (t attempt) inDoubt() bool {
	certain := func(f finding) bool { return f.position < t.pause.position || f.class() == classNoAnswer }
	return t.pause != nil && !t.stalled && len(t.report.findings) > 0 && !slices.ContainsFunc(t.report.findings, certain)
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
		return timeoutOf(s.req) == waitTimeout || strings.HasPrefix(s.req.path(), "/v3/cluster/member/")
	case "watch", "close":
		return false
	}
	return true
}
