package offline

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/util/shell"
)

// salvageInterrupted finishes an interrupted recovery, even if its log is damaged.
func salvageInterrupted(ctx context.Context, c *Config) (r Recovered, err error) {
	lock, err := borrowStopped(c.DataDir)
	if err != nil {
		return r, err
	}
	err = r.resume(ctx, c, lock)
	return r, errors.Join(err, lock.Close())
}

// resume does steps 3 and 4 of a recovery that was interrupted after step 2, and otherwise nothing.
func (r *Recovered) resume(ctx context.Context, c *Config, lock *datadir.Lock) error {
	next, err := datadir.LoadNextIdentity(c.DataDir)
	if err != nil || next == nil {
		return err
	}
	id, err := datadir.LoadIdentity(c.DataDir)
	if err != nil {
		return err
	}
	if id != nil && id.Started { // otherwise there is no log
		if err := r.resumeTails(ctx, c, id, next, lock); err != nil {
			return fmt.Errorf("cluster: finish an interrupted recovery: %w", originalError(err, c.DataDir, c.DataDir))
		}
	}
	return r.finish(c, next)
}

// resumeTails repeats step 3 for the member id, which is becoming next.
func (r *Recovered) resumeTails(ctx context.Context, c *Config, id, next *datadir.Identity, lock *datadir.Lock) (err error) {
	space := datadir.NewDiskSpace(lock, id.Groups, noHalt, c.log())
	if err := space.Check(); err != nil {
		return err
	}
	m, err := openStores(c, id, space.BeforeWrite)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.close()) }()
	// Step 4 resets a store's raft index, so the old log must not be applied to it again.
	var pending []*group
	for _, g := range m.groups {
		if g.store.Lineage() == next.Lineage {
			err = errors.Join(err, g.store.Close())
		} else {
			pending = append(pending, g)
		}
	}
	m.groups = pending
	if err != nil || len(m.groups) == 0 { // the log may be half removed
		return err
	}
	if err := m.salvageMeta(c); err != nil {
		return err
	}
	short, err := m.salvageLogs()
	if err != nil {
		return err
	}
	r.Damage = m.damage.of(c.DataDir, c.DataDir)
	r.Damage.UsersLost = false // next has them
	if len(short) > 0 && !c.Salvage {
		return fmt.Errorf("%s; the last writes before the recovery may be lost; restore a backup, or take what is left with: "+
			"witan recover --apply --salvage %s", strings.Join(r.Damage.Faults, "; "), shell.Quote(c.DataDir))
	}
	if err := m.keepDamagedLog(); err != nil {
		return err
	}
	return m.applyTails(ctx)
}
