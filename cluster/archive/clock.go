package archive

import (
	"context"
	"slices"
	"time"
)

const (
	// clockTolerance is how far two clocks may differ and still agree. Peers tell only whole seconds.
	clockTolerance = 2 * time.Second
	surveyEvery    = time.Minute
	surveyTieEvery = 5 * time.Second // the missing vote may come soon
	surveyTimeout  = time.Second
)

// ClockReading is what another member's clock showed at a local time.
type ClockReading struct {
	Shown time.Time
	At    time.Time // from time.Now
}

// clusterClock turns readings of the monotonic clock into the archive's times. A wall clock is described by
// its epoch: the time that it implies for start. An epoch changes only when that clock is set.
type clusterClock struct {
	start      time.Time // from time.Now
	epoch      time.Time // the archive's; zero before the first adjust
	own        time.Time // the member's at the last survey
	nextSurvey time.Time
}

func (c *clusterClock) at(t time.Time) time.Time { return c.epoch.Add(t.Sub(c.start)) }

func (c *clusterClock) epochOf(r ClockReading) time.Time {
	return r.Shown.UTC().Add(c.start.Sub(r.At))
}

// adjust follows the member's clock, unless the other members outvote it. It reports whether the time has jumped.
func (c *clusterClock) adjust(ctx context.Context, m Member) (jumped bool) {
	own := c.epochOf(ClockReading{m.WallClock(), time.Now()})
	if own.Sub(c.own).Abs() < clockTolerance/10 && time.Now().Before(c.nextSurvey) {
		return false
	}
	if c.epoch.IsZero() {
		c.epoch = own
	}
	survey, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	votes := []time.Time{own}
	for _, r := range m.PeerClocks(survey) {
		votes = append(votes, c.epochOf(r))
	}
	if ctx.Err() != nil {
		return false
	}
	c.own, c.nextSurvey = own, time.Now().Add(surveyEvery)
	slices.SortFunc(votes, time.Time.Compare)
	low, high := votes[(len(votes)-1)/2], votes[len(votes)/2]
	if !clocksAgree(low, high) {
		c.nextSurvey = time.Now().Add(surveyTieEvery)
	}
	votes = []time.Time{low, c.epoch, high} // a tie changes nothing
	slices.SortFunc(votes, time.Time.Compare)
	before := c.epoch
	if median := votes[1]; clocksAgree(own, median) {
		c.epoch = own
	} else if before.Sub(median).Abs() > clockTolerance/2 {
		c.epoch = median
	}
	// A clock near the tolerance is outvoted in one survey and not in the next. That must not cost a base each time.
	return c.epoch.Sub(before).Abs() > 2*clockTolerance
}

func clocksAgree(a, b time.Time) bool { return a.Sub(b).Abs() <= clockTolerance }
