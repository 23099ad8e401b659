package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/witan-kv/witan/internal/util/durable"
)

// etcd ignores witan's files, so it would serve an empty store from the same data directory, for example after
// a rollback to etcd's image. Before it opens anything, etcd tests the directory by writing a file
// .touch, and exits if that fails. A directory of that name makes it fail, even for root.
//
// A directory named member would stop etcd too, but kubeadm takes that for etcd's data and overwrites it.

// EtcdGuardDir is the name of that directory.
const EtcdGuardDir = ".touch"

const etcdGuardText = `This data directory belongs to witan. etcd cannot read its data, and would serve an
empty store from it. The directory .touch keeps etcd from starting here.

If you see this after an upgrade or a rollback, start witan instead of etcd. To move
your data to etcd, follow "Back to etcd" in witan's docs/migrate.md.
`

// KeepEtcdOut creates EtcdGuardDir in the locked directory dir, unless it is there. The file inside explains it, and
// makes tools that skip empty directories copy it.
func KeepEtcdOut(dir string) error {
	err := createEtcdGuard(filepath.Join(dir, EtcdGuardDir))
	// A member must start on a full disk, so that clients can delete keys. Its next start tries again.
	if err == nil || errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return nil
	}
	return fmt.Errorf("cluster: %w", err)
}

func createEtcdGuard(guard string) error {
	readme := filepath.Join(guard, "README")
	// If this user may not look inside, the directory exists and does its job.
	if _, err := os.Stat(readme); err == nil || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if info, err := os.Lstat(guard); err == nil && !info.IsDir() { // etcd was killed during its test
		if err := os.Remove(guard); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(guard, 0o700); err != nil {
		return err
	}
	if err := durable.WriteFile(readme, []byte(etcdGuardText)); err != nil {
		return err
	}
	return durable.Sync(filepath.Dir(guard))
}
