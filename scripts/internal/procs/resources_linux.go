package procs

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Descriptors returns the number of files that the process has open.
func (m *Member) Descriptors() (int, error) {
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", m.Pid()))
	if err != nil {
		return 0, fmt.Errorf("procs: descriptors of %s: %w", m.Name, err)
	}
	return len(entries), nil
}

// LimitDescriptors sets the soft limit of open files of the running process, and returns the
// previous limit.
func (m *Member) LimitDescriptors(n int) (before int, err error) {
	var old unix.Rlimit
	pid := m.Pid()
	if pid == 0 {
		return 0, fmt.Errorf("procs: %s: %w", m.Name, errNotRunning)
	}
	if err := unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &old); err != nil {
		return 0, fmt.Errorf("procs: descriptors of %s: %w", m.Name, err)
	}
	if err := unix.Prlimit(pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: uint64(n), Max: old.Max}, nil); err != nil { //nolint:gosec // a count
		return 0, fmt.Errorf("procs: descriptors of %s: %w", m.Name, err)
	}
	return int(old.Cur), nil //nolint:gosec // a count
}

// Usage holds the resources that a process uses.
type Usage struct {
	Descriptors, Threads int
	RSS                  int // bytes
}

// Usage returns the current resource usage of the process.
func (m *Member) Usage() (Usage, error) {
	var u Usage
	var err error
	if u.Descriptors, err = m.Descriptors(); err != nil {
		return u, err
	}
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.Pid()))
	if err != nil {
		return u, fmt.Errorf("procs: usage of %s: %w", m.Name, err)
	}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(line, ":")
		switch name {
		case "Threads":
			_, err = fmt.Sscanf(value, "%d", &u.Threads)
		case "VmRSS":
			_, err = fmt.Sscanf(value, "%d kB", &u.RSS)
			u.RSS <<= 10
		}
		if err != nil {
			return u, fmt.Errorf("procs: usage of %s: %q: %w", m.Name, line, err)
		}
	}
	return u, nil
}

// DiskUsage returns the bytes that the data directory occupies. It counts blocks, because some files are
// sparse, and leaves out the files that the member removes meanwhile.
func (m *Member) DiskUsage() (bytes int) {
	_ = filepath.WalkDir(m.DataDir, func(path string, _ fs.DirEntry, _ error) error {
		var stat unix.Stat_t
		if unix.Lstat(path, &stat) == nil {
			bytes += int(stat.Blocks) * 512
		}
		return nil
	})
	return bytes
}
