package offline

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/durable"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/store"
)

// A recovery makes one survivor the only member of its cluster (docs/internals/v2-contract.md §5.7). The member keeps its
// id, the cluster id, all keys, their indexes and the tree's history. New indexes, revisions and
// tokens begin at the FirstIndex of the new identity (package startindex). There are three steps:
//
//  1. Apply the entries that the member knows to be committed.
//  2. Write the new identity beside the old one. This is the point of no return.
//  3. Make the stores the initial state of new, empty logs, and switch to the new identity.
//
// Step 3 is idempotent. If it is interrupted, the next start repeats it, whatever its flags are.

// Recover makes the stopped member in c.DataDir the only member of its cluster, and returns the ids
// that are banned from now on. If it is interrupted, the member either still belongs to the old
// cluster, or its next start finishes the recovery.
//
// With keepUncommitted, the entries that are not known to be committed are applied too. Otherwise,
// or after a crash, they are dropped. A member that was the only one always keeps them, as its start would.
func Recover(ctx context.Context, c Config, keepUncommitted bool) (removed []uint64, err error) {
	r, err := RecoverAndReport(ctx, c, keepUncommitted)
	return r.Removed, err
}

// Recovered is the result of RecoverAndReport.
type Recovered struct {
	Removed    []uint64 // the ids that are banned from now on
	FirstIndex uint64   // the first change of the tree gets a higher index
	// The v3 key space of the v3 API, with its new revision. That is 0 if the member has none.
	Revision, FlatKeys, Leases int64

	TreeUsers, FlatUsers UserReport
	Unified              bool // the setting

	Damage Damage // what was damaged stays in the directory, in folders that end in .damaged
}

// RecoverAndReport is Recover with a fuller result.
func RecoverAndReport(ctx context.Context, c Config, keepUncommitted bool) (r Recovered, err error) {
	id, lock, err := lockStopped(c.DataDir)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := id.CheckRestoreNotRefused(c.DataDir); err != nil {
		return r, err
	}
	m, next, err := openForRecovery(ctx, &c, id, lock)
	if err != nil {
		return r, fmt.Errorf("cluster: recover: %w", err)
	}
	r.Damage = m.damage.of(c.DataDir, c.DataDir)
	switch err = m.keepDamagedLog(); {
	case err != nil:
	case keepUncommitted || m.alone():
		err = m.saveWithUncommitted(ctx, next)
	default:
		err = next.SaveNext(c.DataDir)
	}
	if err := errors.Join(err, m.close()); err != nil {
		return r, fmt.Errorf("cluster: recover: %w", err)
	}
	r.Removed, r.FirstIndex = next.Removed, next.FirstIndex
	r.TreeUsers, r.FlatUsers = userReports(next.Auth, next.V3Auth)
	r.Unified = isUnified(next.V3Auth)
	err = r.finish(&c)
	return r, err
}

// openForRecovery verifies a locked directory and does step 1. It returns the open member and the
// identity for step 2.
func openForRecovery(ctx context.Context, c *Config, id *datadir.Identity, lock *datadir.Lock) (m *member, next *datadir.Identity, err error) {
	if !id.Started {
		return nil, nil, errors.New("the member has not run since this directory was made, restored or recovered; start it")
	}
	if m, err = openApplied(ctx, c, id, lock); err != nil {
		return nil, nil, err
	}
	if next, err = m.soleIdentity(c); err != nil {
		return nil, nil, errors.Join(err, m.close())
	}
	return m, next, nil
}

// saveWithUncommitted does step 2 and then applies the rest of each log. The order matters: a store
// with uncommitted entries must never rejoin the old cluster.
func (m *member) saveWithUncommitted(ctx context.Context, next *datadir.Identity) error {
	if err := next.SaveNext(m.storeCfg.DataDir); err != nil {
		return err
	}
	for _, g := range m.groups {
		if err := g.applyUpTo(context.WithoutCancel(ctx), g.log.Last); err != nil {
			return fmt.Errorf("group %s: %w", g.Name(), err)
		}
	}
	return nil
}

// soleIdentity returns the identity of m as the only member of its cluster, with a new lineage.
func (m *member) soleIdentity(c *Config) (*datadir.Identity, error) {
	id, t := m.id, m.meta.Table()
	self, known := m.self()
	if !known || !self.Started() && !hasInitialState(id) && !m.damage.UsersLost {
		return nil, errors.New("this member had not caught up with its cluster and does not have its data; choose another survivor")
	}
	if self.Leaving {
		return nil, errors.New("this member was being removed from its cluster; choose another survivor")
	}
	random := make([]byte, 16)
	if _, err := rand.Read(random); err != nil {
		return nil, err
	}
	removed := slices.Clone(t.Removed)
	for _, other := range slices.Sorted(maps.Keys(t.Members)) {
		if other != id.MemberID {
			removed = append(removed, other)
		}
	}
	next := *id
	next.Members = []datadir.Member{{ID: id.MemberID, Name: cmp.Or(self.Name, c.Name), PeerURLs: self.PeerURLs}}
	next.Removed, next.Lineage = removed, hex.EncodeToString(random)+datadir.Continued
	next.Auth, next.V3Auth = m.users()
	next.FirstVersion, next.ClaimsV3 = t.Version, t.ClaimsV3
	next.BootstrapID, next.Ancestors = 0, append(slices.Clone(id.Ancestors), m.bootstrapID()) // the new log gives a new id
	next.Started, next.Joined, next.Contacts, next.Forced = false, false, nil, true
	next.Added, next.Inherited = nil, nil
	for _, g := range id.Added {
		next.Added = append(next.Added, datadir.AddedGroup{Entry: g.Entry, Founders: next.InitialMemberIDs()})
		next.Inherited = append(next.Inherited, g.Kind)
	}
	if len(id.Added) > 0 { // the stored log may lack the commit index of the rise
		next.FirstVersion = id.Required()
	}
	next.FirstIndex = m.firstNumber(c)
	if next.FirstVersion >= formats.ClusterGroups {
		next.V3Auth = next.V3Auth.Renumbered(next.FirstIndex)
	}
	return &next, nil
}

// firstNumber returns the number at which the recovered cluster begins. Its stores may be closed.
func (m *member) firstNumber(c *Config) uint64 {
	highest := m.meta.Auth().V3.Version
	for _, g := range m.groups {
		index, _ := g.store.Position()
		highest = max(highest, index)
	}
	return origin.First(c.now(), highest, c.log())
}

// finishRecovery does step 3 if step 2 has been done, and otherwise nothing.
func finishRecovery(c *Config) error { return new(Recovered).finish(c) }

// finish is finishRecovery, and notes the state of the v3 key space.
func (r *Recovered) finish(c *Config) error {
	dir := c.DataDir
	next, err := datadir.LoadNextIdentity(dir)
	if err != nil || next == nil {
		return err
	}
	for _, replica := range next.StoreReplicas() {
		o := c.stores(next).Options(replica.Entry)
		o.FirstIndex = next.FirstIndex
		if err := r.startLineage(replica, o); err != nil {
			return fmt.Errorf("cluster: --force-new-cluster: group %s: %w", replica.Name(), err)
		}
	}
	if log := c.log(); r.Revision > 0 {
		log.Info().Int64("keys", r.FlatKeys).Int64("leases", r.Leases).Int64("revision", r.Revision).
			Msg("the v3 API goes on at a new revision, and all earlier ones count as compacted")
	}
	if err := removeLog(dir); err != nil {
		return fmt.Errorf("cluster: --force-new-cluster: %w", err)
	}
	if err := durable.Sync(dir); err != nil {
		return fmt.Errorf("cluster: --force-new-cluster: %w", err)
	}
	if err := durable.Rename(filepath.Join(dir, datadir.NextIdentityFile), filepath.Join(dir, datadir.IdentityFile)); err != nil {
		return fmt.Errorf("cluster: --force-new-cluster: %w", err)
	}
	return nil
}

// damagedMark is the file in a raft log that makes step 3 keep the log. It lists the faults.
const damagedMark = "DAMAGED"

// keepDamagedLog marks a log that could not be read in full, which may hold the only copy of some writes. It comes
// before step 2.
func (m *member) keepDamagedLog() error {
	dir := m.storeCfg.DataDir
	if !m.damage.inLog || !exists(datadir.RaftDir(dir)) {
		return nil
	}
	return durable.WriteFile(filepath.Join(datadir.RaftDir(dir), damagedMark), []byte(strings.Join(m.damage.of(dir, dir).Faults, "\n")+"\n"))
}

// removeLog deletes the raft log of a data directory, or renames it if it has the damagedMark.
func removeLog(dir string) error {
	log := datadir.RaftDir(dir)
	if !exists(filepath.Join(log, damagedMark)) {
		return os.RemoveAll(log)
	}
	kept := log + ".damaged"
	for n := 1; exists(kept); n++ {
		kept = fmt.Sprintf("%s.%d.damaged", log, n)
	}
	return os.Rename(log, kept)
}

// startLineage makes the content of a closed store the initial state of a new log.
func (r *Recovered) startLineage(replica datadir.Replica, o store.Options) error {
	g, err := openGroup(replica, o)
	if err != nil {
		return err
	}
	err = g.store.StartLineage(replica.Lineage)
	if st, ok := g.store.(v3Store); ok {
		stats := st.Stats()
		r.Revision, r.FlatKeys, r.Leases = stats.Revision, stats.Keys, stats.Leases
	}
	return errors.Join(err, g.store.Close())
}
