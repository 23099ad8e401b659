package main

import (
	"context"
	"io"
	"slices"
	"time"
)

// Limits for the cost of shrinking.
const (
	shrinkTime    = 20 * time.Second // for all findings together
	shrinkClasses = 12
)

// shrinkAll looks for shorter sequences that lead to the first finding of each class.
func (a api) shrinkAll(ctx context.Context, findings []finding) {
	ctx, cancel := context.WithTimeout(ctx, shrinkTime)
	defer cancel()
	done := make(map[string]bool)
	for i, f := range findings {
		if !done[f.class()] && len(done) < shrinkClasses {
			done[f.class()] = true
			findings[i].shrunk = a.shrinkFinding(ctx, f)
		}
	}
}

// shrinkFinding plays parts of the steps of f on servers of its own. It wipes them between attempts. v3 has no
// such step and needs new servers, so it gets less far in the same time.
func (a api) shrinkFinding(ctx context.Context, f finding) (shrunk []step) {
	var pl *player
	stop := func() {
		if pl != nil {
			_ = pl.stop() // at worst a temporary directory stays
		}
	}
	defer stop()
	shows := func(steps []step) bool {
		if ctx.Err() == nil && (pl == nil || pl.play(ctx, step{verb: "wipe"}) != nil) {
			stop()
			pl, _ = a.newPlayer(ctx, f.source, nil, io.Discard) // without servers nothing shows
		}
		if ctx.Err() != nil || pl == nil {
			return false
		}
		pl.report, pl.findings = newReport(), 0
		return pl.play(ctx, steps...) == nil && slices.ContainsFunc(pl.report.findings, func(g finding) bool { return g.class() == f.class() })
	}
	// Most differences need only the last few steps.
	for n := 1; shrunk == nil && n < 4*len(f.played); n *= 4 {
		shrunk = shrink(f.played[max(len(f.played)-n, 0):], shows)
	}
	return shrunk
}

// shrink removes ever smaller ranges of steps while shows stays true. It returns nil if shows is
// false for the whole sequence.
func shrink(steps []step, shows func([]step) bool) []step {
	if !shows(steps) {
		return nil
	}
	for size := len(steps) / 2; size > 0; size /= 2 {
		for at := 0; at+size <= len(steps); {
			without := slices.Concat(steps[:at], steps[at+size:])
			if len(without) > 0 && shows(without) {
				steps = without
			} else {
				at += size
			}
		}
	}
	return steps
}
