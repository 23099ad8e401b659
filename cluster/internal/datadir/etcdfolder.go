package datadir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/internal/etcdsnap"
	"github.com/witan-kv/witan/internal/util/durable"
)

// Runbooks for etcd restore a member by replacing the folder member/ in its data directory. witan does not read that
// folder, so every step would succeed, and the member would then serve its unrestored data. The folder's presence
// proves nothing, because a migrated member may always have had it. So each start records checksums of the files
// that a restore writes, and the next start stops if one of them is new or different.
//
// Times, owners and inode numbers change when a directory is copied or when Kubernetes applies fsGroup, and
// operators delete etcd's log to free space. None of that restores anything. Times therefore count only where
// contents cannot be compared: if they are unreadable, or if an earlier release has run last.

const (
	etcdFolderName = "member"

	// checksumsFile has a line for each file that a restore writes. It exists only while those can be read.
	checksumsFile = "etcd-checksums"

	// fingerprintFile has the checksum and the time of the whole folder. Release 0.9.0 refuses to start unless it
	// finds exactly that there, so the format must not change.
	fingerprintFile = "etcd-fingerprint"
)

// EtcdFolder is the state of etcd's folder in a data directory.
type EtcdFolder struct {
	dataDir    string
	folderTime string
	whole      fileSums // all files
	log        fileSums // those in wal/
	restorable fileSums // those in snap/, and the identity of a restore of witan that has replaced the folder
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
	folder.whole = sumFiles(root, ".")
	folder.log = sumFiles(root, "wal")
	folder.restorable = sumFiles(root, "snap", IdentityFile)
	return folder
}

// CheckUnchanged returns an error if something has been restored into the folder since the member last started.
// Call it before anything saves the identity.
func (f EtcdFolder) CheckUnchanged(ctx context.Context) error {
	if !f.changed(ctx) {
		return nil
	}
	return fmt.Errorf("cluster: %s has appeared or changed since this member last started, but witan does not read etcd's member/ folder, so it has restored nothing; "+
		"to continue with this member's present data, move member/ out of the data directory; "+
		"to restore a snapshot, move the whole data directory aside, and run witan restore SNAPSHOT with the member's settings (docs/recovery.md#runbooks-written-for-etcd)",
		filepath.Join(f.dataDir, etcdFolderName))
}

func (f EtcdFolder) changed(ctx context.Context) bool {
	if f.restorable.total == "" {
		return false
	}
	fingerprint, err := os.ReadFile(filepath.Join(f.dataDir, fingerprintFile))
	if err != nil { // releases up to 0.8.0 record nothing
		return f.changedWithoutRecord(ctx)
	}
	recordedSum, recordedTime, _ := strings.Cut(string(fingerprint), " ")
	folderChanged := recordedTime != f.folderTime
	checksums, err := os.ReadFile(filepath.Join(f.dataDir, checksumsFile))
	switch {
	case f.restorable.total == unreadable:
		return folderChanged
	case recordedSum == f.whole.total && recordedSum != unreadable:
		return false
	case err == nil:
		recorded := strings.Split(string(checksums), "\n")
		return slices.ContainsFunc(f.restorable.lines, func(line string) bool { return !slices.Contains(recorded, line) })
	case recordedSum == "":
		return true
	case recordedSum == unreadable:
		return folderChanged
	}
	// Release 0.9.0 has run last, and its checksum also covers the log. Deleting the log changes the folder's time
	// only if wal/ itself goes, whereas a replaced folder has another time and a log.
	replaced := folderChanged && f.log.total != ""
	return replaced || f.afterLastStart(f.restorable.modified)
}

// changedWithoutRecord has only the times to compare, and a copy renews those. So if the files are readable, they
// must also be the result of a restore, and not what a running etcd has left.
func (f EtcdFolder) changedWithoutRecord(ctx context.Context) bool {
	if !f.afterLastStart(f.restorable.modified) {
		return false
	}
	root := filepath.Join(f.dataDir, etcdFolderName)
	_, err := os.Stat(filepath.Join(root, IdentityFile))
	holdsWitanData := err == nil
	return f.restorable.total == unreadable || holdsWitanData || etcdsnap.IsUnservedRestore(ctx, filepath.Join(root, "snap"))
}

// afterLastStart relies on every release saving the identity at each start.
func (f EtcdFolder) afterLastStart(t time.Time) bool {
	if _, err := os.Stat(RaftDir(f.dataDir)); err != nil {
		return false // the member has never started
	}
	identity, err := os.Stat(filepath.Join(f.dataDir, IdentityFile))
	return err == nil && t.After(identity.ModTime())
}

// Record stores the state for the next start. The data directory must be locked.
func (f EtcdFolder) Record() error {
	checksums := filepath.Join(f.dataDir, checksumsFile)
	var err error
	if len(f.restorable.lines) > 0 {
		err = writeIfDifferent(checksums, strings.Join(f.restorable.lines, "\n"))
	} else if err = os.Remove(checksums); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err == nil {
		err = writeIfDifferent(filepath.Join(f.dataDir, fingerprintFile), strings.TrimSuffix(f.whole.total+" "+f.folderTime, " "))
	}
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	return nil
}

func writeIfDifferent(path, text string) error {
	if recorded, err := os.ReadFile(path); err == nil && string(recorded) == text {
		return nil
	}
	return durable.WriteFile(path, []byte(text))
}
