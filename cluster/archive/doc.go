// Package archive writes and reads continuous backups: snapshots of a member's stores, and the log
// entries that the member has applied since. It does not know what snapshots and entries mean.
// cluster/archive/DESIGN.md has the format, the meaning of time, and the invariants.
package archive
