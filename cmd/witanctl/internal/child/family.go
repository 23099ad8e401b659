//go:build unix

package child

import (
	"os"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// process is an entry of the system's process table.
type process struct{ pid, parent, group int }

// family finds the descendants of a supervisor.
type family struct {
	adopts  bool // orphans become children of the supervisor, so none gets lost
	session int  // the command's at its start
	group   int  // the command's own process group, or 0
	known   map[int]bool
}

func newFamily() family {
	session, _ := unix.Getsid(0)
	return family{adopts: adoptOrphans(), session: session}
}

func (f *family) add(command int, ownGroup bool) {
	if ownGroup {
		f.group = command
	}
}

// members returns the descendants, parents first, so that no shell sees its
// child die and starts the next command. A daemon is a process in another session.
func (f *family) members(spareDaemons bool) []process {
	table := processes()
	if table == nil && f.group != 0 && syscall.Kill(-f.group, 0) == nil {
		return []process{{pid: f.group, group: f.group}}
	}
	all := f.descendants(table, os.Getpid())
	return slices.DeleteFunc(all, func(p process) bool {
		session, err := unix.Getsid(p.pid)
		return spareDaemons && (err != nil || session != f.session)
	})
}

// descendants also returns orphans that the system has given another parent, if
// they are in the command's group or were found by the call before.
func (f *family) descendants(table []process, root int) (found []process) {
	children := make(map[int][]process)
	for _, p := range table {
		children[p.parent] = append(children[p.parent], p)
	}
	seen := make(map[int]bool)
	var visit func(process)
	visit = func(p process) {
		if !seen[p.pid] {
			seen[p.pid], found = true, append(found, p)
			for _, c := range children[p.pid] {
				visit(c)
			}
		}
	}
	for _, p := range children[root] {
		visit(p)
	}
	for _, p := range table {
		if !f.adopts && (f.known[p.pid] || f.group != 0 && p.group == f.group) {
			visit(p)
		}
	}
	f.known = seen
	return found
}

// kill ends what witanctl can still find of a job whose supervisor was killed.
func (f *family) kill(last report) {
	if f.group != 0 {
		_ = syscall.Kill(-f.group, syscall.SIGKILL)
	} else if !last.Exited {
		_ = syscall.Kill(last.Pid, syscall.SIGKILL)
	}
	// Killed processes stay in the table, so this ends when two looks find no new one.
	killed := make(map[int]bool)
	for quiet := 0; f.adopts && quiet < 2; quiet++ {
		for _, p := range f.members(false) {
			if !killed[p.pid] && syscall.Kill(p.pid, syscall.SIGKILL) == nil {
				killed[p.pid], quiet = true, -1
			}
		}
	}
}

// signal sends sig once to each member. The command's own group gets it as a
// whole, which includes a process that is being forked.
func (f *family) signal(members []process, sig syscall.Signal) {
	grouped := false
	for _, p := range members {
		if f.group == 0 || p.group != f.group {
			_ = syscall.Kill(p.pid, sig)
		} else if !grouped {
			grouped = true
			_ = syscall.Kill(-f.group, sig)
		}
	}
}
