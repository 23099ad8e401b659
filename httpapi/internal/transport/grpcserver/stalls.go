package grpcserver

import (
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// A connection with unsent responses is stalled while it takes less than minProgress bytes in each stallCheck.
	stallCheck  = time.Second
	minProgress = 8 << 10

	// stallPatience is how long a connection may be stalled while others need its memory.
	stallPatience = 2 * time.Second
)

// errStalled has the code on which etcd's clients resume a watch.
var errStalled = status.Error(codes.Unavailable, "proxy: the client has not read this stream in time; open it again")

// stalls closes the connections that do not read. A client may stop reading a stream for as long as it likes, as with
// etcd, until its memory is needed. Then its whole connection is closed, because grpc-go cannot drop what it has queued
// for a single stream.
//
// A client that stops reading at a gateway also leaves its next responses with the member. The member could free them only
// by closing the gateway's connection, which other clients need. So after the write timeout the gateway ends that
// stream, which cancels its call to the member, and the member gives a gateway that much more time. The client's other
// streams, such as its lease renewals, go on. What the stream has left unread stays queued, and keeps its turns and its
// part of the budget, so the connection is still closed when those are needed.
type stalls struct {
	config *Config
	pacer  *pacer

	mu        sync.Mutex // taken after unsent.mu
	watched   map[*unsent]struct{}
	scheduled bool // check
}

func newStalls(c *Config, p *pacer) *stalls {
	return &stalls{config: c, pacer: p, watched: map[*unsent]struct{}{}}
}

// watch includes u in the checks, until forget.
func (s *stalls) watch(u *unsent) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watched[u] = struct{}{}
	if !s.scheduled {
		s.scheduled = true
		time.AfterFunc(stallCheck, s.check)
	}
}

func (s *stalls) forget(u *unsent) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.watched, u)
}

// check closes the stalled connections that exhaust the budget or block the pacer. At a gateway, it also ends the
// stalled streams that hold memory of a member.
func (s *stalls) check() {
	defer s.reschedule()
	var stalled []*unsent
	for _, u := range s.list() {
		duration := u.measureStall()
		overdue := s.pacer.markOverdue(u, s.config.Limits.WriteTimeout)
		// A quiet gateway looks stalled as soon as its slow clients pause, and its other clients need the connection.
		shared := u.conn.turns.Relayed.Load()
		if shared {
			duration -= s.config.Limits.WriteTimeout
		}
		timedOut := duration >= s.config.Limits.WriteTimeout
		holdsMuch := u.bytes.Load() > allowance
		burdensMember := s.config.Gateway && holdsMuch && timedOut
		if burdensMember && s.endStreams(u, overdue) {
			continue // that frees the messages that were not queued yet, which may be enough for the budget
		}
		switch {
		case holdsMuch && s.budgetIsNeeded(duration):
			s.close(u)
		case duration >= stallPatience && !shared:
			stalled = append(stalled, u)
		}
	}
	for _, u := range s.pacer.blockers(stalled) {
		s.close(u)
	}
}

// budgetIsNeeded reports whether a connection that has been stalled for so long must return its part of the budget.
func (s *stalls) budgetIsNeeded(stalled time.Duration) bool {
	used, limit := s.config.Memory.Used(), s.config.Memory.Limit()
	urgent := stalled >= stallPatience && used > limit/2
	timedOut := stalled >= s.config.Limits.WriteTimeout && used > limit/4
	return urgent || timedOut
}

// endStreams relieves the member behind a gateway of the streams of u that are not read, and reports whether any was
// still open.
func (s *stalls) endStreams(u *unsent, streams []*pacedStream) (ended bool) {
	for _, stream := range streams {
		call := stream.call
		if call.ServerStream.Context().Err() != nil { // it has ended, but its messages are still unread
			continue
		}
		s.config.Logger.Info().Str("client", u.conn.remote).Str("method", call.Method).Msg("ended a gRPC stream whose client does not read it")
		call.Abort(errStalled)
		ended = true
	}
	return ended
}

func (s *stalls) close(u *unsent) {
	s.config.Logger.Info().Str("client", u.conn.remote).Int64("bytes", u.bytes.Load()).Msg("closed a gRPC connection that does not read its responses")
	go func() { _ = u.conn.Close() }() // crypto/tls may wait for the client to take its alert
}

func (s *stalls) list() []*unsent {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.watched))
}

func (s *stalls) reschedule() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scheduled = len(s.watched) > 0
	if s.scheduled {
		time.AfterFunc(stallCheck, s.check)
	}
}
