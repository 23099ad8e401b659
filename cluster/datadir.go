package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/durable"
)

// lockFileName is in the data directory. While a member runs it holds the lock of that file, and the file is where it was.
const lockFileName = "lock"

// CertificatesDir is the folder of the data directory that holds self-signed
// certificates, named as in etcd. It stays when the data is discarded.
const CertificatesDir = "fixtures"

func makeDataDir(dir string) error {
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		err = durable.Sync(filepath.Dir(dir))
	}
	if err != nil {
		return fmt.Errorf("cluster: make the data directory: %w", err)
	}
	return nil
}

// lockDataDir makes sure that no other process uses a data directory until the
// file is closed.
func lockDataDir(dir string) (*os.File, error) {
	lock, err := durable.Lock(filepath.Join(dir, lockFileName))
	if errors.Is(err, durable.ErrLocked) {
		return nil, fmt.Errorf("cluster: the data directory %s is %w", dir, err)
	}
	if err != nil {
		return nil, fmt.Errorf("cluster: open the data directory: %w", err)
	}
	return lock, nil
}

// errDataDirLost says that nothing may be written by name any more.
var errDataDirLost = errors.New("the data directory is lost")

// checkLocked returns errDataDirLost if what lies where the data directory was is not the one whose lock is held: it was removed, its disk
// was taken away, or somebody has made another one.
func checkLocked(dir string, lock *os.File) error {
	held, err := lock.Stat()
	if err != nil {
		return fmt.Errorf("cluster: %w: the lock of %s: %w", errDataDirLost, dir, err)
	}
	now, err := os.Stat(filepath.Join(dir, lockFileName))
	if err == nil && os.SameFile(held, now) {
		return nil
	}
	what := "there is another one in its place"
	if err != nil {
		what = err.Error()
	}
	return fmt.Errorf("cluster: %w: %s was removed, or its disk was taken away (%s); nothing is written any more: "+
		"bring it back and start the member again, or replace the member", errDataDirLost, dir, what)
}

// warnOfAccess tells that others can read a data directory. It is not closed to them unasked: it may be one
// that this process was only lent, or be read for backups.
func warnOfAccess(dir string, log zerolog.Logger) {
	info, err := os.Stat(dir)
	if err != nil || info.Mode().Perm()&0o077 == 0 {
		return
	}
	log.Warn().Str("dir", dir).Str("mode", fmt.Sprintf("%04o", info.Mode().Perm())).
		Msg("other users of this machine may read the data directory; chmod 0700 keeps them out")
}

// refuseNameless returns an error if there is a member's data in a directory
// without an identity. To begin anew beside it would end in a refusal by the
// cluster, or, alone, in an empty store.
func refuseNameless(dir string) error {
	for _, pattern := range []string{raftDir, "group-*"} {
		found, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			return fmt.Errorf("cluster: %w", err)
		}
		if len(found) > 0 {
			return fmt.Errorf("cluster: %s is missing in %s, but there is a member's data (%s); %s", identityFile, dir, filepath.Base(found[0]), lossAdvice)
		}
	}
	return nil
}

func groupDir(dataDir string, group int) string {
	return filepath.Join(dataDir, "group-"+strconv.Itoa(group))
}
