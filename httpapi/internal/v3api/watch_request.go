package v3api

import (
	"bytes"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/internal/flatapi"
)

const (
	// noWatch is the id in a response that belongs to no single watch.
	noWatch = -1
	// longKeys is the size of a watch's key and end from which they count in the memory budget.
	longKeys = 1 << 10
	// maxCompacted is how many compacted watches a stream remembers, to answer their cancels.
	maxCompacted = 1024
)

// handle answers one request. As in etcd, one of an unknown kind is ignored.
func (s *watchStream) handle(r *pb.WatchRequest) error {
	switch {
	case r.GetCreateRequest() != nil:
		return s.create(r.GetCreateRequest())
	case r.GetCancelRequest() != nil:
		return s.cancel(r.GetCancelRequest().WatchId)
	case r.GetProgressRequest() != nil:
		s.progress.ask(s.present)
	}
	return nil
}

// objection returns why no watch can be created for r, in etcd's words, or "".
func (s *watchStream) objection(r *pb.WatchCreateRequest) string {
	bounded := len(r.RangeEnd) > 0 && string(r.RangeEnd) != "\x00"
	n := watchNeed(r)
	switch forbidden := n.permit(&s.rights); {
	case r.StartRevision < 0:
		return rpctypes.ErrCompacted.Error()
	case forbidden != nil:
		return forbidden.Error() // with gRPC's prefix: clients compare the whole text before they log in again
	case bounded && bytes.Compare(r.Key, r.RangeEnd) >= 0:
		return "mvcc: watcher range is empty"
	case r.WatchId != 0 && s.watches[r.WatchId] != nil:
		return "mvcc: duplicate watch ID provided on the WatchStream"
	}
	return ""
}

func (s *watchStream) create(r *pb.WatchCreateRequest) error {
	if reason := s.objection(r); reason != "" {
		return s.send(&pb.WatchResponse{WatchId: noWatch, Created: true, Canceled: true, CancelReason: reason}, s.present)
	}
	id := r.WatchId
	if id == 0 {
		for s.watches[s.nextID] != nil || s.compacted[s.nextID] {
			s.nextID++
		}
		id = s.nextID
		s.nextID++
	}
	delete(s.compacted, id)
	created := &pb.WatchResponse{WatchId: id, Created: true}
	w, err := s.open(id, r)
	if errors.Is(err, rpctypes.ErrGRPCCompacted) {
		if err := s.send(created, s.present); err != nil {
			return err
		}
	}
	if err != nil {
		return s.fail(id, err)
	}
	return s.send(created, w.Revision())
}

// open adds a watch to the stream. A limit ends the whole stream with Unavailable, because only
// then do clients try again.
func (s *watchStream) open(id int64, r *pb.WatchCreateRequest) (*watch, error) {
	w := &watch{stream: s, id: id, need: watchNeed(r), fragment: r.Fragment, notify: r.ProgressNotify}
	if refused := s.config.Watches.OpenWatch(); refused != nil {
		return nil, refused
	}
	if size := len(r.Key) + len(r.RangeEnd); size >= longKeys && s.config.Memory != nil {
		if !s.memory.Take(size) {
			s.release(w)
			return nil, budget.ErrExhausted
		}
		w.memory = size
	}
	var err error
	if w.Watcher, err = s.space.Watch(r); err != nil {
		s.release(w)
		return nil, err
	}
	if w.floor = w.Revision(); r.StartRevision > 0 {
		w.floor, w.replaying = r.StartRevision-1, r.StartRevision <= w.Revision()
	}
	s.watches[id] = w
	s.cover(w)
	w.Wake()
	return w, nil
}

// release returns what w holds of the member's limits.
func (s *watchStream) release(w *watch) {
	s.config.Watches.CloseWatch()
	if w.memory > 0 {
		s.memory.Return(w.memory)
	}
}

// remove ends w. It may still be in a list of due watches.
func (s *watchStream) remove(w *watch) {
	w.ended = true
	w.Close()
	s.release(w)
	delete(s.watches, w.id)
	s.progress.floorStale = true
}

func (s *watchStream) cancel(id int64) error {
	if w := s.watches[id]; w != nil {
		s.remove(w)
	} else if !s.compacted[id] {
		return nil
	}
	delete(s.compacted, id)
	return s.send(&pb.WatchResponse{WatchId: id, Canceled: true}, s.present)
}

// fail tells the client that a compaction has ended the watch id. Any other error of a watch ends
// the stream, and is returned.
func (s *watchStream) fail(id int64, err error) error {
	if errors.Is(err, flatapi.ErrWatchEnded) {
		return rpctypes.ErrGRPCStopped
	}
	compacted, ok := errors.AsType[*flatapi.CompactedError](err)
	if !ok {
		return err
	}
	if s.compacted == nil || len(s.compacted) == maxCompacted {
		s.compacted = map[int64]bool{}
	}
	s.compacted[id] = true
	return s.send(&pb.WatchResponse{WatchId: id, Canceled: true, CompactRevision: compacted.Revision}, 0)
}
