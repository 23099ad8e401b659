//go:build unix

package statedir

import (
	"os"
	"syscall"
)

// isPrivate reports whether a directory is the user's own, and not open to all. Its group is allowed, since
// Kubernetes gives a pod's group access to all of a volume.
func isPrivate(dir os.FileInfo) bool {
	stat, ok := dir.Sys().(*syscall.Stat_t)
	return ok && dir.IsDir() && int(stat.Uid) == os.Geteuid() && dir.Mode()&0o007 == 0
}
