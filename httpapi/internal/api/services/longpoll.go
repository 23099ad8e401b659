package services

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
)

// This file lets a Follower serve one long poll. The request says where the client's copy stands, so a member
// keeps nothing between two polls, and each may go to another member.

var errBehind = apierror.New(apierror.Unavailable,
	"this member is behind the list that you already have, and cannot catch up; ask another member").Retry(time.Second)

// catchUp makes sure that a long poll does not end with an older list than its client has. If the whole cluster is
// behind that list, the list came from a cluster that has been replaced, and the client needs the new one at once.
func (s *Server) catchUp(ctx context.Context, req request) (replaced bool, _ error) {
	if behind, err := s.isBehind(ctx, req); !behind || err != nil {
		return false, err
	}
	_, unconfirmed := s.fresh.Require(ctx, 0)
	if behind, err := s.isBehind(ctx, req); !behind || err != nil {
		return false, err
	}
	if unconfirmed != nil {
		return false, errBehind
	}
	return req.view != "", nil // without a view, the client may mean an index in the future
}

// isBehind reports whether the member's copy of either API is older than the client's list.
func (s *Server) isBehind(ctx context.Context, req request) (bool, error) {
	req.Quorum = false
	r, err := open(ctx, s.source, req.Query)
	if err != nil {
		return false, err
	}
	defer r.close()
	_, revision := parseView(req.view)
	inV3 := r.v3 != nil && req.Rights.open != access.V3 && r.v3.Header().Revision < revision
	return inV3 || r.v2.Index+1 < req.next(), nil
}

// resume follows a copy that any member has made: the result of q before the index next, with that view. Without
// an index or a revision, it watches that API from now on.
func (f *Follower) resume(ctx context.Context, q Query, next uint64, view string) error {
	f.query = Query{Rights: f.policy.RightsOf(ctx, f.grant()), Name: q.Name, Tags: q.Tags, Down: q.Down}
	digest, revision := parseView(view)
	if digest != f.query.Rights.digest() {
		return nil
	}
	index, err := f.watch(ctx, next, revision)
	if hasCode(err, store.CodeEventIndexCleared) || errors.As(err, new(*v3kv.CompactedError)) || errors.Is(err, v3kv.ErrWatchEnded) {
		f.Reset()
		return nil
	}
	// A member that is behind the copy would replace a service by an older one, and the events between the two
	// would never be watched.
	f.unknown = next == 0 || index < next-1 || f.v3 != nil && (revision == 0 || f.v3.Revision() < revision)
	return err
}

// finish is takeChanges for the end of a long poll with the query q, whose own read stands at present. The rights of q
// count, because those from grant may be out of date.
func (f *Follower) finish(ctx context.Context, q Query, present position) (*changeSet, error) {
	defer f.Reset()
	if !f.hasRights(q.Rights) {
		return nil, nil
	}
	changes, err := f.takeChanges(ctx)
	if changes == nil || err != nil {
		return nil, err
	}
	if f.v3 == nil {
		present.revision = 0 // the list has no key of v3
	}
	if q.Quorum && !changes.at.covers(present) {
		return nil, nil // the watchers have not yet got all that the quorum has confirmed
	}
	return changes, nil
}
