// Package offline restores, verifies and recovers the data directory of a member that is not
// running.
//
// [Restore] creates a directory from a backup or from a snapshot of etcd, and [VerifyDir] checks
// one. When a cluster has lost its quorum permanently, [Survey] compares the remaining directories,
// and [Recover] makes one of them a cluster of one member.
//
// Nothing here starts a raft replica or contacts another member. Raft logs are read directly.
package offline

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/internal/util/durable"
)

// Config names a data directory and says how to open it. Only Restore and Found need more than DataDir.
type Config struct {
	DataDir      string
	EventHistory int   // events kept per group; 0 keeps all that the stores have
	MemoryLimit  int64 // bytes for the whole process; 0 means no limit
	Logger       zerolog.Logger
	Now          func() time.Time // the clock that numbers a restored or recovered cluster; nil means time.Now

	// Salvage makes Survey, Recover and ExportDir take what can be read of a damaged directory, and report the
	// Damage. Without it, they reject a directory of which something may be missing.
	Salvage bool
	// WithoutUsers allows a result that may be open to everybody although the data was not: a salvage that loses
	// the users, or an export of which only v2 has auth enabled.
	WithoutUsers bool
	// KeepRevision makes Export and ExportDir keep the revision of the data, instead of raising it to the clock.
	KeepRevision bool

	// The member and the cluster that Restore and Found create.
	Name           string
	PeerURLs       []string         // as advertised by this member
	InitialCluster []bootstrap.Peer // the type is cluster.Peer
	Token          string
	Groups         int // 0 means as many as the backup's cluster had
	// AwaitEmptyPeers makes the member of Found wait at its first start, until all its contacts have said that they are empty.
	AwaitEmptyPeers bool
	// MaxClusterVersion is the newest cluster version with which it may begin; 0 means any.
	MaxClusterVersion int
	// ExactBump says that the bump of Restore is exact, even if it equals DefaultIndexBump.
	ExactBump bool
	// RevisionBump is etcdutl's --bump-revision. Unless it is 0, it is an exact bump too, except where it would
	// put numbers that follow the clock ahead of it.
	RevisionBump uint64

	// What Restore demands of a snapshot of etcd. By default its SHA-256 may be missing, but not wrong.
	RequireHash   bool // it must have one
	SkipHashCheck bool // it may be missing or wrong, whatever RequireHash says
}

// stores describes the stores of the member id.
func (c *Config) stores(id *datadir.Identity) *groupstore.Config {
	return &groupstore.Config{
		DataDir: c.DataDir, Identity: id, EventHistory: cmp.Or(c.EventHistory, math.MaxInt32),
		MemoryLimit: c.MemoryLimit, Logger: c.Logger,
	}
}

func (c *Config) now() time.Time {
	if c.Now != nil {
		return c.Now()
	}
	return time.Now()
}

func (c *Config) log() zerolog.Logger { return c.Logger.With().Str("component", "cluster").Logger() }

// lockStopped locks the directory of a stopped member and loads its identity. It rejects a
// directory with an unfinished restore or recovery.
func lockStopped(dir string) (id *datadir.Identity, _ *datadir.Lock, err error) {
	lock, err := borrowStopped(dir)
	if err != nil {
		return nil, nil, err
	}
	if id, err = loadStopped(dir); err != nil {
		return nil, nil, errors.Join(err, lock.Close())
	}
	return id, lock, nil
}

// borrowStopped is lockStopped without loading the identity.
func borrowStopped(dir string) (*datadir.Lock, error) {
	if err := checkHasIdentity(dir); err != nil { // before the lock adds a file
		return nil, err
	}
	lock, err := datadir.Borrow(dir)
	if errors.Is(err, durable.ErrLocked) {
		return nil, fmt.Errorf("%w; stop the member first", err)
	}
	return lock, err
}

// loadStopped is lockStopped for a caller that has a lock.
func loadStopped(dir string) (*datadir.Identity, error) {
	if err := cmp.Or(checkHasIdentity(dir), datadir.CheckNotRestoring(dir)); err != nil {
		return nil, err
	}
	if _, err := os.Stat(filepath.Join(dir, datadir.NextIdentityFile)); err == nil {
		return nil, fmt.Errorf("cluster: --force-new-cluster was cut short in %s; start the member, which completes it", dir)
	}
	id, err := datadir.LoadIdentity(dir)
	if cause := errors.Unwrap(err); cause != nil && isDamage(err) {
		return nil, lostIdentityError{dir, "cannot be read (" + cause.Error() + ")"}
	}
	return id, err
}

func checkHasIdentity(dir string) error {
	if ok, err := datadir.HasIdentity(dir); ok || err != nil {
		return err
	}
	restoring := datadir.CheckNotRestoring(dir)
	if restoring == nil && exists(datadir.GroupDir(dir, 0)) {
		return lostIdentityError{dir, "is missing"}
	}
	return errors.Join(restoring, fmt.Errorf("cluster: %s holds no member's data", dir))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
