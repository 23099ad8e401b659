package v3api

import (
	"cmp"
	"math"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// The interval of progress_notify, as in etcd.
const (
	defaultProgressInterval = 10 * time.Minute
	minProgressInterval     = 100 * time.Millisecond
)

// Nothing wakes a stream when a revision passes that it has no events of. So a progress request that
// must wait is looked at again after a pause.
const (
	publishPause = time.Millisecond      // the revision is applied, and on its way to the watchers
	futurePause  = 50 * time.Millisecond // a watch starts in the future
)

// progress is the state of a stream's progress requests.
//
// Clients resume every watch of the stream just after the revision of an answer. So all events up
// to it must have been sent, none above it, and no watch may start later than just after it.
type progress struct {
	asked int   // requests that are not answered yet
	since int64 // the member's revision at the last of them

	at     int64 // if not 0, the revision of the answer; later events are held back until it is sent
	behind bool  // a watch has not reached at in this round

	floor      int64 // at least the highest floor of the watches
	floorStale bool  // it may be higher than that

	retry    *time.Timer
	interval *time.Timer // of progress_notify; nil until a watch asks for it
}

func (p *progress) ask(present int64) {
	p.asked++
	p.since, p.at = present, 0
}

// limit returns the highest revision that may be sent now.
func (p *progress) limit() int64 { return cmp.Or(p.at, math.MaxInt64) }

// cover extends the stream's progress to a new watch.
func (s *watchStream) cover(w *watch) {
	p := &s.progress
	p.at, p.floor = 0, max(p.floor, w.floor)
	if w.notify && p.interval == nil {
		p.interval = time.AfterFunc(s.progressInterval(), s.markIdle)
	}
}

// planProgress chooses the revision of the answer, if one is owed and the stream is close to it. It
// runs before the round takes the woken watches, so those that are not woken have reached it.
func (s *watchStream) planProgress() {
	p := &s.progress
	p.behind = false
	if p.asked == 0 || p.at != 0 || len(s.lagging) > 0 {
		return
	}
	published := s.space.Published()
	if p.floor > published && p.floorStale {
		p.floor, p.floorStale = 0, false
		for _, w := range s.watches {
			p.floor = max(p.floor, w.floor)
		}
	}
	if published >= max(p.since, p.floor) {
		p.at = published
		return
	}
	pause := publishPause
	if p.floor > s.present {
		pause = futurePause
	}
	if p.retry == nil {
		p.retry = time.AfterFunc(pause, s.wake.Wake)
	} else {
		p.retry.Reset(pause)
	}
}

// answerProgress answers the requests if all watches have reached the planned revision. Otherwise
// another round follows, because a watch that is behind is due.
func (s *watchStream) answerProgress() error {
	p := &s.progress
	if p.at == 0 || p.behind {
		return nil
	}
	for ; p.asked > 0; p.asked-- {
		if err := s.send(&pb.WatchResponse{WatchId: noWatch}, p.at); err != nil {
			return err
		}
	}
	p.at = 0
	return nil
}

func (s *watchStream) progressInterval() time.Duration {
	return max(cmp.Or(s.config.WatchProgressInterval, defaultProgressInterval), minProgressInterval)
}

// markIdle runs at each interval. It wakes the watches with progress_notify that had no events in it.
func (s *watchStream) markIdle() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	for _, w := range s.watches {
		if w.notify && !w.active {
			w.idle = true
			w.Wake()
		}
		w.active = false
	}
	s.progress.interval.Reset(s.progressInterval())
}

// notifyIdle sends the notification that w is owed, unless it is far behind or starts in the future.
func (s *watchStream) notifyIdle(w *watch) error {
	if !w.idle || w.replaying || w.floor > s.present || w.Lagging() {
		return nil
	}
	w.idle = false
	return s.send(&pb.WatchResponse{WatchId: w.id}, min(w.Position(), s.progress.limit()))
}
