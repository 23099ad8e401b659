package config

import (
	"fmt"
	"path/filepath"

	"github.com/witan-kv/witan/cmd/witan/internal/location"
	"github.com/witan-kv/witan/internal/util/shell"
)

// RejectEtcdData returns an error if dir is a data directory of etcd. It names the steps that bring the data
// into witan. A directory with witan's files is witan's, even if etcd was started on it and added its own.
func RejectEtcdData(dir string) error {
	path, readable := location.EtcdData(dir)
	if nested := filepath.Join(dir, "member"); location.HasData(nested) && !location.HasData(dir) {
		return fmt.Errorf("%s holds a member's data, but witan does not read etcd's member/ folder; move its contents to %s", nested, dir)
	}
	if path == "" || location.HasData(dir) {
		return nil
	}
	finding := path + " is data of etcd, which witan cannot read"
	if !readable {
		finding = path + " is probably data of etcd, which witan cannot read (this user may not look into that folder)"
	}
	return fmt.Errorf(`%s; choose another directory. To move the keys, leases and users of v3:
  1. while etcd runs: etcdctl snapshot save snapshot.db (if it no longer starts, take %s, which may lack the last writes)
  2. with the member's other flags: witan restore --from snapshot.db --data-dir NEW
     (with --cluster-key on one member only, which the others join; without a key on each member)
  3. start witan with --data-dir NEW
witanctl migrate copies the keys of v2 or v3 from a running etcd (docs/migrate.md)`, finding, shell.Quote(filepath.Join(dir, "member/snap/db")))
}
