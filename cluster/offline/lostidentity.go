package offline

import (
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/datadir"
)

// Without its identity a directory cannot become a member again, and its log cannot be read. Its stores can still
// be exported.

// lostIdentityError means that a directory's identity is missing or damaged.
type lostIdentityError struct{ dir, why string }

func (e lostIdentityError) fault() string {
	return fmt.Sprintf("%s in %s %s", datadir.IdentityFile, e.dir, e.why)
}

func (e lostIdentityError) Error() string {
	return "cluster: " + e.fault() + "; replace the member, or, if it has the last copy, save its keys with " +
		"witan export --salvage --without-users --from DIR --to FILE, and give FILE to witan restore"
}

// standInIdentity returns an identity that lists the stores in dir. It has no members.
func standInIdentity(dir string) *datadir.Identity {
	id := datadir.NewIdentity(0)
	id.ClusterID, id.Groups, id.Started = 1, 1, true // a backup must name a cluster
	for exists(datadir.GroupDir(dir, id.Groups)) {
		id.Groups++
	}
	if exists(datadir.StoreDir(dir, restoredV3)) {
		id.Added = []datadir.AddedGroup{{Entry: restoredV3, Started: true}}
	}
	return id
}
