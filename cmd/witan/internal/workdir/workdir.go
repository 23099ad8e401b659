// Package workdir leaves a working directory that the process may not enter,
// as after "sudo -u witan witan …" in /root. It is imported for that effect.
//
// Dragonboat looks for settings files there while its packages are initialized,
// and panics on "permission denied". This package runs first because it imports
// only syscall: of the packages whose imports are initialized, Go takes the first
// by import path, and this path sorts before "os", which Dragonboat needs.
package workdir

import "syscall"

func init() { //nolint:gochecknoinits // main would be too late
	const search = 1 // X_OK
	if syscall.Access(".", search) != nil && syscall.Chdir("/") == nil {
		_, _ = syscall.Write(syscall.Stderr, []byte("witan: warning: this user may not enter the current directory; relative paths start at /\n"))
	}
}
