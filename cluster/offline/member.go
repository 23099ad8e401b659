package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store"
)

// member is the open data of a stopped member.
type member struct {
	id       *datadir.Identity
	storeCfg *groupstore.Config
	stores   []*store.Store // by key group
	logs     []*raftlog.Log // by key group
	metaLog  *raftlog.Log
	host     *raftlog.Host

	meta      *membership.State // with all committed entries applied
	metaIndex uint64            // raft index of the last command or snapshot in meta
}

// openMember opens the stores and the raft log in a locked directory, and loads the member table.
// It applies nothing to the stores. The member must have run before.
func openMember(c *Config, id *datadir.Identity, lock *datadir.Lock) (_ *member, err error) {
	noHalt := func(error) {} // without replicas, every error is returned to the caller
	space := datadir.NewSpace(lock, id.Groups, noHalt, c.log())
	if err := space.Check(); err != nil {
		return nil, err
	}
	m := &member{id: id, storeCfg: c.stores(id), meta: membership.NewState(id)}
	m.storeCfg.BeforeWrite = space.BeforeWrite
	defer func() {
		if err != nil {
			err = errors.Join(err, m.close())
		}
	}()
	for g := range id.Groups {
		st, err := m.storeCfg.Open(g)
		if err != nil {
			return nil, fmt.Errorf("cluster: group %d: %w", g, err)
		}
		m.stores = append(m.stores, st)
	}
	m.host, err = raftlog.Open(raftlog.Config{
		DataDir:       c.DataDir,
		Identity:      id,
		MemtableBytes: raftlog.MaxMemtableBytes,
		Applied:       func(group int) uint64 { return m.stores[group].Applied() },
		BeforeWrite:   space.BeforeWrite,
		Halt:          noHalt,
		Logger:        c.Logger,
		// Dragonboat requires these two, but only replicas use them.
		Transport: peer.New(peer.Config{Cluster: id.ClusterID, Self: id.MemberID, Logger: c.log()}),
		Timing:    raftlog.Timing{Tick: time.Second},
	})
	if err != nil {
		return nil, err
	}
	if err := m.host.Verify(); err != nil {
		return nil, err
	}
	for g := range id.Groups {
		log, err := m.host.ReadLog(raftlog.KeyShard(g))
		if err != nil {
			return nil, err
		}
		m.logs = append(m.logs, log)
	}
	if err := m.loadMeta(); err != nil {
		return nil, fmt.Errorf("cluster: group meta: %w", err)
	}
	return m, nil
}

// close closes the log and the stores. The directory stays locked.
func (m *member) close() (err error) {
	if m.host != nil {
		err = m.host.Close()
	}
	for _, st := range m.stores {
		err = errors.Join(err, st.Close())
	}
	return err
}

// loadMeta fills m.meta from the meta group's snapshot and committed entries.
func (m *member) loadMeta() (err error) {
	if m.metaLog, err = m.host.ReadLog(raftlog.MetaShard); err != nil {
		return err
	}
	if m.metaIndex, err = m.meta.Replay(m.metaLog); err != nil {
		return err
	}
	if logged := m.meta.Founding(); logged != 0 && logged != m.founding() {
		return fmt.Errorf("the raft log is of founding %x, but %s of %x: the directory is put together from two clusters", logged, datadir.IdentityFile, m.founding())
	}
	return nil
}

// founding returns the founding id of the member's cluster, or 0 if the directory does not tell.
func (m *member) founding() uint64 { return cmp.Or(m.id.Founding, m.meta.Founding()) }

// applyCommitted brings every store up to the commit index of its log, durably.
func (m *member) applyCommitted(ctx context.Context) error {
	for g, st := range m.stores {
		if err := m.storeCfg.CheckLog(g, st, m.logs[g]); err != nil {
			return err
		}
		if err := m.applyUpTo(ctx, g, m.logs[g].Commit); err != nil {
			return fmt.Errorf("group %d: %w", g, err)
		}
	}
	return nil
}

// applyUpTo applies a key group's log up to the raft index last, and flushes the store.
func (m *member) applyUpTo(ctx context.Context, group int, last uint64) error {
	st, log := m.stores[group], m.logs[group]
	if st.Applied() < log.SnapshotApplied() { // the member stopped while it installed a snapshot
		if err := log.ReadSnapshot(func(r io.Reader) error { return st.Restore(r, ctx.Done()) }); err != nil {
			return err
		}
	}
	err := log.Scan(st.Applied()+1, last, func(index uint64, data []byte) error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if st.Lineage() != m.id.Lineage {
			return raftgroup.ErrOtherLineage
		}
		commands, err := keyspace.DecodeEntry(data)
		if err != nil {
			return fmt.Errorf("log entry %d: %w", index, err)
		}
		_, err = st.ApplyEntry(index, commands, nil)
		return err
	})
	if err != nil {
		return err
	}
	return st.Flush()
}
