package offline

import (
	"context"
	"errors"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/settinglog"
)

// PrepareStart returns the identity with which a member starts, or nil if its directory has none.
// It is for cluster.Open, which holds the lock. It first finishes an interrupted recovery, and frees
// the disk space of interrupted snapshots.
//
// force is --force-new-cluster, and recovers the member as Recover does. It takes effect once, and
// again only after a start without it. A flag that was left in a unit file must not remove the
// members that were added since.
func PrepareStart(ctx context.Context, c Config, lock *datadir.Lock, force bool) (*datadir.Identity, error) {
	if err := new(Recovered).resume(ctx, &c, lock); err != nil {
		return nil, err
	}
	id, err := datadir.LoadIdentity(c.DataDir)
	if err == nil && id != nil {
		err = groupstore.RemoveLeftovers(c.DataDir, id)
	}
	if err != nil {
		return nil, err
	}
	if !force {
		if id != nil {
			id.Forced = false // the caller saves this with the boot count
		}
		return id, nil
	}
	log := c.log()
	if id != nil && id.Forced {
		settinglog.Of(log).Warn().Msg("--force-new-cluster was done at an earlier start and is not done again; remove the flag (a start without it makes it count again)")
		return id, nil
	}
	if id != nil && !id.Started && hasInitialState(id) && len(id.Members) == 1 && id.Marked(datadir.Numbered) {
		id.Forced = true // it was just restored and is alone already, so it keeps the numbers of the restore
		return id, nil
	}
	if id != nil {
		if err := id.CheckRestoreNotRefused(c.DataDir); err != nil {
			return nil, err
		}
	}
	log.Warn().Msg("--force-new-cluster: this member goes on alone; all other members are removed for good")
	next, err := forceLeave(ctx, &c, id, lock)
	if err != nil {
		return nil, fmt.Errorf("cluster: --force-new-cluster: %w", err)
	}
	var removed []string
	for _, other := range next.Removed {
		removed = append(removed, peer.Target(other))
	}
	log.Warn().Strs("removed", removed).Msg("--force-new-cluster: these members never come back")
	return next, new(Recovered).finish(&c, next)
}

// forceLeave does steps 1 to 3 of a recovery, and returns the new identity. id may be nil.
func forceLeave(ctx context.Context, c *Config, id *datadir.Identity, lock *datadir.Lock) (_ *datadir.Identity, err error) {
	m, err := openForced(ctx, c, id, lock)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, m.close()) }()
	next, err := m.soleIdentity(c)
	if err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return next, m.leaveCluster(ctx, next)
}

// openForced does step 1 of a recovery. id may be nil.
func openForced(ctx context.Context, c *Config, id *datadir.Identity, lock *datadir.Lock) (*member, error) {
	if id != nil && !id.Started && hasInitialState(id) {
		return openUnstarted(c, id)
	}
	if id == nil || !id.Started {
		return nil, fmt.Errorf("%s holds no member that has been in a cluster; there is nothing to go on with", c.DataDir)
	}
	m, err := openApplied(ctx, c, id, lock)
	switch {
	case err == nil:
		return m, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	}
	return nil, fmt.Errorf("this directory cannot be gone on with: %w", err)
}

// hasInitialState reports whether a member got its data from a restore or a recovery, and so has the keys
// without having met its cluster.
func hasInitialState(id *datadir.Identity) bool { return id.Lineage != "" && !id.Joined }

// openUnstarted opens the stores of a member that hasInitialState, before its first start.
func openUnstarted(c *Config, id *datadir.Identity) (*member, error) {
	m, err := openStores(c, id, nil)
	if err != nil {
		return nil, err
	}
	for _, g := range m.groups {
		if g.store.Lineage() != g.Lineage { // a store that is missing has just been created
			return nil, errors.Join(fmt.Errorf("group %s: %w; restore the backup again", g.Name(), raftgroup.ErrOtherLineage), m.close())
		}
	}
	return m, nil
}
