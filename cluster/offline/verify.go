package offline

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/store"
)

// DirReport is the result of VerifyDir.
type DirReport struct {
	ClusterID, MemberID uint64
	Lineage             string
	Members             int           // in the table of members
	Groups              []GroupReport // the key groups
	Added               []AddedReport

	TreeUsers, FlatUsers UserReport
	Unified              bool // the setting
}

// AddedReport describes a group that the cluster has gained. For the v3 key space, Nodes counts the
// keys, WithTTL the leases, and Index is the revision.
type AddedReport struct {
	Kind string
	GroupReport
}

// GroupReport describes the store and the raft log of one group.
type GroupReport struct {
	store.Report
	LogFirst, LogLast, Committed uint64 // of the raft log
}

// VerifyDir checks the identity, the stores and the raft logs of a stopped member. The error joins
// the faults of all groups, and the report is filled as far as the check got. No key or log entry
// changes, but opening the stores may rewrite their files. A read-only directory is copied to os.TempDir.
func VerifyDir(c Config) (r DirReport, err error) {
	original := c.DataDir
	defer func() { err = originalError(err, c.DataDir, original) }()
	if datadir.ReadOnly(original) {
		if c.DataDir, err = os.MkdirTemp("", "witan-verify-"); err != nil {
			c.DataDir = original
			return r, fmt.Errorf("cluster: %s is read-only, and cannot be copied: %w"+tempAdvice, original, err)
		}
		defer func() { err = errors.Join(err, os.RemoveAll(c.DataDir)) }()
		if _, err := copyStopped(original, c.DataDir, loadStopped); errors.Is(err, errNoCopy) {
			return r, fmt.Errorf("cluster: %s is read-only: %w"+tempAdvice, original, err)
		} else if err != nil {
			return r, err
		}
	}
	id, lock, err := lockStopped(c.DataDir)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	r.ClusterID, r.MemberID, r.Lineage = id.ClusterID, id.MemberID, id.Lineage
	if err := r.verifyStores(&c, id); errors.Is(err, store.ErrDamaged) && id.Started {
		return r, fmt.Errorf("%w; a start rebuilds a store from another member; if there is none, %s", err, datadir.SalvageAdvice)
	} else if err != nil {
		return r, err
	}
	if !id.Started {
		r.Members = len(id.Members)
		r.TreeUsers, r.FlatUsers = userReports(id.Auth, id.V3Auth)
		r.Unified = isUnified(id.V3Auth)
		return r, nil // no raft log yet
	}
	err = r.verifyLogs(&c, id, lock)
	if reason, _ := id.Rejected(original); reason != "" && err == nil {
		err = fmt.Errorf("the files are intact, but the member does not start: %s", reason)
	}
	return r, err
}

// verifyStores verifies the store of every group.
func (r *DirReport) verifyStores(c *Config, id *datadir.Identity) error {
	var faults []error
	for _, replica := range id.StoreReplicas() {
		found, err := verifyStore(replica, c.stores(id).Options(replica.Entry))
		faults = append(faults, err)
		if replica.Kind == groupid.TreeKind {
			r.Groups = append(r.Groups, GroupReport{Report: found})
		} else {
			r.Added = append(r.Added, AddedReport{replica.Name(), GroupReport{Report: found}})
		}
	}
	return errors.Join(faults...)
}

// group returns the report for an index of member.groups.
func (r *DirReport) group(i int) *GroupReport {
	if i < len(r.Groups) {
		return &r.Groups[i]
	}
	return &r.Added[i-len(r.Groups)].GroupReport
}

// verifyLogs checks the raft log of every group, and counts the members and users.
func (r *DirReport) verifyLogs(c *Config, id *datadir.Identity, lock *datadir.Lock) error {
	if _, err := os.Stat(datadir.RaftDir(c.DataDir)); err != nil {
		return fmt.Errorf("cluster: the raft log in %s is gone; %s", c.DataDir, datadir.LossAdvice)
	}
	m, err := openMember(c, id, lock)
	if err != nil {
		return err
	}
	r.Members = len(m.meta.Members())
	r.TreeUsers, r.FlatUsers = userReports(m.meta.Auth().V2, m.meta.Auth().V3)
	r.Unified = isUnified(m.meta.Auth().V3)
	var faults []error
	for i, g := range m.groups {
		if err := r.group(i).verifyLog(g.log, id.Rebuilt[g.Number()]); err != nil {
			faults = append(faults, fmt.Errorf("cluster: group %s: %w", g.Name(), err))
		}
	}
	return errors.Join(append(faults, m.close())...)
}

// verifyLog checks that log continues the store of the report, and that it is readable. rebuilt
// is the group's entry in Identity.Rebuilt.
func (r *GroupReport) verifyLog(log *raftlog.Log, rebuilt uint64) error {
	r.LogFirst, r.LogLast, r.Committed = log.First, log.Last, log.Commit
	switch {
	case r.LogLast < r.RaftIndex && r.RaftIndex != rebuilt:
		return fmt.Errorf("the raft log ends at %d, behind the store at %d: the directory was rolled back or damaged; %s", r.LogLast, r.RaftIndex, datadir.LossAdvice)
	case r.RaftIndex < log.SnapshotApplied() && log.SnapshotHasStore(): // the next start installs it
		if err := log.ReadSnapshot(func(r io.Reader) error { _, err := io.Copy(io.Discard, r); return err }); err != nil {
			return err
		}
	case r.LogFirst > r.RaftIndex+1:
		return fmt.Errorf("the raft log begins at %d, after the store ends at %d: entries are missing; %s", r.LogFirst, r.RaftIndex, datadir.LossAdvice)
	}
	return checkReadable(log, log.First)
}

// checkReadable reads a log from the given index to its end.
func checkReadable(log *raftlog.Log, from uint64) error {
	return log.Scan(from, log.Last, func(uint64, []byte) error { return nil })
}
