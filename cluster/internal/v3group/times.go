package v3group

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/internal/util/timefmt"
	"github.com/witan-kv/witan/store/timeindex"
)

// RevisionAt implements v3kv.Times.
func (s *Group) RevisionAt(ctx context.Context, text string) (int64, time.Time, error) {
	at, err := timefmt.Parse(text, s.cfg.WallClock(), time.UTC)
	if err != nil {
		return 0, at, status.Error(codes.InvalidArgument, err.Error())
	}
	// A member that lags would take the changes that it lacks for a quiet time.
	if err := s.linearize(ctx); err != nil {
		return 0, at, err
	}
	h, err := s.Store.Times()
	if err != nil {
		return 0, at, memberError(err)
	}
	defer h.Release()
	revision, err := h.Find(timeindex.Query{At: at, Now: s.cfg.WallClock(), Started: s.started}, "revision")
	return int64(revision), at, memberError(err)
}

// TimeOf implements v3kv.Times.
func (s *Group) TimeOf(revision int64) (time.Time, error) {
	h, err := s.Store.Times()
	if err != nil {
		return time.Time{}, memberError(err)
	}
	defer h.Release()
	stamps, err := h.Read(max(uint64(revision), h.First), min(uint64(revision), h.Last), 1)
	if len(stamps) == 0 || stamps[0].Time == 0 {
		return time.Time{}, memberError(err)
	}
	return time.UnixMilli(stamps[0].Time), nil
}
