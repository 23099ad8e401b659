package membership

import (
	"context"
	"fmt"

	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/formats"
)

// This file has the table's rules for the cluster's version. Package upgrade decides when it rises.

// ClusterVersion returns the version of the cluster.
func (t *Table) ClusterVersion() int { return max(t.Version, formats.ClusterInitial) }

// ClusterVersion returns the version of the cluster, as far as this member has applied the log.
func (s *State) ClusterVersion() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.table.ClusterVersion()
}

// metaFormat returns the format of a snapshot. Below the version that introduces a format, the table has
// none of its fields.
func (t *Table) metaFormat() int {
	switch {
	case t.ClusterVersion() < formats.ClusterGroups:
		return formats.MetaPlain
	case t.FirstNumber != 0 || t.auth().V3.Unified:
		return formats.MetaRenumbered
	}
	return formats.MetaVersioned
}

// MayHaveData reports whether the cluster has accepted a process as this member, so that the version
// must wait for it. Others are checked when they come: an added member by Join, and an initial member by
// Directory.Admit.
func (r *Record) MayHaveData() bool { return r.Instance != 0 || r.Started() }

// IsInitialMember reports whether the cluster began with this member. It can start without asking anybody.
func (r *Record) IsInitialMember() bool { return r.AddNonce == 0 }

// Promise makes Admit reject an initial member that has never started, unless its binary supports version. The
// version does not wait for such an initial member, so it must get no entry once this member has promised.
func (m *Manager) Promise(version int) {
	m.Directory.promised.Store(int64(version))
	m.Transport.Recheck()
}

// DirectoryVersion returns the version whose formats the data directory may have: the cluster has risen to it,
// and the directory requires it. A promise alone can be taken back.
func (m *Manager) DirectoryVersion() int {
	return min(m.State.ClusterVersion(), int(m.Directory.promised.Load()))
}

// checkPromise is the rule of Manager.Promise. Its error does not stop the other member, because the
// table may be stale and the version may not rise after all.
func (d *Directory) checkPromise(r *Record, supported int) error {
	if version := int(d.promised.Load()); !r.MayHaveData() && supported < version {
		return fmt.Errorf("cluster: the cluster is rising to version %d, which the binary of member %x does not support", version, r.ID)
	}
	return nil
}

// raise sets the cluster's version, if the command has the promise of every member that may have
// data. A promise names a start of its member, and a later start voids it.
func (t *Table) raise(cmd *command) result {
	if cmd.Version <= t.ClusterVersion() {
		return result{status: done}
	}
	for id, r := range t.Members {
		if boots, ok := cmd.Promises[id]; r.MayHaveData() && (!ok || boots != r.Boots) {
			return result{status: promiseMissing, reason: peer.Target(id)}
		}
	}
	if cmd.Unified && t.ClusterVersion() == formats.ClusterInitial {
		t.V3Auth = t.V3Auth.WithUnified(true) // v3 has had no keys or users, so this changes no answer, and needs no confirmation
	}
	t.Version = cmd.Version
	return result{status: done}
}

// Raise sets the cluster's version. promises maps each member that has promised this version to the
// boot count of the process that did. The caller must have all of them: a member that does not know
// the command must never find it in the log.
func (m *Manager) Raise(ctx context.Context, version int, promises map[uint64]uint64) error {
	unified := version >= formats.ClusterContinuity && m.State.isFresh()
	_, err := m.propose(ctx, &command{Op: opRaise, Version: version, Promises: promises, Unified: unified})
	return err
}

// checkSupport returns an error unless a binary that supports the given version can be a member. The
// error wraps peer.ErrTooOld if the binary cannot read the cluster's formats.
func (s *State) checkSupport(supported int) error {
	supported = max(supported, formats.ClusterInitial)
	if version := s.ClusterVersion(); supported < version {
		return fmt.Errorf("%w: the cluster has version %d, and the binary supports %d; install the release that the other members run",
			peer.ErrTooOld, version, supported)
	}
	return peer.CheckRelease(supported)
}
