package offline

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/util/dirglob"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/storefiles"
)

// replaceDamaged quarantines a damaged store. A repaired copy takes its place, if that passes verification. The copy
// may lack the last entries, as after a power cut.
func replaceDamaged(r datadir.Replica, o store.Options) (err error) {
	dir := o.Dir
	o.Dir += ".repair"
	defer func() { err = errors.Join(err, os.RemoveAll(o.Dir)) }()
	if err = copyAndReset(dir, o.Dir); err == nil {
		_, err = verifyStore(r, o)
	}
	if err != nil && isDamage(err) {
		return store.Quarantine(dir)
	} else if err != nil {
		return fmt.Errorf("repair a copy of the damaged store: %w", err)
	}
	if err := store.Quarantine(dir); err != nil {
		return err
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return durable.Rename(o.Dir, dir)
}

// copyAndReset makes a durable copy of a store, and resets the files that hold no keys. Links would not do, because
// Badger truncates a file before it removes it.
func copyAndReset(from, to string) error {
	databases, err := dirglob.Glob(from, storefiles.Databases)
	if err != nil {
		return err
	}
	if len(databases) != 1 {
		return store.ErrDamaged // of two databases, either may be incomplete
	}
	if err := errors.Join(os.RemoveAll(to), os.Mkdir(to, 0o700)); err != nil {
		return err
	}
	db := filepath.Join(to, filepath.Base(databases[0]))
	if err := os.CopyFS(db, os.DirFS(databases[0])); err != nil {
		return err
	}
	if err := storefiles.Reset(db); err != nil {
		return err
	}
	return filepath.WalkDir(db, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, durable.Sync(path))
	})
}
