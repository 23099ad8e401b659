package store

import "github.com/witan-kv/witan/store/internal/replicated"

// ErrDamaged means that a store exists but cannot be opened or read. The caller should quarantine
// it and rebuild the replica from its log, a snapshot or its peers. It must not start empty.
var ErrDamaged = replicated.ErrDamaged

// MarkCorrupt makes every later Open of the store in dir fail with ErrDamaged, unless
// Options.Rebuild is set.
func MarkCorrupt(dir, reason string) error { return replicated.MarkCorrupt(dir, reason) }

// ClearCorrupt undoes MarkCorrupt after the store has been rebuilt.
func (s *Store) ClearCorrupt() error { return s.base.ClearCorrupt() }

// Quarantine renames the closed store in dir to dir.damaged, and leaves a directory that can be
// opened only with Options.Rebuild. An older dir.damaged becomes dir.N.damaged: it may hold the only
// copy of some keys. If dir holds an unfinished rebuild, it is deleted instead.
func Quarantine(dir string) error { return replicated.Quarantine(dir) }

// failIfDamaged returns err, the result of a read. If err indicates damage, it also stops the
// store and marks it as corrupt.
func (s *Store) failIfDamaged(err error) error { return s.base.FailIfDamaged(err) }
