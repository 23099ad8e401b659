// Package datadir manages a member's data directory: the names in it, the identity that says whose
// data it holds, its lock, and its free space.
//
// It does not open the raft log or the stores. Its errors are written for the operator, and say
// what to do.
package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/datafiles"
	"github.com/witan-kv/witan/internal/util/dirglob"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/internal/util/writable"
)

// Names in a data directory, besides those of RaftDir and StoreDir.
const (
	IdentityFile     = "identity.json"      // see Identity
	NextIdentityFile = "identity.next.json" // exists while a recovery is unfinished
	RestoringFile    = "restore-unfinished" // exists while a restore is unfinished
	AwaitEmptyFile   = "await-empty-peers"  // exists until a founder has seen that the other machines have no data
	LockFile         = "lock"               // see Lock
	ReserveFile      = "reserve"            // see DiskSpace
	CertificatesDir  = "fixtures"           // self-signed certificates; the name is etcd's

	instanceFile = "instance" // see LoadInstance
)

// RaftDir returns the directory of the raft log, which all groups share.
func RaftDir(dir string) string { return filepath.Join(dir, "raft") }

// GroupDir returns the directory of a key group's store.
func GroupDir(dir string, group int) string { return StoreDir(dir, groupid.Key(group)) }

// StoreDir returns the directory of the store of any group.
func StoreDir(dir string, group groupid.Entry) string {
	return filepath.Join(dir, "group-"+group.Name())
}

// Create creates a data directory with mode 0700, unless it exists.
func Create(dir string) error {
	if err := checkWritable(dir); err != nil {
		return err
	}
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		if err = durable.Sync(filepath.Dir(dir)); errors.Is(err, fs.ErrPermission) {
			return nil // a parent that this user may not read belongs to whoever created dir
		}
	}
	if err != nil {
		return fmt.Errorf("cluster: make the data directory: %w", err)
	}
	return nil
}

// checkWritable returns an error if this user cannot use dir or one of a member's files in it. It
// runs before anything is opened, because the databases may take such a file for a damaged one.
func checkWritable(dir string) error {
	err := writable.Dir(dir)
	for _, pattern := range []string{IdentityFile, NextIdentityFile, LockFile, instanceFile, "raft", "group-?", "group-??", "group-[a-z]*"} {
		found, _ := dirglob.Glob(dir, pattern) // writable.Dir has the better error
		for _, path := range found {
			err = cmp.Or(err, writable.Tree(dir, path))
		}
	}
	if err != nil {
		return fmt.Errorf("cluster: the data directory %s cannot be written: %w", dir, err)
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
// member that started there would be rejected by its cluster or, if alone, serve an empty store.
func CheckNoData(dir string) error {
	for _, pattern := range []string{"raft", "group-*"} {
		found, err := dirglob.Glob(dir, pattern)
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
		return fmt.Errorf("cluster: witan restore has not finished in %s; move the directory aside and restore again", dir)
	}
	return nil
}

// CheckUnused returns an error if dir holds anything but what a member leaves that has waited for
// its cluster and never got an identity, or what an empty volume may have. A missing dir is unused.
//
// A start accepts any other file too. A restore does not, because it may have been given the parent of the
// member's directory, and the member would then serve its unrestored data.
func CheckUnused(dir string) error {
	entries, err := dirglob.Glob(dir, "*")
	for _, path := range entries {
		name := filepath.Base(path)
		isOwn := slices.Contains([]string{LockFile, instanceFile, fingerprintFile, checksumsFile, datafiles.Intended, CertificatesDir}, name)
		if !isOwn && !datafiles.IsIncidental(name) && !isEmptyImageDir(path) {
			return fmt.Errorf("the data directory %s is not empty (%s is there); name another one, or move away all that is in it; %s", dir, name, datafiles.NoMemberFolder)
		}
	}
	return err
}

// isEmptyImageDir reports whether path is an empty data/ or etcd/data/. Docker copies those from the image into a new
// volume at /bitnami/etcd or /bitnami.
func isEmptyImageDir(path string) bool {
	entries, err := os.ReadDir(path)
	switch filepath.Base(path) {
	case "data":
		return err == nil && len(entries) == 0
	case "etcd":
		return len(entries) == 1 && isEmptyImageDir(filepath.Join(path, "data"))
	}
	return false
}

// Discard removes the raft log, the stores and the identity of a member from the locked directory
// dir, and nothing else. The caller must have checked that they hold no keys. The identity is
// removed last, so a half-emptied directory is still rejected.
func Discard(dir string, id *Identity) error {
	paths := []string{RaftDir(dir)}
	for _, r := range id.StoreReplicas() {
		paths = append(paths, StoreDir(dir, r.Entry))
	}
	for _, path := range append(paths, filepath.Join(dir, IdentityFile)) {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("cluster: %w", err)
		}
	}
	return durable.Sync(dir)
}
