// Package procs runs the members of a witan or etcd cluster as child processes, for bench,
// conformance and torture.
//
// It reserves their ports, starts them, waits until they serve, and kills, pauses or restarts them.
// Each member has a log file. On Linux no member outlives the program, even if that is killed.
package procs
