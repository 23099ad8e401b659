package config

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/internal/shell"
)

// RefuseEtcdData returns an error if dir is a data directory of etcd. It names the steps that bring the data
// into witan.
func RefuseEtcdData(dir string) error {
	for _, name := range []string{"member/wal", "member/snap"} {
		path := filepath.Join(dir, name)
		if _, err := os.Stat(path); err == nil {
			return fmt.Errorf(`%s is data of etcd, which witan cannot read; choose another directory. To move the keys, leases and users of v3:
  1. while etcd runs: etcdctl snapshot save snapshot.db (if it no longer starts, take %s, which may lack the last writes)
  2. on each member, with its other flags: witan restore --from snapshot.db --data-dir NEW
  3. start witan with --data-dir NEW
witanctl migrate copies the keys of v2 or v3 from a running etcd (docs/migrate.md)`, path, shell.Quote(filepath.Join(dir, "member/snap/db")))
		}
	}
	return nil
}
