//go:build !linux

package procstat

// EvictFromPageCache does nothing: it needs Linux.
func EvictFromPageCache(string) error { return nil }
