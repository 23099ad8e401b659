// Package child runs the commands that witanctl supervises.
//
// A command gets a process group of its own, so that stopping it also stops
// what it has started. The exception is a command whose standard input is a
// terminal: it could not read from there in another group.
package child
