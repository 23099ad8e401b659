package config

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/cmd/witan/internal/location"
	"github.com/witan-kv/witan/internal/shell"
)

// EtcdData returns the path of etcd's files in dir, or "" if there are none.
func EtcdData(dir string) string { return firstExisting(dir, "member/wal", "member/snap") }

func firstExisting(dir string, names ...string) string {
	for _, name := range names {
		path := filepath.Join(dir, name)
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// RejectEtcdData returns an error if dir is a data directory of etcd. It names the steps that bring the data
// into witan. A directory with witan's files is witan's, even if etcd was started on it and added its own.
func RejectEtcdData(dir string) error {
	path := EtcdData(dir)
	if nested := filepath.Join(dir, "member"); location.HasData(nested) && !location.HasData(dir) {
		return fmt.Errorf("%s holds a member's data, but witan does not read etcd's member/ folder; move its contents to %s", nested, dir)
	}
	if path == "" || location.HasData(dir) {
		return nil
	}
	return fmt.Errorf(`%s is data of etcd, which witan cannot read; choose another directory. To move the keys, leases and users of v3:
  1. while etcd runs: etcdctl snapshot save snapshot.db (if it no longer starts, take %s, which may lack the last writes)
  2. with the member's other flags: witan restore --from snapshot.db --data-dir NEW
     (with --cluster-key on one member only, which the others join; without a key on each member)
  3. start witan with --data-dir NEW
witanctl migrate copies the keys of v2 or v3 from a running etcd (docs/migrate.md)`, path, shell.Quote(filepath.Join(dir, "member/snap/db")))
}
