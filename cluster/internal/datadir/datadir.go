// Package datadir manages a member's data directory: the names in it, the identity that says whose
// data it holds, its lock, and its free space.
//
// It does not open the raft log or the stores. Its errors are written for the operator, and say
// what to do.
package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/durable"
)

// Names in a data directory, besides those of RaftDir and GroupDir.
const (
	IdentityFile     = "identity.json"      // see Identity
	NextIdentityFile = "identity.next.json" // exists while a recovery is unfinished
	RestoringFile    = "restore-unfinished" // exists while a restore is unfinished
	LockFile         = "lock"               // see Lock
	CertificatesDir  = "fixtures"           // self-signed certificates; the name is etcd's

	instanceFile = "instance" // see LoadInstance
	reserveFile  = "reserve"  // see Space
)

// RaftDir returns the directory of the raft log, which all groups share.
func RaftDir(dir string) string { return filepath.Join(dir, "raft") }

// GroupDir returns the directory of a key group's store.
func GroupDir(dir string, group int) string {
	return filepath.Join(dir, "group-"+strconv.Itoa(group))
}

// Create creates a data directory with mode 0700, unless it exists.
func Create(dir string) error {
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		err = durable.Sync(filepath.Dir(dir))
	}
	if err != nil {
		return fmt.Errorf("cluster: make the data directory: %w", err)
	}
	return nil
}

// WarnIfReadable logs a warning if other users have access to dir. It does not change the mode: the
// directory may belong to another user, or a backup program may need to read it.
func WarnIfReadable(dir string, log zerolog.Logger) {
	info, err := os.Stat(dir)
	if err != nil || info.Mode().Perm()&0o077 == 0 {
		return
	}
	log.Warn().Str("dir", dir).Str("mode", fmt.Sprintf("%04o", info.Mode().Perm())).
		Msg("other users of this machine may read the data directory; chmod 0700 keeps them out")
}

// CheckNoData returns an error if dir, which has no identity, holds a raft log or a store. A new
// member that started there would be refused by its cluster or, if alone, serve an empty store.
func CheckNoData(dir string) error {
	for _, pattern := range []string{"raft", "group-*"} {
		found, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			return fmt.Errorf("cluster: %w", err)
		}
		if len(found) > 0 {
			return fmt.Errorf("cluster: %s is missing in %s, but there is a member's data (%s); %s", IdentityFile, dir, filepath.Base(found[0]), LossAdvice)
		}
	}
	return nil
}

// CheckNotRestoring returns an error if a restore into dir was interrupted.
func CheckNotRestoring(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, RestoringFile)); err == nil {
		return fmt.Errorf("cluster: witan restore has not finished in %s; remove the directory and restore again", dir)
	}
	return nil
}

// Discard removes everything in dir except the certificates. It keeps dir itself, which may be a
// mount point. The identity is removed last, so the cluster still refuses a half-emptied directory.
func Discard(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	for _, e := range entries {
		if e.Name() == IdentityFile || e.Name() == CertificatesDir {
			continue
		}
		if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
			return fmt.Errorf("cluster: %w", err)
		}
	}
	if err := os.Remove(filepath.Join(dir, IdentityFile)); err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	return nil
}
