package v3group

import (
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
)

// Machine is the open store of the v3 group, as an added.Machine.
type Machine struct {
	*flat.Store
	Config Config // the caller sets it before NewGroup
	Group  *Group // nil before NewGroup
}

// Open is like store.Open.
func Open(o store.Options) (*Machine, error) {
	st, err := flat.Open(o)
	return &Machine{Store: st}, err
}

// NewGroup creates the Group, and returns its group.
func (m *Machine) NewGroup(c raftgroup.Config) *raftgroup.Group {
	m.Group = newGroup(m, c)
	return m.Group.Group
}

// Snapshot implements raftgroup.Store.
func (m *Machine) Snapshot() (raftgroup.Snapshot, error) {
	snap, err := m.Store.Snapshot()
	if err != nil {
		return nil, err
	}
	return snap, nil
}

// CheckEntry is proposal.CheckEntry. The v3 group has no floors.
func (*Machine) CheckEntry(entry []byte, member, bootCount uint64) error {
	return proposal.CheckEntry(flat.Codec{}, entry, member, bootCount, 0)
}

// Replay applies one log entry while no replica runs.
func (m *Machine) Replay(raftIndex uint64, entry []byte) error {
	commands, err := proposal.DecodeEntry(flat.Codec{}, entry, nil)
	if err == nil {
		_, err = m.ApplyEntry(raftIndex, commands, nil)
	}
	return err
}
