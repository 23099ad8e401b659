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
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store"
)

// A recovery makes one survivor the only member of its cluster (docs/internals/v2-contract.md §5.7). The member keeps its
// id, the cluster id, all keys, their indexes and the tree's history. New indexes, revisions and
// tokens begin at the FirstIndex of the new identity (package startindex). There are four steps:
//
//  1. Apply the entries that the member knows to be committed.
//  2. Write the new identity beside the old one. This is the point of no return.
//  3. Apply the rest of each log, its tail.
//  4. Make the stores the initial state of new, empty logs, and switch to the new identity.
//
// The leader acknowledges a write as soon as a quorum has synced it, and the followers learn that later. So the
// tail may have the only copy of acknowledged writes. Its other writes have had no response, or a timeout, and their
// clients must expect either outcome. Step 3 cannot come before step 2, because a store with entries that were
// never committed must not rejoin the old cluster.
//
// Users have no store, so the new identity carries them, with the changes in the meta group's tail. That tail's
// changes of members are ignored: all other members are removed anyway, and this one must stay.
//
// Steps 3 and 4 are idempotent. If they are interrupted, the next start repeats them, whatever its flags are.
// Only a salvage repeats them with a damaged log.

// Recovered is the result of Recover.
type Recovered struct {
	Removed    []uint64 // the ids that are banned from now on
	FirstIndex uint64   // the first change of the tree gets a higher index
	// The v3 key space of the v3 API, with its new revision. That is 0 if the member has none.
	Revision, FlatKeys, Leases int64

	TreeUsers, FlatUsers UserReport
	Unified              bool // the setting

	Damage Damage // what was damaged stays in the directory, in folders that end in .damaged
}

// Recover makes the stopped member in c.DataDir the only member of its cluster, with all changes of keys, leases and
// users in its logs. If it is interrupted, the member either still belongs to the old cluster, or its next start
// finishes the recovery.
func Recover(ctx context.Context, c Config) (r Recovered, err error) {
	if c.Salvage && exists(filepath.Join(c.DataDir, datadir.NextIdentityFile)) {
		return salvageInterrupted(ctx, &c)
	}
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
	if err := errors.Join(m.leaveCluster(ctx, next), m.close()); err != nil {
		return r, fmt.Errorf("cluster: recover: %w", err)
	}
	err = r.finish(&c, next)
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

// leaveCluster does steps 2 and 3.
func (m *member) leaveCluster(ctx context.Context, next *datadir.Identity) error {
	if err := m.keepDamagedLog(); err != nil {
		return err
	}
	if err := next.SaveNext(m.storeCfg.DataDir); err != nil {
		return err
	}
	return m.applyTails(context.WithoutCancel(ctx))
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
	logged := m.loggedMeta.Table() // the users may need a version to which only the tail has risen
	next.FirstVersion, next.ClaimsV3 = logged.Version, logged.ClaimsV3
	next.Require(max(id.Required(), logged.Version))
	next.BootstrapID, next.Ancestors = 0, append(slices.Clone(id.Ancestors), m.bootstrapID()) // the new log gives a new id
	next.Started, next.Joined, next.Contacts, next.Forced = false, false, nil, true
	next.Added, next.Inherited = nil, nil
	for _, g := range id.Added {
		next.Added = append(next.Added, datadir.AddedGroup{Entry: g.Entry, Founders: next.InitialMemberIDs()})
		next.Inherited = append(next.Inherited, g.Kind)
	}
	if len(id.Added) > 0 { // the stored log may lack the commit index of the rise
		next.FirstVersion = next.Required()
	}
	next.FirstIndex = m.firstNumber(c)
	if next.FirstVersion >= formats.ClusterGroups {
		next.V3Auth = next.V3Auth.Renumbered(next.FirstIndex)
	}
	return &next, nil
}

// firstNumber returns the number at which the recovered cluster begins. Its stores may be closed.
func (m *member) firstNumber(c *Config) uint64 {
	highest := m.loggedMeta.Auth().V3.Version
	for _, g := range m.groups {
		index, _ := g.store.Position()
		highest = max(highest, index)
	}
	return origin.First(c.now(), highest, c.log())
}

// finish does step 4, and notes the state of the new cluster.
func (r *Recovered) finish(c *Config, next *datadir.Identity) error {
	r.Removed, r.FirstIndex = next.Removed, next.FirstIndex
	r.TreeUsers, r.FlatUsers = userReports(next.Auth, next.V3Auth)
	r.Unified = isUnified(next.V3Auth)
	dir := c.DataDir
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

// damagedMark is the file in a raft log that makes step 4 keep the log. It lists the faults.
const damagedMark = "DAMAGED"

// keepDamagedLog marks a log that could not be read in full, which may hold the only copy of some writes.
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
