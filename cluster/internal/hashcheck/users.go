package hashcheck

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"sync"

	"github.com/witan-kv/witan/cluster/internal/membership"
)

// usersHash hashes the users and roles, once for each change. The meta group has no running hash, because its
// snapshots have no field for it.
type usersHash struct {
	mu     sync.Mutex
	tables membership.AuthTables
	hash   uint64
}

// of names each field, so that the hash depends neither on fields that a release adds, nor on whether a
// list is nil or empty after a snapshot. It may cover only what cannot change without the version. That rules out
// Unified, which the rise of a new cluster's version turns on.
func (u *usersHash) of(t membership.AuthTables) state {
	u.mu.Lock()
	defer u.mu.Unlock()
	if t == u.tables {
		return state{t.Version(), u.hash}
	}
	h := fnv.New64a()
	fmt.Fprintln(h, t.Version(), t.V2.Enabled, t.V3.Enabled)
	for _, name := range slices.Sorted(maps.Keys(t.V2.Users)) {
		fmt.Fprintf(h, "v2 user %q %q %q\n", name, t.V2.Users[name].Hash, t.V2.Users[name].Roles)
	}
	for _, name := range slices.Sorted(maps.Keys(t.V2.Roles)) {
		fmt.Fprintf(h, "v2 role %q %q %q\n", name, t.V2.Roles[name].Read, t.V2.Roles[name].Write)
	}
	for _, name := range slices.Sorted(maps.Keys(t.V3.Users)) {
		fmt.Fprintf(h, "v3 user %q %q %q\n", name, t.V3.Users[name].Hash, t.V3.Users[name].Roles)
	}
	for _, name := range slices.Sorted(maps.Keys(t.V3.Roles)) {
		fmt.Fprintf(h, "v3 role %q\n", name)
		for _, p := range t.V3.Roles[name].Permissions {
			fmt.Fprintf(h, "%q %q %t %t\n", p.Key, p.RangeEnd, p.Read, p.Write)
		}
	}
	u.tables, u.hash = t, h.Sum64()
	return state{t.Version(), u.hash}
}
