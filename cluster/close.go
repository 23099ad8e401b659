package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// peerCloseTimeout is how long Close waits for requests on the peer port.
const peerCloseTimeout = 500 * time.Millisecond

// Close stops the member. It hands over its leaderships, fails waiting requests with ErrStopped,
// stops raft, and then flushes and closes the stores. After a disk error, before or during the
// call, it skips what is left of that and returns the error.
// The caller should stop serving clients first. Further calls return the result of the first.
func (n *Node) Close() error { return n.closeOnce() }

func (n *Node) close() error {
	if n.lock != nil {
		if err := n.lock.Check(); err != nil {
			n.life.Halt(err)
		}
	}
	var errs []error
	for _, part := range []func() error{n.handOver, n.closeRaft, n.closeStores} {
		errs = append(errs, n.unlessHalted(part))
	}
	if err := n.life.HaltErr(); err != nil {
		return errors.Join(err, n.abandon())
	}
	if n.lock != nil {
		errs = append(errs, n.lock.Close())
	}
	return errors.Join(errs...)
}

// handOver moves this member's leaderships to others, as far as they accept. It never fails.
func (n *Node) handOver() error {
	if n.life.Reached(lifecycle.Serving) {
		leadership.HandOver(n.replicas(), n.peers.OtherVoterIDs(), n.transport)
	}
	return nil
}

// closeRaft stops everything that uses the stores: requests, raft, the peer port and background work.
func (n *Node) closeRaft() error {
	n.stopServing()
	var errs []error
	if n.nh != nil {
		errs = append(errs, n.nh.Close())
	}
	if n.server != nil {
		closePeerServer(n.server)
		errs = append(errs, n.transport.Close())
	}
	n.wg.Wait()
	return errors.Join(errs...)
}

// closeStores is needed because Dragonboat does not always close its state machines (docs/internals/libraries.md §6.3).
func (n *Node) closeStores() error {
	var errs []error
	for _, g := range n.groups.all() {
		errs = append(errs, g.store.Close())
	}
	return errors.Join(errs...)
}

// abandon closes a halted member. Raft and the stores stay open, because closing them would write,
// and because halted goroutines hold locks in them. The handler for Dragonboat's panics stays too:
// more of its goroutines may still meet the disk error.
func (n *Node) abandon() error {
	n.stopServing()
	if n.server != nil {
		closePeerServer(n.server)
	}
	return n.lock.Close()
}

// stopServing ends waiting requests, watches and background work. It does not wait for them.
func (n *Node) stopServing() {
	n.life.Enter(lifecycle.Closing)
	n.stop()
	for _, hub := range n.keys.Hubs() {
		hub.Close()
	}
	if space := n.flat.Load(); space != nil {
		space.Hub.Close()
	}
}

func closePeerServer(s *peer.Server) {
	ctx, cancel := context.WithTimeout(context.Background(), peerCloseTimeout)
	defer cancel()
	_ = s.Close(ctx) // the remaining connections end with the process
}
