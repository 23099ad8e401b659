package membership

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

// State is the meta group's state machine on this member. The table is small, so it lives in memory
// and is stored only in Dragonboat's log and snapshots.
//
// A State is safe for concurrent use. Reads are local and may be stale.
type State struct {
	mu      sync.RWMutex // no other lock of the member is taken under it
	table   Table
	changed chan struct{} // closed and replaced when the table changes
	// bootstrap is derived from the log and is no part of the table: snapshots do not hold it.
	bootstrapID  uint64
	fresh        bool         // likewise; see noteFresh
	replacements replacements // likewise
	departure    time.Time    // see LastDeparture

	auth atomic.Pointer[AuthTables] // table.auth(), for requests to read without mu
}

var _ sm.IStateMachine = (*State)(nil)

// NewState returns the state before the first log entry. It depends only on the parts of the
// identity that are equal on all members.
func NewState(id *datadir.Identity) *State {
	t := Table{Members: make(map[uint64]Record), Removed: slices.Clone(id.Removed), Version: id.FirstVersion}
	t.ClaimsV3 = id.Lineage == "" || id.ClaimsV3
	for _, im := range id.Members {
		t.Members[im.ID] = Record{Member: Member{ID: im.ID, PeerURLs: im.PeerURLs}}
	}
	for range id.Groups {
		t.Replicas = append(t.Replicas, id.InitialMemberIDs())
	}
	for i, kind := range id.Inherited {
		t.Added = append(t.Added, AddedGroup{Entry: groupid.Added(kind, i), Founders: id.InitialMemberIDs(), Replicas: id.InitialMemberIDs()})
	}
	s := &State{table: t, changed: make(chan struct{}), fresh: id.Lineage == ""}
	s.auth.Store(&noAuth)
	return s
}

// Members lists the members that are not being removed, by ascending id.
func (s *State) Members() []Member {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.table.members()
}

// AllMembers is Members with one that is being removed.
func (s *State) AllMembers() []Member {
	s.mu.RLock()
	defer s.mu.RUnlock()
	all := make([]Member, 0, len(s.table.Members))
	for _, id := range slices.Sorted(maps.Keys(s.table.Members)) {
		all = append(all, s.table.Members[id].Member)
	}
	return all
}

// PeerMembers returns Members in the format of the peer port.
func (s *State) PeerMembers() []peer.Member {
	var out []peer.Member
	for _, m := range s.Members() {
		out = append(out, peer.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs, IsLearner: m.IsLearner})
	}
	return out
}

// Record returns the record of a member, even if it is being removed.
func (s *State) Record(id uint64) (Record, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	r, ok := s.table.Members[id]
	return r, ok
}

// OnlyMember reports whether the table has no member but one, not even one that is being removed. That
// holds until changed is closed.
func (s *State) OnlyMember(id uint64) (only bool, changed <-chan struct{}) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.table.Members) == 1 && has(s.table.Members, id), s.changed
}

// Position returns how many members have a lower ID.
func (s *State) Position(id uint64) int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	position, _ := slices.BinarySearch(slices.Sorted(maps.Keys(s.table.Members)), id)
	return position
}

// removed reports whether the removal of a member is complete.
func (s *State) removed(id uint64) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Contains(s.table.Removed, id)
}

// Replicas lists the members that should hold a replica of a group.
func (s *State) Replicas(group groupid.Entry) []uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.table.replicasOf(group)
}

// Table returns a copy of the table that later commands do not affect.
func (s *State) Table() Table {
	s.mu.RLock()
	defer s.mu.RUnlock()
	t := s.table
	t.Members, t.Replicas, t.Added = maps.Clone(t.Members), slices.Clone(t.Replicas), slices.Clone(t.Added)
	return t
}

// BootstrapID returns the bootstrap id that the log gives: the random nonce of the first member that
// published itself. It is 0 before that entry, and if a snapshot has replaced it. A started member
// always remains in the table, so no later entry is taken for the first.
func (s *State) BootstrapID() uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.bootstrapID
}

// Changed returns a channel that is closed at the next change of the table. To miss no change, call
// it before reading the table.
func (s *State) Changed() <-chan struct{} {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.changed
}

func (s *State) notifyLocked() {
	s.auth.Store(new(s.table.auth()))
	close(s.changed)
	s.changed = make(chan struct{})
}

// HaltingStateMachine returns the function that starts the meta group. It passes an entry or a snapshot that
// it cannot read to halt, because Dragonboat panics on an error.
func (s *State) HaltingStateMachine(halt func(error)) sm.CreateStateMachineFunc {
	return func(_, _ uint64) sm.IStateMachine { return halting{s, halt} }
}

type halting struct {
	*State
	halt func(error)
}

func (h halting) Update(e sm.Entry) (sm.Result, error) {
	res, err := h.State.Update(e)
	if err != nil {
		h.halt(err)
	}
	return res, err
}

func (h halting) RecoverFromSnapshot(r io.Reader, files []sm.SnapshotFile, stop <-chan struct{}) error {
	err := h.State.RecoverFromSnapshot(r, files, stop)
	if err != nil {
		h.halt(err)
	}
	return err
}

// Update implements sm.IStateMachine. An entry that this build cannot decode is an error: it may be
// the one that enables auth or removes a member.
func (s *State) Update(e sm.Entry) (sm.Result, error) {
	cmd, err := decodeCommand(e.Cmd)
	if err != nil {
		return sm.Result{}, fmt.Errorf("cluster: meta group: log entry %d: %w", e.Index, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	started, _ := s.table.count(0)
	members := len(s.table.Members)
	res := s.table.apply(cmd, e.Index)
	if len(s.table.Members) < members {
		s.departure = time.Now()
	}
	if cmd.Op == opPublish && res.status == done && started == 0 && s.bootstrapID == 0 {
		s.bootstrapID = cmd.Nonce
	}
	s.noteFresh(cmd)
	if res.status == done {
		s.noteReplacement(cmd)
	}
	s.notifyLocked()
	return res.encode(), nil
}

// LastDeparture returns when this replica last saw a member leave the table. No result of a command depends on it.
func (s *State) LastDeparture() time.Time {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.departure
}

// Lookup implements sm.IStateMachine. It is unused: readers call the methods of State.
func (s *State) Lookup(any) (any, error) { return nil, nil }

// snapshot is the content of a snapshot of the meta group.
type snapshot struct {
	strictjson.Format
	Table
}

// SaveSnapshot implements sm.IStateMachine.
func (s *State) SaveSnapshot(w io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if err := json.NewEncoder(w).Encode(snapshot{strictjson.Format{Format: s.table.metaFormat()}, s.table}); err != nil {
		return fmt.Errorf("cluster: meta snapshot: %w", err)
	}
	return nil
}

// RecoverFromSnapshot implements sm.IStateMachine.
func (s *State) RecoverFromSnapshot(r io.Reader, _ []sm.SnapshotFile, _ <-chan struct{}) error {
	var saved snapshot
	data, err := io.ReadAll(r)
	if err == nil {
		err = strictjson.DecodeFormat(data, &saved, newestFormat)
	}
	if err != nil {
		return fmt.Errorf("cluster: meta snapshot: %w", err)
	}
	if err := formats.CheckCluster(saved.Version); err != nil {
		return fmt.Errorf("cluster: meta snapshot: %w", strictjson.NotUnderstood(err))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(saved.Removed) > len(s.table.Removed) {
		s.departure = time.Now()
	}
	s.table, s.fresh = saved.Table, false
	s.replacements.learners = nil // the snapshot may cover their additions
	s.notifyLocked()
	return nil
}

// Close implements sm.IStateMachine.
func (s *State) Close() error { return nil }
