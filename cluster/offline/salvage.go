package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/internal/util/strictjson"
	"github.com/witan-kv/witan/store"
)

// A store holds only committed entries, so it is a true state of its group whatever has happened to the log. A
// salvage takes each intact store, and as much of its log as can be read without a gap. Members, users and roles
// have no store: they are only in the meta group's log.

// Damage says what is wrong with a data directory. It is empty for an intact one.
type Damage struct {
	Faults  []string // what cannot be read
	Missing []string // what a recovery or an export may lack because of that
	// UsersLost says that the users and roles may be outdated or gone, so auth may be disabled although it was enabled.
	UsersLost bool

	inLog bool // a fault is in the raft log
}

func (d *Damage) addLogFault(what string, err error) {
	d.Faults, d.inLog = append(d.Faults, what+": "+raftlog.Cause(err)), true
}

// of returns d with originalPaths.
func (d *Damage) of(opened, original string) Damage {
	for i, fault := range d.Faults {
		d.Faults[i] = originalPaths(fault, opened, original)
	}
	return *d
}

// isDamage reports whether the files are the cause of an error, and not this process's limits or a newer release.
func isDamage(err error) bool {
	return !errors.Is(err, strictjson.ErrNotUnderstood) && !durable.NamesErrno(err.Error(), // panics carry only text
		syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS, syscall.EACCES, syscall.EPERM, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM)
}

const salvageAdvice = "use another member's directory, restore a backup, or take what is left: " +
	"witan recover DIR says what that is, and witan recover --apply and witan export take it with --salvage"

// openApplied opens the locked directory of a member that has run, and applies the entries that it knows to be
// committed. Unless c.Salvage is set, it applies nothing and fails if something may be missing.
func openApplied(ctx context.Context, c *Config, id *datadir.Identity, lock *datadir.Lock) (_ *member, err error) {
	space := datadir.NewDiskSpace(lock, id.Groups, noHalt, c.log())
	if err := space.Check(); err != nil {
		return nil, err
	}
	m := newMember(c, id, space.BeforeWrite)
	defer func() {
		if err != nil {
			err = originalError(errors.Join(err, m.close()), c.DataDir, c.DataDir)
		}
	}()
	// The users come first, because salvageStore moves files, and a refusal should change nothing.
	if err := m.salvageMeta(c); err != nil {
		return nil, err
	}
	if err := m.checkUsers(c); err != nil {
		return nil, err
	}
	for _, r := range id.StoreReplicas() {
		if err := m.salvageStore(c, r); err != nil {
			return nil, fmt.Errorf("group %s: %w", r.Name(), err)
		}
	}
	short, err := m.salvageLogs()
	if err != nil {
		return nil, err
	}
	if err := m.checkUsers(c); err != nil { // see salvageLog
		return nil, err
	}
	if !c.Salvage && (len(short) > 0 || m.damage.UsersLost) {
		return nil, fmt.Errorf("%s; %s", strings.Join(m.damage.Faults, "; "), salvageAdvice)
	}
	if err := m.applyCommitted(ctx); err != nil {
		return nil, err
	}
	for _, g := range short {
		m.damage.Missing = append(m.damage.Missing, g.missing())
	}
	if m.damage.UsersLost {
		m.damage.Missing = append(m.damage.Missing, "members, users and roles, or their latest changes")
	}
	return m, nil
}

// checkUsers refuses a salvage that may lose the users, unless c allows that.
func (m *member) checkUsers(c *Config) error {
	if !c.Salvage || !m.damage.UsersLost || c.WithoutUsers {
		return nil
	}
	return fmt.Errorf("%s; the users and roles may be lost or outdated, so the salvaged keys may be open to everybody; "+
		"use another member's directory or a backup, or add --without-users and enable authentication before clients can connect",
		strings.Join(m.damage.Faults, "; "))
}

// salvageStore verifies and opens the store of a replica. With c.Salvage it sets a damaged store aside, and opens a
// repaired copy or an empty store, which the log may continue.
func (m *member) salvageStore(c *Config, r datadir.Replica) error {
	o := m.storeCfg.Existing(r)
	var g *group
	_, unsound := verifyStore(r, o)
	err := unsound
	if err == nil {
		g, err = openGroup(r, o) // it fails if a member has marked the store
	}
	if errors.Is(err, store.ErrDamaged) {
		if !c.Salvage {
			return fmt.Errorf("%w; %s", err, salvageAdvice)
		}
		m.damage.Faults = append(m.damage.Faults, fmt.Sprintf("the store of group %s: %s", r.Name(), raftlog.Cause(err)))
		if unsound != nil {
			if err := replaceDamaged(r, o); err != nil {
				return err
			}
		}
		o.Rebuild = true
		g, err = openGroup(r, o)
	}
	if err != nil {
		return err
	}
	m.add(g)
	return g.store.ClearCorrupt()
}

// salvageMeta opens the raft log, and loads the members and users as far as it can be read.
func (m *member) salvageMeta(c *Config) error {
	if err := m.openLog(c); err != nil {
		if !isDamage(err) {
			return err
		}
		m.damage.addLogFault("the raft log", err)
		m.damage.UsersLost = true
		return nil
	}
	var cut error
	m.metaLog, cut = m.host.Salvage(m.id.MetaReplica(), 0)
	if err := cmp.Or(m.replayMeta(), cut); err != nil {
		if !isDamage(err) {
			return fmt.Errorf("group meta: %w", err)
		}
		m.damage.addLogFault("the raft log of group meta", err)
		m.damage.UsersLost = true
	}
	return nil
}

// salvageLogs reads the logs as far as they continue the stores, after salvageMeta. It returns the groups whose log
// may have had more.
func (m *member) salvageLogs() (short []*group, err error) {
	if m.host == nil {
		return m.groups, nil
	}
	for _, g := range m.groups {
		if err = m.salvageLog(g); err != nil {
			short = append(short, g)
		} else {
			err = checkReadable(g.log, g.log.First) // a start also reads the entries that the store has
		}
		if err != nil && !isDamage(err) {
			return nil, fmt.Errorf("group %s: %w", g.Name(), err)
		} else if err != nil {
			m.damage.addLogFault("the raft log of group "+g.Name(), err)
		}
	}
	return short, m.checkBootstrap()
}

// salvageLog gives g the part of its log that continues its store. The error says why that may not be all.
func (m *member) salvageLog(g *group) error {
	applied := g.store.Applied()
	log, cut := m.host.Salvage(g.Replica, applied)
	switch start := log.SnapshotApplied(); {
	case applied < start && log.SnapshotHasStore():
		if err := log.ReadSnapshot(func(r io.Reader) error { _, err := io.Copy(io.Discard, r); return err }); err != nil {
			return err
		}
	case applied < start:
		return fmt.Errorf("it begins after entry %d, and the store ends at %d", start, applied)
	case log.Exists && g.store.Lineage() != g.Lineage:
		return errors.New("the store lacks the keys with which the log begins")
	case cut == nil && log.Last < applied && m.id.Rebuilt[g.Number()] != applied:
		m.damage.UsersLost = true // the high-water marks have missed this loss, so they prove nothing for the meta group
		return fmt.Errorf("it ends at %d, behind the store at %d", log.Last, applied)
	}
	g.log = log
	return cut
}

// missing describes what a group may lack whose log is short.
func (g *group) missing() string {
	keys, number := "v3 keys and leases", "revision"
	if g.Kind == groupid.TreeKind {
		keys, number = "v2 keys of group "+g.Name(), "index"
	}
	index, applied := g.store.Position()
	if applied == 0 && g.store.Lineage() == "" {
		return "all " + keys
	}
	return fmt.Sprintf("changes of the %s after %s %d", keys, number, index)
}

// self returns the member's own record. If the member table is damaged, the identity fills in.
func (m *member) self() (_ membership.Record, known bool) {
	self, known := m.meta.Record(m.id.MemberID)
	if !m.damage.UsersLost || self.Started() {
		return self, known
	}
	self.ID = m.id.MemberID
	for _, listed := range slices.Concat(m.id.Members, m.id.Contacts) {
		if listed.ID == self.ID {
			self.Name, self.PeerURLs = listed.Name, listed.PeerURLs
		}
	}
	if len(self.PeerURLs) == 0 {
		self.PeerURLs = m.id.PeerURLs
	}
	return self, true
}
