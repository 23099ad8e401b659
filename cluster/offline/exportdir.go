package offline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/util/pipe"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
)

// ExportDir is Export for the data directory of a stopped member, with all changes that a recovery would keep. It
// has to apply the log, so it works on a copy beside the snapshot, and does not change c.DataDir. program names this
// build in the snapshot.
func ExportDir(ctx context.Context, c Config, to *os.File, program string) (x Exported, err error) {
	scratch, err := os.MkdirTemp(filepath.Dir(to.Name()), ".witan-export-")
	if err != nil {
		return x, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	from := c.DataDir
	if c.DataDir, err = filepath.Abs(filepath.Join(scratch, "copy")); err != nil {
		return x, err
	}
	defer func() { err = originalError(err, c.DataDir, from) }()
	var faults []string
	id, err := copyStopped(from, c.DataDir, func(dir string) (*datadir.Identity, error) {
		id, err := loadStopped(dir)
		if lost, ok := errors.AsType[lostIdentityError](err); ok && c.Salvage {
			faults = append(faults, lost.fault())
			return standInIdentity(dir), nil
		}
		return id, err
	})
	if err != nil {
		return x, err
	}
	lock, err := datadir.LockDir(c.DataDir)
	if err != nil {
		return x, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	m, err := openForExport(ctx, &c, id, lock)
	if err != nil {
		return x, fmt.Errorf("cluster: %s: %w", from, err)
	}
	defer func() { err = errors.Join(err, m.close()) }()
	b, err := m.pin(program)
	if err != nil {
		return x, fmt.Errorf("cluster: %s: %w", from, err)
	}
	defer b.Close()
	r := pipe.From(func(w io.Writer) error { return b.WriteTo(w, ctx.Done()) })
	defer r.Close()
	x, err = Export(ctx, c, r, to)
	x.Damage = m.damage.of(c.DataDir, from)
	x.Damage.Faults = append(faults, x.Damage.Faults...)
	return x, err
}

// openForExport opens a copy of a directory, and applies its log.
func openForExport(ctx context.Context, c *Config, id *datadir.Identity, lock *datadir.Lock) (*member, error) {
	switch {
	case !id.Started && !hasInitialState(id):
		return nil, errors.New("the member has never run, and has no keys")
	case !id.Started: // the stores have all, and there is no log
		return openUnstarted(c, id)
	}
	m, _, err := openForRecovery(ctx, c, id, lock)
	if err != nil {
		return nil, err
	}
	if err := m.applyTails(ctx); err != nil {
		return nil, errors.Join(err, m.close())
	}
	return m, nil
}

// pin returns a backup of all that the stores have.
func (m *member) pin(program string) (*store.Backup, error) {
	v2Users, v3Users := m.users()
	info := backup.Info{
		ClusterID: m.id.ClusterID, Groups: m.id.Groups, Time: time.Now(), Version: fmt.Sprintf("%.64s", program),
		Unified: isUnified(v3Users), FoundedWithV3: m.loggedMeta.ClaimsV3(),
	}
	info.Auth, info.FlatAuth = encodeUsers(v2Users, v3Users)
	_, v3 := m.v3()
	return pinStores(m.stores, v3, info)
}

// pinStores returns a backup of stores to which nothing is being applied. v3 may be nil.
func pinStores(trees []*store.Store, v3 v3Store, info backup.Info) (*store.Backup, error) {
	for _, st := range trees {
		info.Index = max(info.Index, st.Frontier())
	}
	b, err := store.NewBackup(trees, info)
	if err != nil {
		return nil, err
	}
	if v3 != nil {
		pinned, err := v3.Export()
		if err != nil {
			b.Close()
			return nil, err
		}
		b.Include(pinned)
	}
	return b, nil
}
