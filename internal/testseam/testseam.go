// Package testseam has the settings of the storage layer that only tests change. A test binary sets them before
// its first test. They are not arguments, because released functions such as offline.Verify take only a path.
package testseam

// Simulated reports whether the caller runs on a simulated clock. Such a caller must share no channels and no
// times with the rest of the process. Package simtest sets it.
var Simulated = func() bool { return false }

// KeepArenas leaves the unused pages of a new memtable in memory. That saves page faults in a process that
// opens thousands of databases.
var KeepArenas bool

// DiskSpace returns the free and the total bytes of the simulated disk at dir. The size is 0 if there is none.
// Package simtest sets it.
var DiskSpace = func(string) (free, size uint64) { return 0, 0 }

// FlushOften makes a member flush its stores several times a second, so that the faults of a short run hit flushes.
var FlushOften bool

// KeepStandardLog leaves Go's standard logger alone, for a member that runs inside another project's test.
var KeepStandardLog bool
