package memlimit

import (
	"errors"
	"io/fs"
	"math"
	"path"
	"strconv"
	"strings"

	automemlimit "github.com/KimMachineGun/automemlimit/memlimit"
)

// cgroupMemory returns the lowest memory limit of the cgroups of this process, and its source.
// Without a limit it returns math.MaxInt64. root is the root of the file system.
//
// hardLimit knows the limits of both cgroup versions at which the kernel kills, with those of parents.
// It leaves two gaps: memory.high, above which the process is heavily throttled, and a container whose
// group has its name from another namespace. There it fails, and the group is at the mount point.
func cgroupMemory(root fs.FS, hardLimit automemlimit.Provider) (limit int64, source string) {
	limit = math.MaxInt64
	read := func(file string) {
		content, _ := fs.ReadFile(root, file) // a missing file is no limit, like "max"
		if n, err := strconv.ParseInt(strings.TrimSpace(string(content)), 10, 64); err == nil && n > 0 && n < limit {
			limit, source = n, "/"+file
		}
	}
	dirs := unifiedDirs(root)
	if n, err := hardLimit(); err == nil && n > 0 {
		limit, source = int64(min(n, math.MaxInt64)), "cgroup"
	} else if !errors.Is(err, automemlimit.ErrNoLimit) {
		read("sys/fs/cgroup/memory/memory.limit_in_bytes")
		for _, dir := range dirs {
			read(path.Join(dir, "memory.max"))
		}
	}
	for _, dir := range dirs {
		read(path.Join(dir, "memory.high"))
	}
	return limit, source
}

// unifiedDirs returns the directories of this process's cgroup of version 2 and of its parents, as far
// as they are mounted, without the leading slash.
func unifiedDirs(root fs.FS) (dirs []string) {
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // both exist only on Linux
	mounts, _ := fs.ReadFile(root, "proc/self/mountinfo")
	_, group, _ := strings.Cut("\n"+string(groups), "\n0::")
	group, _, _ = strings.Cut(group, "\n")
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace
	// A line is ID PARENT DEVICE GROUP POINT OPTIONS [TAG…] - TYPE SOURCE OPTIONS (proc(5)).
	for line := range strings.Lines(string(mounts)) {
		fields := strings.Fields(line)
		if group == "" || len(fields) < 5 || !strings.Contains(line, " - cgroup2 ") {
			continue
		}
		point := strings.TrimPrefix(unescape(fields[4]), "/")
		if below, ok := strings.CutPrefix(group, strings.TrimSuffix(unescape(fields[3]), "/")+"/"); ok && fs.ValidPath(below) {
			for ; below != "."; below = path.Dir(below) {
				dirs = append(dirs, path.Join(point, below))
			}
		}
		dirs = append(dirs, point)
	}
	return dirs
}
