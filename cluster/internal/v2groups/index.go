package v2groups

import (
	"context"
	"errors"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// ErrIndexTooHigh rejects an X-Etcd-Index that no member can have sent.
var ErrIndexTooHigh = errors.New("no member has come to the index in the X-Etcd-Index header yet; send the one of this cluster's last answer, or none")

// Frontier returns the highest frontier of all groups. No client has seen a higher index through
// this member.
func (k *Keyspace) Frontier() uint64 { return highestFrontier(k.Groups) }

func highestFrontier(groups []*Group) uint64 {
	var highest uint64
	for _, g := range groups {
		highest = max(highest, g.Store.Frontier())
	}
	return highest
}

// ClosedIndex returns the index up to which this member has the events of all groups.
func (k *Keyspace) ClosedIndex() uint64 {
	if k.merger == nil {
		return k.Groups[0].Store.Frontier()
	}
	return k.merger.merge.Closed()
}

// WaitClosed waits until the closed index reaches index, which must not be above Frontier. It needs
// a quorum in every group that is behind. If ctx ends first, it returns the cause.
func (k *Keyspace) WaitClosed(ctx context.Context, index uint64) error {
	if k.merger == nil {
		return nil
	}
	return k.merger.waitClosed(ctx, index)
}

// closeIndex tries to bring idle groups up to the others until ctx ends, and returns the closed index.
// The history above it must stay, because reads and watches of the root have not passed it.
func (k *Keyspace) closeIndex(ctx context.Context) uint64 {
	_ = k.WaitClosed(ctx, k.Frontier()) // without a quorum more history is kept
	return k.ClosedIndex()
}

// ReadIndex waits until every group has applied all entries that were committed before the call.
func (k *Keyspace) ReadIndex(ctx context.Context) error {
	return replica.ReadIndexAll(ctx, k.Replicas())
}

// SettledIndex returns a closed index that includes every write acknowledged before the call, by
// any member. After the request timeout it returns replica.ErrTimeout.
func (k *Keyspace) SettledIndex(ctx context.Context) (uint64, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, k.Groups[0].Timeout, replica.ErrTimeout)
	defer cancel()
	if err := k.ReadIndex(ctx); err != nil {
		return 0, err
	}
	if err := k.WaitClosed(ctx, k.Frontier()); err != nil {
		return 0, err
	}
	return k.ClosedIndex(), nil
}

// WaitSeen waits until Frontier reaches an index that a client claims to have seen.
//
// Every index in a response was committed, so this member has it after a ReadIndex. A higher one is
// rejected with ErrIndexTooHigh, because as a floor it would waste the indexes below it (docs/internals/design.md §3).
// A single group uses no floors, and seen is ignored.
func (k *Keyspace) WaitSeen(ctx context.Context, seen uint64) error {
	if k.merger == nil || seen <= k.Acknowledged() {
		return nil
	}
	if err := k.ReadIndex(ctx); err != nil {
		return err
	}
	if seen > k.Frontier() {
		return ErrIndexTooHigh
	}
	return nil
}
