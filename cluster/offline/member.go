package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store"
)

// member is the open data of a stopped member.
type member struct {
	id       *datadir.Identity
	storeCfg *groupstore.Config
	groups   []*group       // the key groups by number, then the added ones
	stores   []*store.Store // those of the key groups
	metaLog  *raftlog.Log
	host     *raftlog.Host

	meta      *membership.State // with all committed entries applied
	metaIndex uint64            // raft index of the last command or snapshot in meta
	// The same with the tail of the log. Its members do not count; see recover.go.
	loggedMeta      *membership.State
	loggedMetaIndex uint64

	damage Damage
}

// newMember returns a member of which nothing is open yet. beforeWrite may be nil.
func newMember(c *Config, id *datadir.Identity, beforeWrite func()) *member {
	m := &member{id: id, storeCfg: c.stores(id), metaLog: &raftlog.Log{}, meta: membership.NewState(id), loggedMeta: membership.NewState(id)}
	m.storeCfg.BeforeWrite = beforeWrite
	return m
}

// openMember opens the stores and the raft log in a locked directory, and loads the member table.
// It applies nothing to the stores. The member must have run before.
func openMember(c *Config, id *datadir.Identity, lock *datadir.Lock) (_ *member, err error) {
	space := datadir.NewDiskSpace(lock, id.Groups, noHalt, c.log())
	if err := space.Check(); err != nil {
		return nil, err
	}
	m, err := openStores(c, id, space.BeforeWrite)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, m.close())
		}
	}()
	if err := m.openLog(c); err != nil {
		return nil, err
	}
	if err := m.host.Verify(); err != nil {
		return nil, err
	}
	for _, g := range m.groups {
		if g.log, err = m.host.ReadLog(g.Replica); err != nil {
			return nil, err
		}
	}
	if m.metaLog, err = m.host.ReadLog(id.MetaReplica()); err == nil {
		err = m.replayMeta()
	}
	if err := cmp.Or(err, m.checkBootstrap()); err != nil {
		return nil, fmt.Errorf("cluster: group meta: %w", err)
	}
	return m, nil
}

// noHalt does nothing: without replicas, every error is returned to the caller.
func noHalt(error) {}

// cloneDir is the folder of a data directory with the clone of its raft log, while a member is open.
const cloneDir = "raft.clone"

// openLog opens a clone of the raft log, so the log itself stays as it is.
func (m *member) openLog(c *Config) (err error) {
	if !exists(datadir.RaftDir(c.DataDir)) {
		return errors.New("the folder raft is gone")
	}
	if len(m.id.Members) == 0 {
		return errors.New("it cannot be read without " + datadir.IdentityFile)
	}
	clone := filepath.Join(c.DataDir, cloneDir)
	if err := os.RemoveAll(clone); err != nil { // after a crash
		return err
	}
	if err := raftlog.Clone(c.DataDir, clone); err != nil {
		return err
	}
	m.host, err = raftlog.Open(raftlog.Config{
		DataDir:       clone,
		Identity:      m.id,
		MemtableBytes: raftlog.MaxMemtableBytes,
		Applied:       m.applied,
		BeforeWrite:   m.storeCfg.BeforeWrite,
		Halt:          noHalt,
		Logger:        c.Logger,
		// Dragonboat requires these two, but only replicas use them.
		Transport: peer.New(peer.Config{Cluster: m.id.ClusterID, Self: m.id.MemberID, Logger: c.log()}),
		Timing:    raftlog.Timing{Tick: time.Second},
	})
	return err
}

// openStores opens the stores in a locked directory, but not the raft log. beforeWrite may be nil.
func openStores(c *Config, id *datadir.Identity, beforeWrite func()) (*member, error) {
	m := newMember(c, id, beforeWrite)
	for _, r := range id.StoreReplicas() {
		g, err := openGroup(r, m.storeCfg.Existing(r))
		if err != nil {
			return nil, errors.Join(fmt.Errorf("cluster: group %s: %w", r.Name(), err), m.close())
		}
		m.add(g)
	}
	return m, nil
}

// add adds a group, whose log is empty until it is read.
func (m *member) add(g *group) {
	g.log = &raftlog.Log{}
	m.groups = append(m.groups, g)
	if t, ok := g.store.(tree); ok {
		m.stores = append(m.stores, t.Store)
	}
}

// applied returns the raft index of a group's store, or 0 if the member has no such group.
func (m *member) applied(shard uint64) uint64 {
	if g := m.group(shard); g != nil {
		return g.store.Applied()
	}
	return 0
}

// close closes the log and the stores. The directory stays locked.
func (m *member) close() (err error) {
	if m.host != nil {
		err = m.host.Close()
	}
	for _, g := range m.groups {
		err = errors.Join(err, g.store.Close())
	}
	return errors.Join(err, os.RemoveAll(filepath.Join(m.storeCfg.DataDir, cloneDir)))
}

// checkBootstrap returns an error unless the meta group's log belongs to the identity.
func (m *member) checkBootstrap() error {
	if logged := m.meta.BootstrapID(); logged != 0 && logged != m.bootstrapID() {
		return fmt.Errorf("the raft log is of founding %x, but %s of %x: the directory is put together from two clusters", logged, datadir.IdentityFile, m.bootstrapID())
	}
	return nil
}

// bootstrap returns the bootstrap id of the member's cluster, or 0 if the directory does not tell.
func (m *member) bootstrapID() uint64 { return cmp.Or(m.id.BootstrapID, m.meta.BootstrapID()) }

// applyCommitted brings every store up to the commit index of its log, durably.
func (m *member) applyCommitted(ctx context.Context) error {
	for _, g := range m.groups {
		if err := g.applyUpTo(ctx, g.log.Commit); err != nil {
			return fmt.Errorf("group %s: %w", g.Name(), err)
		}
		g.committed.index, g.committed.raftIndex = g.store.Position()
	}
	return nil
}

// applyTails brings every store up to the end of its log, durably. The stores cannot rejoin their cluster afterwards.
func (m *member) applyTails(ctx context.Context) error {
	for _, g := range m.groups {
		if err := g.applyUpTo(ctx, g.log.Last); err != nil {
			return fmt.Errorf("group %s: %w", g.Name(), err)
		}
	}
	return nil
}

// replayMeta loads meta and loggedMeta from the meta group's log.
func (m *member) replayMeta() error {
	whole := *m.metaLog
	whole.Commit = whole.Last
	var committedErr, loggedErr error
	m.metaIndex, committedErr = m.meta.Replay(m.metaLog)
	m.loggedMetaIndex, loggedErr = m.loggedMeta.Replay(&whole)
	return cmp.Or(committedErr, loggedErr)
}

// group returns the group of a shard, or nil if the member has none.
func (m *member) group(shard uint64) *group {
	for _, g := range m.groups {
		if g.Shard == shard {
			return g
		}
	}
	return nil
}
