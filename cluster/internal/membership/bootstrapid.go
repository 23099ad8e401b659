package membership

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/origin"
)

// Cluster and member ids are computed from the flags, as in etcd, so two bootstraps with the same
// flags share them. The bootstrap id tells them apart. It comes from the meta group's log
// (State.BootstrapID), and each member keeps it in its identity, because snapshots do not hold it.

// BootstrapID returns the bootstrap id of this member's cluster, or 0 while it is unknown.
func (d *Directory) BootstrapID() uint64 { return cmp.Or(d.bootstrapID.Load(), d.state.BootstrapID()) }

// Origin returns where the cluster's history begins.
func (d *Directory) Origin() (o origin.Origin) {
	if id := d.BootstrapID(); id != 0 {
		o.Founding = peer.Target(id)
	}
	if a := d.id.Ancestors; len(a) > 0 && a[len(a)-1] != 0 {
		o.Parent = peer.Target(a[len(a)-1])
	}
	if d.id.Lineage != "" {
		o.FirstIndex = max(d.id.FirstIndex, d.state.Table().FirstNumber)
	}
	return o
}

// LearnBootstrapID records a bootstrap id that is known to be this cluster's, unless there is one.
func (d *Directory) LearnBootstrapID(bootstrapID uint64) {
	d.bootstrapID.CompareAndSwap(0, bootstrapID)
}

// checkBootstrap returns an error if a member has sent the id of another bootstrap. A member that a
// recovery has removed passes with the id from before, so that it learns of its removal.
func (d *Directory) checkBootstrap(member, theirs uint64) error {
	own := d.BootstrapID()
	if own == 0 || theirs == 0 || own == theirs {
		return nil
	}
	if a := d.id.Ancestors; slices.Contains(d.id.Removed, member) && (len(a) == 0 || slices.Contains(a, 0) || slices.Contains(a, theirs)) {
		return nil
	}
	return fmt.Errorf("%w: member %x has founding %x, member %x has %x", peer.ErrOtherFounding, d.id.MemberID, own, member, theirs)
}

// Replay fills a new State from the snapshot and the committed entries of the meta group's stored
// log. It returns the raft index of the last command, or else of the snapshot.
func (s *State) Replay(log *raftlog.Log) (last uint64, err error) {
	if log.HasSnapshot() {
		if err := log.ReadSnapshot(func(r io.Reader) error { return s.RecoverFromSnapshot(r, nil, nil) }); err != nil {
			return 0, err
		}
		last = log.First - 1
	}
	err = log.Scan(log.First, log.Commit, func(index uint64, data []byte) error {
		last = index
		_, err := s.Update(sm.Entry{Index: index, Cmd: data})
		return err
	})
	return last, err
}
