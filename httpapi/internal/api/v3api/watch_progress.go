package v3api

import (
	"cmp"
	"math"
	"time"

	"github.com/witan-kv/witan/store/v3kv"
)

// Nothing wakes a stream when a revision passes that it has no events of. So a progress request that
// must wait is looked at again after a pause.
const (
	publishPause = time.Millisecond      // the revision is applied, and on its way to the watchers
	futurePause  = 50 * time.Millisecond // a watch starts in the future
)

// progress decides when the progress requests of a stream get their response, and with which revision.
//
// Clients resume every watch of the stream just after that revision. So all events up to it must
// have been sent, none above it, and no watch may start later than just after it.
type progress struct {
	asked int   // requests that have no response yet
	since int64 // the member's revision at the last of them

	at     int64 // if not 0, the revision of the response; later events are held back until it is sent
	behind bool  // a watch has not reached at in this round

	retry *time.Timer
}

func (p *progress) ask(present int64) {
	p.asked++
	p.since, p.at = present, 0
}

// plan chooses the revision of the response, if one is owed and the stream is close to it. It runs
// before the round takes the woken watches, so those that are not woken have reached it.
func (p *progress) plan(from v3kv.Watches, watches *watchSet, present int64) {
	p.behind = false
	if p.asked == 0 || p.at != 0 || watches.anyLagging() {
		return
	}
	published := from.Published()
	floor := watches.highestFloor(published)
	if published >= max(p.since, floor) {
		p.at = published
		return
	}
	pause := publishPause
	if floor > present {
		pause = futurePause
	}
	if p.retry == nil {
		p.retry = time.AfterFunc(pause, watches.wake.Wake)
	} else {
		p.retry.Reset(pause)
	}
}

// replan gives up the planned revision, because a watch is new or has begun to lag.
func (p *progress) replan() { p.at = 0 }

// limit returns the highest revision that may be sent now.
func (p *progress) limit() int64 { return cmp.Or(p.at, math.MaxInt64) }

// polled notes how far w has come in this round.
func (p *progress) polled(w *watch) {
	if p.at != 0 && w.Position() < p.at {
		p.behind = true
	}
}

// takeReady returns how many responses to send now, and their revision. There are none unless all watches
// have reached the planned revision. Another round then follows, because a watch that is behind is due.
func (p *progress) takeReady() (revision int64, owed int) {
	if p.at != 0 && !p.behind {
		revision, owed = p.at, p.asked
		p.at, p.asked = 0, 0
	}
	return revision, owed
}

func (p *progress) close() { stopTimer(p.retry) }
