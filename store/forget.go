package store

// forget ends the earlier values of a key. They are in two places, which are both outside of the running hash.
//
// The lasting versions erase only that key's values. The history is dropped as a whole: to leave out some events
// would give watchers a silent gap, and Badger can discard versions only below one index for all keys. No view can
// then begin before this command, and snapshots leave the old versions out.
//
// Both changes become durable with the command's position in the log. So a replica that learns the values again, by
// replaying the log after a crash or as a new member, also forgets them again.
func (tx *txn) forget(c *Command) *Error {
	if !c.Recursive {
		r := record{dir: true}
		if !c.Key.IsRoot() {
			r, _ = tx.get(c.Key)
		}
		if r.dir {
			return tx.reject(CodeNotFile, c.Key.String())
		}
	}
	if h := &tx.head; h.Events > 0 {
		h.Start, h.Oldest, h.Events, h.Truncated = h.Newest+1, h.Newest+1, 0, true
		h.removals = h.removals.needed(h.Base())
	}
	if log := tx.store.keeper.log; log != nil {
		log.Forget(c.Key.path, c.Recursive, func(version string) bool { return version[0]&recordDir == 0 })
	}
	return nil
}
