package offline

import (
	"errors"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/util/dirglob"
	"github.com/witan-kv/witan/store"
)

// DiscardIfNeverLed removes the data of a stopped initial member if it began empty and has never had a
// leader, and reports whether it did. Such a directory holds no keys and no entry that another member
// relies on. It is for cluster.Open.
func DiscardIfNeverLed(c Config) (discarded bool, err error) {
	id, lock, err := lockStopped(c.DataDir)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	stores, err := dirglob.Glob(c.DataDir, "group-*") // more than id.Groups if one is quarantined
	if err != nil || id.Lineage != "" || id.Published || id.Joined || !id.Started || len(stores) != id.Groups {
		return false, err
	}
	m, err := openMember(&c, id, lock)
	if err != nil {
		return false, err
	}
	// An initial member's log begins with one entry for each initial member. The next one is the first leader's.
	bootstrapEntries := uint64(len(id.Members))
	led := m.metaLog.Last > bootstrapEntries || slices.ContainsFunc(m.groups, func(g *group) bool { return g.log.Last > bootstrapEntries })
	filled := slices.ContainsFunc(m.stores, func(st *store.Store) bool { return st.Applied() > 0 || st.Lineage() != "" })
	if err := m.close(); err != nil || led || filled {
		return false, err
	}
	return true, datadir.Discard(c.DataDir, id)
}
