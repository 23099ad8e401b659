//go:build !linux

package badgerguard

// releaseArena does nothing: only Linux promises that released pages read as zeros.
func (*DB) releaseArena() {}
