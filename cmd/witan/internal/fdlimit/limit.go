package fdlimit

import (
	"fmt"
	"os"
	"runtime"
	"syscall"

	"github.com/witan-kv/witan/internal/util/dirglob"
)

// Reserved is the minimum number of file descriptors kept for the store, the raft log and peer
// connections (docs/internals/v2-contract.md §5.2).
const Reserved = 150

// Max returns how many files the process may have open. The Go runtime
// has already raised the soft limit to the hard one.
func Max() (int, error) {
	var l syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l); err != nil {
		return 0, fmt.Errorf("reading the limit of open files: %w", err)
	}
	return int(min(l.Cur, 1<<20)), nil
}

// Measured: a member has 20 files open, plus 9 per group and one per table. The spare descriptors
// are for new logs, for tables written before the old ones are deleted, and for peer connections.
const (
	memberFiles   = 20
	filesPerGroup = 9
	spareFiles    = 24
	sparePerGroup = 3
	spareShare    = 8 // an eighth of the open files
	minClients    = 10
)

// reserveFor returns the number of descriptors to reserve for a member that has open files of its
// own.
func reserveFor(open, groups int) int {
	return max(Reserved, open+open/spareShare+spareFiles+sparePerGroup*groups)
}

// CheckDataDir returns an error if limit, the number of files that may be open, is too low for a
// member with the data in dir.
func CheckDataDir(limit, groups int, dir string) error {
	// A directory that cannot be read is reported when the member opens it.
	found, _ := dirglob.Glob(dir, "group-*")
	tables, _ := dirglob.Glob(dir, "group-*/db-*/*.sst")
	logs, _ := dirglob.Glob(dir, "raft/*/*/*/*.sst")
	groups = max(groups, len(found))
	need := reserveFor(memberFiles+filesPerGroup*groups+len(tables)+len(logs), groups) + minClients
	if limit >= need {
		return nil
	}
	return fmt.Errorf("only %d files may be open, and a member with %d stores and %d tables needs %d; raise the limit "+
		"(ulimit -n %d, or LimitNOFILE=%d in the systemd unit)", limit, groups, len(tables)+len(logs), need, 2*need, 2*need)
}

// openFiles returns how many files the process has open.
func openFiles() (int, error) {
	const dir = "/dev/fd" // on Linux a link to /proc/self/fd
	if info, err := os.Stat(dir); err == nil && info.Size() > 0 && runtime.GOOS == "linux" {
		return int(info.Size()), nil // since Linux 6.2
	}
	f, err := os.Open(dir)
	if err != nil {
		return 0, fmt.Errorf("counting open files: %w", err)
	}
	defer func() { _ = f.Close() }() // it was only read
	names, err := f.Readdirnames(-1)
	return len(names) - 1, err // without f
}
