package v3api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/v3kv"
)

const (
	noWatch        = -1        // the id in a response that belongs to no single watch
	unreadRequests = 16        // how many requests of a stream are read ahead
	keptEvents     = 1024      // the capacity up to which a stream keeps its array of events
	fragmentMargin = 512 << 10 // by how much a fragment may be larger than a request, as in etcd

	responseBytes, tagBytes = 64, 6 // at most, for the fields around the events of a response and around each event
)

// watchService is etcd's service Watch (docs/internals/v3-contract.md §6).
type watchService struct {
	pb.UnsafeWatchServer
	*Services
}

// watchStream is one call of Watch. Every response is sent from this file. watchSet and progress keep
// state for it, and never call it.
type watchStream struct {
	services *Services
	space    v3kv.Space
	stream   pb.Watch_WatchServer
	call     *openCall // its wake starts a round
	requests chan *pb.WatchRequest

	watches  watchSet
	rights   access.V3Rights // which allow all of watches
	progress progress

	// Reused from one response or round to the next. Encodings do not keep what they are sent.
	header   *pb.ResponseHeader // of this round
	present  int64              // the member's revision when the round began
	response pb.WatchResponse
	events   []*mvccpb.Event
}

// Watch serves all watches of a stream with two goroutines. One only receives. The other does
// everything else, in rounds, so responses are in order without further means.
func (s watchService) Watch(stream pb.Watch_WatchServer) error {
	space, err := s.member.Flat()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	call := ctx.Value(openCallKey{}).(*openCall)
	ws := &watchStream{services: s.Services, space: space, stream: stream, call: call, requests: make(chan *pb.WatchRequest, unreadRequests)}
	ws.watches.init(&s.config, call.wake, clientOf(ctx))
	defer ws.watches.close()
	defer ws.progress.close()
	defer context.AfterFunc(ctx, call.wake.Wake)()
	go func() {
		if err := ws.receive(ctx); !errors.Is(err, io.EOF) { // a stream that is half closed lives on
			cancel(err)
		}
	}()
	for {
		if <-call.wake; ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := ws.round(); err != nil {
			return err
		}
	}
}

// receive passes the client's requests on until the stream or ctx ends.
func (s *watchStream) receive(ctx context.Context) error {
	for {
		r, err := s.stream.Recv()
		if err != nil {
			return err
		}
		select {
		case s.requests <- r:
			s.call.wake.Wake()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// round responds to the requests that have arrived, and sends one response to each watch that is due.
// Watches that lag get as much time as the others took, and at least one turn. So neither starves.
func (s *watchStream) round() error {
	s.watches.mu.Lock()
	defer s.watches.mu.Unlock()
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
	s.progress.plan(s.space, &s.watches, s.present)

	var began time.Time
	if s.watches.anyLagging() {
		began = time.Now()
	}
	if err := s.serveWoken(); err != nil {
		return err
	}
	if s.watches.anyLagging() {
		if err := s.serveLagging(began); err != nil {
			return err
		}
	}
	revision, owed := s.progress.takeReady()
	for range owed {
		if err := s.send(&pb.WatchResponse{WatchId: noWatch}, revision); err != nil {
			return err
		}
	}
	return nil
}

// handle responds to one request. As in etcd, one of an unknown kind is ignored.
func (s *watchStream) handle(r *pb.WatchRequest) error {
	switch {
	case r.GetCreateRequest() != nil:
		return s.create(r.GetCreateRequest())
	case r.GetCancelRequest() != nil:
		if id := r.GetCancelRequest().WatchId; s.watches.cancel(id) {
			return s.send(&pb.WatchResponse{WatchId: id, Canceled: true}, s.present)
		}
	case r.GetProgressRequest() != nil:
		s.progress.ask(s.present)
	}
	return nil
}

func (s *watchStream) create(r *pb.WatchCreateRequest) error {
	if reason := s.rejectReason(r); reason != "" {
		return s.send(&pb.WatchResponse{WatchId: noWatch, Created: true, Canceled: true, CancelReason: reason}, s.present)
	}
	id := s.watches.claimID(r.WatchId)
	created := &pb.WatchResponse{WatchId: id, Created: true}
	w, err := s.watches.add(s.space, id, r)
	if errors.Is(err, rpctypes.ErrGRPCCompacted) {
		if err := s.send(created, s.present); err != nil {
			return err
		}
	}
	if err != nil {
		return s.fail(id, err)
	}
	w.sampled = s.services.config.Monitor.Watch(s.call.source(r))
	s.progress.replan()
	return s.send(created, w.Revision())
}

// rejectReason returns why no watch can be created for r, in etcd's words, or "".
func (s *watchStream) rejectReason(r *pb.WatchCreateRequest) string {
	n := watchNeed(r)
	switch forbidden := n.authorize(&s.rights); {
	case r.StartRevision < 0:
		return rpctypes.ErrCompacted.Error()
	case forbidden != nil:
		return forbidden.Error() // with gRPC's prefix: clients compare the whole text before they log in again
	case len(r.RangeEnd) > 0 && !keyrange.IsOpen(r.RangeEnd) && bytes.Compare(r.Key, r.RangeEnd) >= 0:
		return "mvcc: watcher range is empty"
	case r.WatchId != 0 && s.watches.byID[r.WatchId] != nil:
		return "mvcc: duplicate watch ID provided on the WatchStream"
	}
	return ""
}

// serveWoken serves the watches that became due, and queues those of them that lag.
func (s *watchStream) serveWoken() error {
	woken := s.watches.takeWoken()
	defer clear(woken)
	for _, w := range woken {
		if w.ended {
			continue
		}
		if w.Lagging() {
			s.watches.pushLagging(w)
			s.progress.replan() // the others shall not be held back for it
		} else if err := s.serve(w); err != nil {
			return err
		}
	}
	return nil
}

// serveLagging serves lagging watches for as long as has passed since began, or one if that is zero.
func (s *watchStream) serveLagging(began time.Time) error {
	var until time.Time
	if !began.IsZero() {
		until = time.Now().Add(time.Since(began))
	}
	for more := true; more; more = s.watches.anyLagging() && time.Now().Before(until) {
		if w := s.watches.popLagging(); !w.ended {
			if err := s.serveFromHistory(w); err != nil {
				return err
			}
		}
	}
	s.call.wake.Wake() // for the others, and for a progress request that has waited for these
	return nil
}

// serveFromHistory is serve for a watch that lags. Its events will be copies of its own, so it reads them only when it may
// send them. Otherwise, each of hundreds of slow watchers would hold a large value while it waits for its turn.
func (s *watchStream) serveFromHistory(w *watch) error {
	if s.call.paced == nil {
		return s.serve(w)
	}
	s.watches.beginWait()
	err := s.call.paced.ReserveTurn()
	s.watches.endWait()
	if err != nil {
		return err
	}
	defer s.call.paced.ReleaseTurn()
	return s.serve(w)
}

// serve polls w once, and sends its events, or else the notification that it is owed.
func (s *watchStream) serve(w *watch) error {
	upTo := s.progress.limit()
	events, err := w.poll(s.events, upTo)
	large, isLarge := errors.AsType[*v3kv.RevisionError](err)
	if err != nil && !isLarge {
		s.watches.remove(w)
		return s.fail(w.id, err)
	}
	s.progress.polled(w)
	var revision int64 // of the header; some clients resume from it, so no event up to it may be unsent
	if w.replaying {
		revision = min(w.Position(), upTo)
		w.replaying = revision < w.Revision()
	}
	if len(events) == 0 && !isLarge {
		if !w.idle || w.replaying || w.floor > s.present || w.Lagging() { // none while far behind, or before its start
			return nil
		}
		w.idle = false
		return s.send(&pb.WatchResponse{WatchId: w.id}, min(w.Position(), upTo))
	}
	if err := s.authorize(); err != nil || w.ended {
		clear(events)
		return err
	}
	if isLarge {
		return s.sendLarge(w, large, max(revision, large.Number))
	}
	w.active, w.idle = true, false
	err = s.sendEvents(w, events, max(revision, events[len(events)-1].Kv.ModRevision))
	if clear(events); cap(events) <= keptEvents {
		s.events = events[:0]
	}
	return err
}

// sendEvents sends events in one response, or in fragments if w has asked for that.
func (s *watchStream) sendEvents(w *watch, events []*mvccpb.Event, revision int64) error {
	r := &s.response
	r.WatchId = w.id
	for len(events) > 0 {
		n := len(events)
		if w.fragment && n > 1 {
			n = fitting(events, s.fragmentBytes())
		}
		r.Events, r.Fragment, events = events[:n], n < len(events), events[n:]
		s.services.countSent(w.sampled, r)
		if err := s.send(r, revision); err != nil {
			return err
		}
	}
	r.Events = nil
	return nil
}

// sendLarge is sendEvents for a revision that is read while it is sent. The client gets the same responses.
func (s *watchStream) sendLarge(w *watch, large *v3kv.RevisionError, revision int64) error {
	if s.call.paced != nil {
		s.call.paced.ReleaseTurn() // the reader may wait for streams that need a turn
	}
	reader, err := s.services.OpenRevision(s.call.ctx, large)
	if err != nil {
		s.watches.remove(w)
		return s.fail(w.id, err)
	}
	defer reader.Close()
	limit := math.MaxInt
	if w.fragment {
		limit = s.fragmentBytes()
	}
	responses, err := planResponses(reader, limit)
	if err != nil || len(responses) == 0 { // the filters may leave nothing
		return err
	}
	w.active, w.idle = true, false
	s.header.Revision = revision
	s.watches.beginWait()
	defer s.watches.endWait()
	for i, r := range responses {
		r.Rest = &pb.WatchResponse{Header: s.header, WatchId: w.id, Fragment: i < len(responses)-1}
		w.sampled.AddBytes(r.EventBytes)
		if err := s.stream.SendMsg(&r); err != nil {
			return err
		}
	}
	return nil
}

func (s *watchStream) fragmentBytes() int { return s.services.config.MaxRequestBytes + fragmentMargin }

// fitting returns how many of events fit into a response of limit bytes, and at least 1.
func fitting(events []*mvccpb.Event, limit int) int {
	size := responseBytes
	for i, e := range events {
		if size += tagBytes + proto.Size(e); size >= limit {
			return max(i, 1)
		}
	}
	return len(events)
}

// fail tells the client that a compaction has ended the watch id. Any other error of a watch ends
// the stream, and is returned.
func (s *watchStream) fail(id int64, err error) error {
	if errors.Is(err, v3kv.ErrWatchEnded) {
		return rpctypes.ErrGRPCStopped
	}
	compacted, ok := errors.AsType[*v3kv.CompactedError](err)
	if !ok {
		return err
	}
	s.watches.markCompacted(id)
	return s.send(&pb.WatchResponse{WatchId: id, Canceled: true, CompactRevision: compacted.Revision}, 0)
}

// authorize brings s.rights up to date, and cancels the watches that they no longer allow. Events that
// were polled before it may be sent to the others: no revocation had been acknowledged when they were written.
func (s *watchStream) authorize() error {
	rights, current := s.call.caller.LocalRights()
	if !current {
		var err error
		s.watches.beginWait() // events pile up as behind a client that does not read
		rights, err = s.call.caller.AwaitRights(s.call.ctx)
		if s.watches.endWait(); err != nil {
			return err
		}
	}
	if errors.Is(rights.NoKeys, access.ErrV3KeysLocked) {
		return rights.NoKeys
	}
	if s.rights.AllKeys && rights.Guest || (s.rights.AllKeys || s.rights.Guest) && errors.Is(rights.NoKeys, rpctypes.ErrGRPCUserEmpty) {
		return errAuthEnabled
	}
	changed := rights.Version != s.rights.Version
	if s.rights = rights; !changed {
		return nil
	}
	ids, reason := s.watches.removeForbidden(&s.rights)
	if reason == nil {
		return nil
	}
	slices.Sort(ids)
	for _, id := range ids {
		if err := s.send(&pb.WatchResponse{WatchId: id, Canceled: true, CancelReason: reason.Error()}, s.present); err != nil {
			return err
		}
	}
	return s.rights.NoKeys // a caller that is no longer accepted needs a new stream for other credentials
}

// send sends r with a header that has revision.
func (s *watchStream) send(r *pb.WatchResponse, revision int64) error {
	r.Header = s.header
	r.Header.Revision = revision
	s.watches.beginWait()
	defer s.watches.endWait()
	return s.stream.Send(r)
}
