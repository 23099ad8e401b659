package datadir

import (
	"sync"
	"sync/atomic"
)

// Claimed is the data directory of a running member.
type Claimed struct {
	Path     string
	Lock     *Lock
	Identity *Identity

	mu        sync.Mutex // held to change and save Identity, once the background work has begun
	uncounted bool       // see CountStart

	rejection atomic.Pointer[error] // see Reject
}

// UpdateIdentity changes the identity and saves it.
func (d *Claimed) UpdateIdentity(change func(*Identity)) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.Lock.Check(); err != nil {
		return err
	}
	change(d.Identity)
	stored := *d.Identity
	if d.uncounted {
		stored.Boots--
	}
	return stored.Save(d.Path)
}

// CountStart says whether the stored boot count includes this start, as it does at first. An old copy shows by its
// low count, which restarts must not raise. A start that is not counted must propose nothing, because the next one
// numbers its commands alike.
func (d *Claimed) CountStart(counts bool) error {
	return d.UpdateIdentity(func(*Identity) { d.uncounted = !counts })
}
