// Package powerfs is a FUSE file system that loses unsynced data in a simulated power cut.
//
// For each file and directory, a Disk keeps both the visible state and the state as of the last
// fsync. Cut discards the difference. kill -9 cannot test this, because the kernel keeps the
// unsynced data of a dead process.
//
// fsync, fdatasync and msync(MS_SYNC) all arrive as the FUSE request FSYNC, after the kernel has
// sent the dirty pages as WRITE. Pages that the kernel writes back by itself arrive as WRITE alone
// and stay unsynced.
package powerfs
