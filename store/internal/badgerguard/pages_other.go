//go:build !linux

package badgerguard

// Pages are released only on Linux (see pages_linux.go).
func (*DB) releasePagesLocked() {}

// ReleasePages does nothing here.
func (*DB) ReleasePages() {}
