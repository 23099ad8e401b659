package child

import "golang.org/x/sys/unix"

func processes() (table []process) {
	all, _ := unix.SysctlKinfoProcSlice("kern.proc.all")
	for i := range all {
		table = append(table, process{pid: int(all[i].Proc.P_pid), parent: int(all[i].Eproc.Ppid), group: int(all[i].Eproc.Pgid)})
	}
	return table
}

func maxArgBytes() int {
	limit, _ := unix.SysctlUint32("kern.argmax") // 0 is unknown
	return int(limit)
}
