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

	mu sync.Mutex // held to change and save Identity, once the background work has begun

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
	return d.Identity.Save(d.Path)
}
