package v3api

import (
	"context"
	"errors"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/internal/util/timefmt"
	"github.com/witan-kv/witan/store/timeindex"
)

// RevisionAt is [v3kv.Times.RevisionAt] for a caller who may read some key. A time before the history has the code OutOfRange.
func (s *Services) RevisionAt(ctx context.Context, text string) (revision int64, at time.Time, _ error) {
	space, err := s.member.Flat()
	if err != nil {
		return 0, at, err
	}
	revision, at, err = space.RevisionAt(ctx, text)
	if outside, ok := errors.AsType[*timeindex.RangeError](err); ok && outside.Future {
		err = status.Error(codes.InvalidArgument, err.Error())
	} else if ok {
		err = status.Error(codes.OutOfRange, err.Error())
	}
	return revision, at, err
}

// TimeOf returns when a revision was made, or "" if that cannot be told. The time only adorns a read that has succeeded.
func (s *Services) TimeOf(revision int64) string {
	if space, err := s.member.Flat(); err == nil {
		if at, err := space.TimeOf(revision); err == nil && !at.IsZero() {
			return timefmt.Format(at, time.UTC)
		}
	}
	return ""
}

// answerTimes responds to the questions in the metadata of a Range; see timefmt.RevisionAtKey.
func (s *Services) answerTimes(ctx context.Context, r *pb.RangeRequest) error {
	answer := func(key, value string) {
		_ = grpc.SetHeader(ctx, metadata.Pairs(key, value)) // a call over JSON has no such header
	}
	if asked := metadata.ValueFromIncomingContext(ctx, timefmt.RevisionAtKey); len(asked) > 0 {
		revision, _, err := s.RevisionAt(ctx, asked[0])
		if err != nil {
			return err
		}
		answer(timefmt.RevisionAtKey, strconv.FormatInt(revision, 10))
	}
	if len(metadata.ValueFromIncomingContext(ctx, timefmt.TimeOfKey)) > 0 {
		answer(timefmt.TimeOfKey, s.TimeOf(r.Revision))
	}
	return nil
}
