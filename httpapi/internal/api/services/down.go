package services

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// This file reads and writes the records of instances that are down (internal/service/DESIGN.md, "Down records").
//
// Nothing here checks permissions: a record belongs to its instance, whose owner may have a permission for only the
// instance's own key.

// expiryWindow is how many indexes back a member looks for an expiry that has no record yet. Records normally follow
// within seconds, and each new instance pays for this search.
const expiryWindow = 10_000

// downRecord is a stored service.DownRecord.
type downRecord struct {
	service.DownRecord
	instance service.Instance
	node     *store.Node
}

func downKey(instance store.Key) store.Key {
	return instance.Parent().Child(service.DownName).Child(instance.Name())
}

// node returns the node at a key from the member's own copy, or nil.
func (s *Server) node(ctx context.Context, key store.Key) (*store.Node, error) {
	return nodeIn(s.source.Get(ctx, cluster.Read{Key: key}))
}

// nodeIn returns the node in the result of a read, or nil if there is none.
func nodeIn(a cluster.Answer, err error) (*store.Node, error) {
	if hasCode(err, store.CodeKeyNotFound, store.CodeNotDir) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if a.Tree != nil {
		a.Tree.Close()
	}
	return a.Event.Node, nil
}

// readDown returns the record of an instance from the member's own copy, or nil if it has no valid one.
func (s *Server) readDown(ctx context.Context, instance store.Key) (*downRecord, error) {
	n, err := s.node(ctx, downKey(instance))
	if n == nil {
		return nil, err
	}
	record, in, invalid := service.ParseDownRecord(instance.Name(), n.Value)
	if invalid != nil {
		return nil, nil
	}
	return &downRecord{record, in, n}, nil
}

// lastKnown is readDown for an instance that a quorum has just found missing at index. If it has expired and has no
// record yet, lastKnown writes that first. So its callers need not care whether the leader was faster.
func (s *Server) lastKnown(ctx context.Context, instance store.Key, index uint64) (*downRecord, error) {
	e, err := s.unrecordedExpiry(ctx, instance, index-min(index, expiryWindow))
	if e != nil && !s.isOld(e) {
		err = s.recordExpiry(ctx, e)
	}
	if err != nil {
		return nil, err
	}
	return s.readDown(ctx, instance)
}

// isOld reports whether the record of an expiry would have ended by now.
func (s *Server) isOld(expiry *store.Event) bool {
	return s.config.Now().Sub(time.Unix(0, expiry.Prev.Expiration)) > service.DownFor
}

// unrecordedExpiry returns the last event of an instance above the index after, if that is an expiry and the instance's
// record has not changed since. So a record that somebody has removed is not written again.
func (s *Server) unrecordedExpiry(ctx context.Context, instance store.Key, after uint64) (*store.Event, error) {
	e, err := s.lastEvent(ctx, instance, after)
	if e == nil || e.Action != store.ActionExpire || e.Node.Key != instance || e.Prev.Dir {
		return nil, err
	}
	if later, err := s.lastEvent(ctx, downKey(instance), e.Index); later != nil || err != nil {
		return nil, err
	}
	return e, nil
}

func (s *Server) lastEvent(ctx context.Context, key store.Key, after uint64) (*store.Event, error) {
	a, err := s.source.Get(ctx, cluster.Read{Key: key, History: &store.RevisionQuery{Limit: 1, After: after}})
	if err != nil || len(a.History.Revisions) == 0 {
		return nil, err
	}
	return a.History.Revisions[0].Event, nil
}

// recordExpiry writes the record of an instance that has expired, unless it has returned, its service is gone or
// another member was faster.
func (s *Server) recordExpiry(ctx context.Context, e *store.Event) error {
	key := e.Node.Key
	if _, invalid := service.Parse(key.Name(), e.Prev.Value); invalid != nil {
		return nil // it was no instance
	}
	outdated, err := s.node(ctx, downKey(key))
	if err != nil || (outdated != nil && outdated.ModifiedIndex > e.Index) {
		return err
	}
	outage := service.Outage{Reason: service.ReasonExpired, Since: shownTime(time.Unix(0, e.Prev.Expiration))}
	write := setDown(key, service.DownRecord{Value: e.Prev.Value, Outage: outage}, outdated)
	_, err = s.config.Member.Do(ctx, s.command(write, unchanged(key, nil), store.Command{Op: store.OpCheck, Key: key.Parent()}), 0)
	if isConflict(err) || hasCode(err, store.CodeNotDir, store.CodeNotFile) { // or other keys are in the way
		return nil
	}
	if err == nil {
		s.trimDown(ctx, key.Parent())
	}
	return err
}

// setDown returns the write of an instance's record in place of old, which may be nil.
func setDown(instance store.Key, r service.DownRecord, old *store.Node) store.Command {
	cmd := replace(downKey(instance), jsonText(r), old)
	cmd.HasTTL, cmd.TTL = true, coord.Seconds(service.DownFor)
	return cmd
}

// trimDown removes the records of a service beyond service.MaxDown, those that were written first, and their
// directory if it is empty. A failure does no harm, because the next write in that directory trims it again.
func (s *Server) trimDown(ctx context.Context, dir store.Key) {
	dir = dir.Child(service.DownName)
	a, err := s.source.Get(ctx, cluster.Read{Key: dir})
	if err != nil || a.Tree == nil {
		return
	}
	var records []store.Command
	e, err := a.Tree.Next()
	for ; e != nil; e, err = a.Tree.Next() {
		records = append(records, remove(&e.Node))
	}
	a.Tree.Close()
	switch excess := min(len(records)-service.MaxDown, store.MaxBatchOps); {
	case err != nil:
	case len(records) == 0:
		s.removeIfEmpty(ctx, dir)
	case excess > 0:
		slices.SortFunc(records, func(a, b store.Command) int { return cmp.Compare(a.PrevIndex, b.PrevIndex) })
		_, _ = s.config.Member.Do(ctx, s.command(records[:excess]...), 0)
	}
}

// removeIfEmpty tidies a hidden directory away, so that it does not keep users from removing its parent.
func (s *Server) removeIfEmpty(ctx context.Context, dir store.Key) {
	_, _ = s.config.Member.Do(ctx, s.command(store.Command{Op: store.OpDelete, Key: dir, Dir: true}), 0)
}

func shownTime(t time.Time) time.Time { return t.UTC().Truncate(time.Second) }

func jsonText(record any) string {
	text, _ := json.Marshal(record) // records have only strings, numbers and times
	return string(text)
}
