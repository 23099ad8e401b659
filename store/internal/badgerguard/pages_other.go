//go:build !linux

package badgerguard

// Pages are released only on Linux (see pages_linux.go).
func (*DB) releasePagesLocked() {}

// Readahead is disabled only on Linux (see readahead_linux.go).
func (*DB) restoreReadaheadLocked() {}

// ReleasePages does nothing here.
func (*DB) ReleasePages() {}
