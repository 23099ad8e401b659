package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store/v3kv"
)

// This file handles the member's own record: it publishes it at the start, and notices its removal.

// removalPoll is how often a leaving member asks whether its removal is complete.
const removalPoll = 200 * time.Millisecond

// Publish records this start of the member in the table. processNonce must be the same in all calls
// of one process. Retrying does not help after ErrLeaving, ErrExpelled, ErrOtherInstance or ErrRolledBack.
func (m *Manager) Publish(ctx context.Context, name string, clientURLs []string, processNonce uint64) error {
	_, err := m.propose(ctx, &command{
		Op: opPublish, ID: m.Identity.MemberID, Name: name, ClientURLs: slices.Sorted(slices.Values(clientURLs)),
		Instance: m.Identity.Instance, Boots: m.Identity.Boots, Nonce: processNonce,
		OffersV3: m.Offered >= formats.ClusterGroups, Version: m.Offered,
	})
	switch {
	case errors.Is(err, ErrMemberRemoved) && !m.State.removed(m.Identity.MemberID):
		return ErrLeaving
	case errors.Is(err, ErrMemberRemoved), errors.Is(err, ErrNoMember):
		return m.RemovedError()
	case err != nil:
		return fmt.Errorf("cluster: publish this member: %w", err)
	}
	m.Directory.published.Store(true)
	return nil
}

// WatchRemovals closes the connections of members that the table no longer admits, and marks Life
// when this member itself is removed. It runs until then, or until ctx ends.
func (m *Manager) WatchRemovals(ctx context.Context) {
	for {
		changed := m.State.Changed()
		m.Transport.Recheck()
		m.Directory.forgetRemoved()
		self, known := m.State.Record(m.Identity.MemberID)
		if m.State.removed(m.Identity.MemberID) || known && self.Leaving && m.removalConfirmed(ctx) {
			m.NoteRemoval(nil)
			return
		}
		var again <-chan time.Time
		if self.Leaving {
			again = time.After(removalPoll)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
			return
		}
	}
}

// CheckStaying declines a write once this member's removal has begun. A group may drop the member at any moment,
// and it would never learn the outcome.
func (m *Manager) CheckStaying() error {
	if self, _ := m.State.Record(m.Identity.MemberID); self.Leaving || m.Life.IsRemoved() {
		return v3kv.Declined("the member is leaving the cluster and has done nothing; send the request to another one", time.Second)
	}
	return nil
}

// AwaitRemoval waits until another member confirms that this one was removed, and then returns
// RemovedError. The confirmation may need an election first.
func (m *Manager) AwaitRemoval(ctx context.Context) error {
	for !m.removalConfirmed(ctx) {
		select {
		case <-time.After(removalPoll):
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-m.Life.Stopped():
			return replica.ErrStopped
		}
	}
	return m.RemovedError()
}

// removalConfirmed asks the other members whether this one was removed. The local table cannot
// tell, because the last step of a removal is committed after the member has left the meta group.
func (m *Manager) removalConfirmed(ctx context.Context) bool {
	return slices.ContainsFunc(m.Directory.OtherIDs(), func(other uint64) bool {
		return errors.Is(m.Transport.Probe(ctx, other), peer.ErrExpelled)
	})
}

// NoteRemoval stops this member, which was removed. refusal is what another member has said, or nil. A replacement
// is a failure, because no operator has asked for it.
func (m *Manager) NoteRemoval(refusal error) {
	if errors.Is(refusal, peer.ErrReplaced) {
		m.toldReplaced.Store(true)
	}
	if err := m.RemovedError(); errors.Is(err, peer.ErrReplaced) {
		m.Life.Fail(err)
	} else {
		m.Life.MarkRemoved()
	}
}

// replacedError is the ErrExpelled of a member that was replaced.
type replacedError uint64

func (id replacedError) Error() string {
	return fmt.Sprintf("cluster: member %x was replaced, and so removed from the cluster: a process without data has started at its address, "+
		"as happens with a wrong --data-dir or working directory, or a disk that is not mounted; stop that process if it runs, "+
		"move this data directory aside, and start again with the same flags", uint64(id))
}

func (replacedError) Unwrap() []error { return []error{ErrExpelled, peer.ErrReplaced} }

// RemovedError returns ErrExpelled with the id of this member. It may be peer.ErrReplaced too.
func (m *Manager) RemovedError() error {
	if m.toldReplaced.Load() || m.State.replaced(m.Identity.MemberID) {
		return replacedError(m.Identity.MemberID)
	}
	return fmt.Errorf("%w: %x", ErrExpelled, m.Identity.MemberID)
}
