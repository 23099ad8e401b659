package datadir

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/durable"
)

// Runbooks for etcd restore a member by replacing the folder member/ in its data directory. witan does not read that
// folder, so every step would succeed, and the member would then serve its unrestored data. The folder's presence
// proves nothing, because a migrated member may always have had it. So each start records a fingerprint of the
// folder, and the next start compares it.
//
// Times, owners and inode numbers change when a directory is copied or when Kubernetes applies fsGroup, so only the
// files' contents count. If one of the two starts could not read them, as when they belong to root, the folder's
// modification time counts instead.

const (
	etcdFolderName  = "member"
	fingerprintFile = "etcd-fingerprint"
	unreadable      = "unreadable"

	// fingerprintBytes is how much of each file is read. It covers bbolt's meta pages, which every transaction changes.
	fingerprintBytes = 128 << 10
)

// EtcdFolder is the state of etcd's folder in a data directory.
type EtcdFolder struct {
	dataDir    string
	contents   string // a hash, or unreadable; "" if the folder is missing or has no files
	folderTime string
	modified   time.Time // the newest file
}

// ReadEtcdFolder returns the current state.
func ReadEtcdFolder(dataDir string) EtcdFolder {
	folder := EtcdFolder{dataDir: dataDir}
	root := filepath.Join(dataDir, etcdFolderName)
	info, err := os.Stat(root)
	if err != nil {
		return folder
	}
	folder.folderTime = fmt.Sprint(info.ModTime().Unix())
	hash := sha256.New()
	_ = fs.WalkDir(os.DirFS(root), ".", func(name string, _ fs.DirEntry, unlisted error) error {
		path := filepath.Join(root, name)
		info, err := os.Stat(path)
		if err != nil || unlisted == nil && !info.Mode().IsRegular() {
			return nil
		}
		if info.ModTime().After(folder.modified) {
			folder.modified = info.ModTime()
		}
		fmt.Fprintln(hash, name, info.Size())
		if unlisted != nil || copyHead(hash, path) != nil {
			folder.contents = unreadable
			return fs.SkipAll
		}
		folder.contents = fmt.Sprintf("%x", hash.Sum(nil))
		return nil
	})
	return folder
}

func copyHead(w io.Writer, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, io.LimitReader(f, fingerprintBytes))
	return errors.Join(err, f.Close())
}

// CheckUnchanged returns an error if the folder has appeared or changed since the member last started.
// Call it before anything saves the identity.
func (f EtcdFolder) CheckUnchanged() error {
	if !f.changed() {
		return nil
	}
	return fmt.Errorf("cluster: %s has appeared or changed since this member last started, but witan does not read etcd's member/ folder, so it has restored nothing; "+
		"to continue with this member's present data, move member/ out of the data directory; "+
		"to restore a snapshot, move the whole data directory aside, and run witan restore SNAPSHOT with the member's settings (docs/recovery.md#runbooks-written-for-etcd)",
		filepath.Join(f.dataDir, etcdFolderName))
}

func (f EtcdFolder) changed() bool {
	if f.contents == "" {
		return false
	}
	if recorded, err := os.ReadFile(filepath.Join(f.dataDir, fingerprintFile)); err == nil {
		contents, folderTime, _ := strings.Cut(string(recorded), " ")
		if contents == unreadable || f.contents == unreadable {
			return folderTime != f.folderTime
		}
		return contents != f.contents
	}
	// Releases up to 0.8.0 record nothing, but they save the identity at each start.
	if _, err := os.Stat(RaftDir(f.dataDir)); err != nil {
		return false // the member has never started
	}
	identity, err := os.Stat(filepath.Join(f.dataDir, IdentityFile))
	return err == nil && f.modified.After(identity.ModTime())
}

// Record stores the fingerprint for the next start. The data directory must be locked.
func (f EtcdFolder) Record() error {
	path := filepath.Join(f.dataDir, fingerprintFile)
	fingerprint := strings.TrimSuffix(f.contents+" "+f.folderTime, " ")
	if recorded, err := os.ReadFile(path); err == nil && string(recorded) == fingerprint {
		return nil
	}
	if err := durable.WriteFile(path, []byte(fingerprint)); err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	return nil
}
