package v3api

import (
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

// round answers the requests that have arrived, and sends one response to each watch that is due.
// Watches that lag get as much time as the others took, and at least one turn. So neither starves.
func (s *watchStream) round() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	requests := len(s.requests) // before the header, whose revision must not be older than a request
	s.header = s.space.Header()
	s.present = s.header.Revision
	if err := s.authorize(); err != nil {
		return err
	}
	for range requests {
		if err := s.handle(<-s.requests); err != nil {
			return err
		}
	}
	s.planProgress()

	var began time.Time
	if len(s.lagging) > 0 {
		began = time.Now()
	}
	if err := s.serveWoken(); err != nil {
		return err
	}
	if len(s.lagging) > 0 {
		if err := s.serveLagging(began); err != nil {
			return err
		}
	}
	return s.answerProgress()
}

// serveWoken serves the watches that became due, and queues those of them that lag.
func (s *watchStream) serveWoken() error {
	s.wokenMu.Lock()
	woken := s.woken
	s.woken = s.spare
	s.wokenMu.Unlock()
	for _, w := range woken {
		if w.ended {
			continue
		}
		if w.Lagging() {
			s.lagging = append(s.lagging, w)
			s.progress.at = 0 // the others shall not be held back for it
		} else if err := s.serve(w); err != nil {
			return err
		}
	}
	clear(woken)
	s.spare = woken[:0]
	return nil
}

// serveLagging serves lagging watches for as long as has passed since began, or one if that is zero.
func (s *watchStream) serveLagging(began time.Time) error {
	var until time.Time
	if !began.IsZero() {
		until = time.Now().Add(time.Since(began))
	}
	for more := true; more; more = len(s.lagging) > 0 && time.Now().Before(until) {
		w := s.lagging[0]
		s.lagging[0], s.lagging = nil, s.lagging[1:]
		if w.ended {
			continue
		}
		if err := s.serve(w); err != nil {
			return err
		}
	}
	s.wake.Wake() // for the others, and for a progress request that has waited for these
	return nil
}

// serve polls w once, and sends what it has.
func (s *watchStream) serve(w *watch) error {
	w.due.Store(false)
	w.dropped = false
	upTo := s.progress.limit()
	events, err := w.Poll(s.events, upTo, w)
	if err != nil {
		s.remove(w)
		return s.fail(w.id, err)
	}
	if s.progress.at != 0 && w.Position() < upTo {
		s.progress.behind = true
	}
	var revision int64 // of the header; some clients resume from it, so no event up to it may be unsent
	if w.replaying {
		revision = min(w.Position(), upTo)
		w.replaying = revision < w.Revision()
	}
	if len(events) == 0 {
		return s.notifyIdle(w)
	}
	if err := s.authorize(); err != nil || w.ended {
		clear(events)
		return err
	}
	w.active, w.idle = true, false
	err = s.sendEvents(w, events, max(revision, events[len(events)-1].Kv.ModRevision))
	if clear(events); cap(events) <= keptEvents {
		s.events = events[:0]
	}
	return err
}

// keptEvents is the capacity up to which a stream keeps its array of events for the next response.
const keptEvents = 1024

// fragmentMargin is by how much a fragment may be larger than a request, as in etcd.
const fragmentMargin = 512 << 10

// sendEvents sends events in one response, or in fragments if w has asked for that.
func (s *watchStream) sendEvents(w *watch, events []*mvccpb.Event, revision int64) error {
	r := &s.response
	r.WatchId = w.id
	for len(events) > 0 {
		n := len(events)
		if w.fragment && n > 1 {
			n = fitting(events, s.config.MaxRequestBytes+fragmentMargin)
		}
		r.Events, r.Fragment, events = events[:n], n < len(events), events[n:]
		if err := s.send(r, revision); err != nil {
			return err
		}
	}
	r.Events = nil
	return nil
}

// fitting returns how many of events fit into a response of limit bytes, and at least 1.
func fitting(events []*mvccpb.Event, limit int) int {
	const responseBytes, tagBytes = 64, 6 // at most, for the fields around the events and around each
	size := responseBytes
	for i, e := range events {
		if size += tagBytes + proto.Size(e); size >= limit {
			return max(i, 1)
		}
	}
	return len(events)
}

// send sends r with a header that has revision. It releases s.mu, because the client may stall.
func (s *watchStream) send(r *pb.WatchResponse, revision int64) error {
	r.Header = s.header
	r.Header.Revision = revision
	s.beginSend()
	defer s.endSend()
	return s.stream.Send(r)
}
