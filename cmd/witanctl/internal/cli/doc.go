// Package cli has the code that all commands of witanctl share: the global flags, the connection to
// the cluster, input, output, error messages and exit codes.
//
// A command reads and writes through its App and returns an error. App.Run
// prints that error as one line on standard error and chooses the exit code.
//
// The tree of commands has each once, as the documentation shows it. For --api 3, App.Run
// rearranges it before cobra sees it; see App.AddV3, BothAPIs and OnlyV3.
package cli
