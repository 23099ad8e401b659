package memlimit

import (
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
)

// cgroupMemory returns the lowest memory limit of the cgroups of this process, and the file that
// contains it. Without a limit it returns math.MaxInt64. root is the root of the file system.
func cgroupMemory(root fs.FS) (limit int64, file string) {
	limit = math.MaxInt64
	for _, dir := range cgroupDirs(root) {
		for _, name := range []string{
			"memory.max",            // version 2
			"memory.high",           // version 2: the process is heavily throttled above it
			"memory.limit_in_bytes", // version 1
			"memory.stat",           // version 1: includes the parents that a container hides
		} {
			from := path.Join(dir, name)
			if n := readLimit(root, from); n < limit {
				limit, file = n, "/"+from
			}
		}
	}
	return limit, file
}

// readLimit returns the limit in a cgroup file. A missing file, "max" or a huge number gives
// math.MaxInt64.
func readLimit(root fs.FS, file string) int64 {
	content, err := fs.ReadFile(root, file)
	if err != nil {
		return math.MaxInt64
	}
	text := strings.TrimSpace(string(content))
	if path.Base(file) == "memory.stat" {
		_, text, _ = strings.Cut(text, "hierarchical_memory_limit ")
		text, _, _ = strings.Cut(text, "\n")
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n <= 0 || n >= 1<<60 {
		return math.MaxInt64
	}
	return n
}

// cgroupDirs returns the directories of the control groups that can limit the
// memory of this process: its own ones and their parents, as far as they are mounted.
func cgroupDirs(root fs.FS) (dirs []string) {
	groups, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return nil // not Linux, or no control groups
	}
	mounts, err := fs.ReadFile(root, "proc/self/mountinfo")
	if err != nil {
		return nil
	}
	// A line is HIERARCHY:CONTROLLERS:PATH. Version 2 has no controllers there.
	for line := range strings.Lines(string(groups)) {
		parts := strings.SplitN(strings.TrimSuffix(line, "\n"), ":", 3)
		if len(parts) != 3 {
			continue
		}
		controllers := strings.Split(parts[1], ",")
		if parts[1] != "" && !slices.Contains(controllers, "memory") {
			continue
		}
		for mount := range strings.Lines(string(mounts)) {
			if m, ok := parseCgroupMount(mount); ok && m.unified == (parts[1] == "") {
				dirs = append(dirs, m.dirs(parts[2])...)
			}
		}
	}
	return dirs
}

// cgroupMount is where a hierarchy of control groups that may limit memory is mounted.
type cgroupMount struct {
	group   string // the group at the mount point
	point   string
	unified bool // version 2
}

// parseCgroupMount reads a line of mountinfo (proc(5)):
//
//	ID PARENT DEVICE ROOT POINT OPTIONS [TAG…] - TYPE SOURCE OPTIONS
func parseCgroupMount(line string) (cgroupMount, bool) {
	mount, system, ok := strings.Cut(strings.TrimSuffix(line, "\n"), " - ")
	at, of := strings.Fields(mount), strings.Fields(system)
	if !ok || len(at) < 5 || len(of) < 3 {
		return cgroupMount{}, false
	}
	m := cgroupMount{group: unescapeMount(at[3]), point: unescapeMount(at[4]), unified: of[0] == "cgroup2"}
	return m, m.unified || of[0] == "cgroup" && slices.Contains(strings.Split(of[2], ","), "memory")
}

// unescapeMount decodes the four characters that mountinfo writes in octal.
func unescapeMount(s string) string {
	return strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace(s)
}

// dirs returns the directories of a group and of its parents up to the mount point, without the
// leading slash. If the group is not below the mount point, its name is from another namespace:
// this is a container, whose own group is at the mount point.
func (m *cgroupMount) dirs(group string) []string {
	point := strings.TrimPrefix(path.Clean(m.point), "/")
	below, ok := strings.CutPrefix(path.Clean(group)+"/", strings.TrimSuffix(m.group, "/")+"/")
	if !ok || strings.HasPrefix(below, "..") {
		return []string{point}
	}
	var dirs []string
	for dir := path.Join(point, below); ; dir = path.Dir(dir) {
		dirs = append(dirs, dir)
		if len(dir) <= len(point) {
			return dirs
		}
	}
}
