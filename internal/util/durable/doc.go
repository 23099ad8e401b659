// Package durable has the file operations that must survive a crash or a power
// cut: syncing, replacing a file atomically, locking a directory, and recording
// how far a log had grown.
//
// Errors wrap those of the operating system, so errors.Is finds ENOSPC or EIO.
package durable
