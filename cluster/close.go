package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

const (
	peerCloseTimeout = 500 * time.Millisecond
)

// Close stops the member in order: leaderships are handed over, whoever waits
// inside is told, raft stops, and then the stores are flushed and closed, by
// us and last, since Dragonboat may not get to it (engine §6.11). The API is
// to be closed before.
func (n *Node) Close() error {
	n.closing.Do(func() { n.closeErr = n.close() })
	return n.closeErr
}

func (n *Node) close() error {
	if n.life.HaltErr() != nil {
		return n.abandon() // others of Dragonboat's goroutines may meet the error only now: they halt, too
	}
	if n.lock != nil {
		if err := checkLocked(n.cfg.DataDir, n.lock); err != nil {
			n.life.Halt(err)
			return errors.Join(err, n.abandon())
		}
	}
	n.leavePanics()
	if n.life.Reached(lifecycle.Serving) {
		leadership.HandOver(n.raftGroups(), n.others(), n.transport)
	}
	n.life.Enter(lifecycle.Closing)
	n.stop()
	for _, hub := range n.keys.Hubs() {
		hub.Close()
	}
	var errs []error
	if n.nh != nil {
		errs = append(errs, n.nh.Close())
	}
	if n.server != nil {
		ctx, cancel := context.WithTimeout(context.Background(), peerCloseTimeout)
		_ = n.server.Close(ctx) // what is left are connections of others, which end with the process
		cancel()
		errs = append(errs, n.transport.Close())
	}
	n.wg.Wait()
	for _, g := range n.keys.Groups {
		errs = append(errs, g.Store.Close())
	}
	if n.lock != nil {
		raftRooms.Delete(raftRoomOf(n.cfg.DataDir))
		errs = append(errs, n.lock.Close())
	}
	return errors.Join(errs...)
}

// abandon lets go of what others could wait for. Raft and the stores stay as they are: goroutines that have met an error of
// the disk hold locks in them, and closing would write.
func (n *Node) abandon() error {
	n.stop()
	for _, hub := range n.keys.Hubs() {
		hub.Close()
	}
	var errs []error
	if n.server != nil {
		ctx, cancel := context.WithTimeout(context.Background(), peerCloseTimeout)
		_ = n.server.Close(ctx)
		cancel()
	}
	if n.lock != nil {
		errs = append(errs, n.lock.Close())
	}
	return errors.Join(errs...)
}

// raftGroups lists the meta group and the key groups.
func (n *Node) raftGroups() []*replica.Replica {
	return append([]*replica.Replica{n.metaGroup}, n.keys.Replicas()...)
}

// others lists the ids of the other members.
func (n *Node) others() []uint64 {
	var ids []uint64
	for _, m := range n.meta.members() {
		if m.ID != n.id.MemberID {
			ids = append(ids, m.ID)
		}
	}
	return ids
}
