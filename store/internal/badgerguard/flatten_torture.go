//go:build torture

package badgerguard

// Flatten makes Badger compact all tables into one level.
func (d *DB) Flatten() error {
	d.compacting.Lock()
	defer d.compacting.Unlock()
	d.takeOverLocked(false)
	return d.Badger.Flatten(1)
}
