package memlimit

import (
	"testing"
	"testing/fstest"
)

// machine returns the file system of a machine with 8 GiB of memory. files are pairs of name and
// content.
func machine(files ...string) fstest.MapFS {
	root := fstest.MapFS{"proc/meminfo": {Data: []byte("MemTotal:        8388608 kB\nMemFree:          123456 kB\n")}}
	for i := 0; i < len(files); i += 2 {
		root[files[i]] = &fstest.MapFile{Data: []byte(files[i+1])}
	}
	return root
}

// Contents of /proc/self/mountinfo and /proc/self/cgroup, for cgroup versions 1 and 2.
const (
	mounts1 = `24 28 0:22 / /proc rw,nosuid,nodev,noexec,relatime shared:13 - proc proc rw
33 25 0:28 / /sys/fs/cgroup/unified rw,nosuid,nodev,noexec,relatime shared:9 - cgroup2 cgroup2 rw,nsdelegate
38 25 0:33 / /sys/fs/cgroup/cpu,cpuacct rw,nosuid,nodev,noexec,relatime shared:16 - cgroup cgroup rw,cpu,cpuacct
41 25 0:36 / /sys/fs/cgroup/memory rw,nosuid,nodev,noexec,relatime shared:19 - cgroup cgroup rw,memory
`
	groups1 = "11:cpu,cpuacct:/system.slice/witan.service\n9:memory:/system.slice/witan.service\n1:name=systemd:/system.slice/witan.service\n" +
		"0::/system.slice/witan.service\n"
	mounts2 = `26 22 0:25 / /sys/fs/cgroup rw,nosuid,nodev,noexec,relatime shared:9 - cgroup2 cgroup2 rw,nsdelegate,memory_recursiveprot
`
	groups2  = "0::/system.slice/witan.service\n"
	noLimit1 = "9223372036854771712\n"
)

func TestChoose(t *testing.T) {
	t.Parallel()
	const service1, service2 = "sys/fs/cgroup/memory/system.slice/witan.service/", "sys/fs/cgroup/system.slice/witan.service/"
	for _, tt := range []struct {
		name              string
		root              fstest.MapFS
		given, goMemLimit int64 // MiB
		want, heap        int64 // MiB
		from              string
	}{
		{"a machine", machine(), 0, 0, 4096, 3840, "half of the machine's memory"},
		{"a machine that is not Linux", fstest.MapFS{}, 0, 0, 1024, 768, "half of the machine's memory"},
		{"version 1", machine("proc/self/cgroup", groups1, "proc/self/mountinfo", mounts1,
			service1+"memory.limit_in_bytes", "134217728\n"), 0, 0, 128, 96, "/" + service1 + "memory.limit_in_bytes"},
		{"version 1, without a limit", machine("proc/self/cgroup", groups1, "proc/self/mountinfo", mounts1,
			service1+"memory.limit_in_bytes", noLimit1, service1+"memory.stat", "cache 0\nhierarchical_memory_limit "+noLimit1),
			0, 0, 4096, 3840, "half of the machine's memory"},
		{"version 1, a limit of a parent", machine("proc/self/cgroup", groups1, "proc/self/mountinfo", mounts1,
			service1+"memory.limit_in_bytes", noLimit1, "sys/fs/cgroup/memory/system.slice/memory.limit_in_bytes", "209715200\n"),
			0, 0, 200, 150, "/sys/fs/cgroup/memory/system.slice/memory.limit_in_bytes"},
		{"version 1, a container in the name space of the host", machine(
			"proc/self/cgroup", "4:memory:/docker/0123abcd\n",
			"proc/self/mountinfo", "41 25 0:36 /docker/0123abcd /sys/fs/cgroup/memory ro,nosuid - cgroup cgroup rw,memory\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes", "268435456\n"), 0, 0, 256, 192, "/sys/fs/cgroup/memory/memory.limit_in_bytes"},
		{"version 1, a container that does not show its parents", machine(
			"proc/self/cgroup", "4:memory:/\n",
			"proc/self/mountinfo", "41 25 0:36 / /sys/fs/cgroup/memory ro,nosuid - cgroup cgroup rw,memory\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes", noLimit1,
			"sys/fs/cgroup/memory/memory.stat", "rss 1\nhierarchical_memory_limit 314572800\nhierarchical_memsw_limit 1\n"),
			0, 0, 300, 225, "/sys/fs/cgroup/memory/memory.stat"},
		{"version 2", machine("proc/self/cgroup", groups2, "proc/self/mountinfo", mounts2,
			service2+"memory.max", "134217728\n", service2+"memory.high", "max\n"), 0, 0, 128, 96, "/" + service2 + "memory.max"},
		{"version 2, a limit of a parent, and one that slows down", machine("proc/self/cgroup", groups2, "proc/self/mountinfo", mounts2,
			service2+"memory.max", "max\n", "sys/fs/cgroup/system.slice/memory.max", "1073741824\n",
			service2+"memory.high", "536870912\n"), 0, 0, 512, 384, "/" + service2 + "memory.high"},
		{"version 2, a container", machine("proc/self/cgroup", "0::/\n",
			"proc/self/mountinfo", "612 611 0:25 /../../docker-12.scope /sys/fs/cgroup ro,nosuid - cgroup2 cgroup rw\n",
			"sys/fs/cgroup/memory.max", "134217728\n"), 0, 0, 128, 96, "/sys/fs/cgroup/memory.max"},
		{"version 2, a place with a blank", machine("proc/self/cgroup", "0::/a b\n",
			"proc/self/mountinfo", `612 611 0:25 / /sys/fs/my\040groups rw - cgroup2 cgroup rw`+"\n",
			"sys/fs/my groups/a b/memory.max", "134217728\n"), 0, 0, 128, 96, "/sys/fs/my groups/a b/memory.max"},
		{"a limit above the machine's memory", machine("proc/self/cgroup", groups2, "proc/self/mountinfo", mounts2,
			service2+"memory.max", "17179869184\n"), 0, 0, 4096, 3840, "half of the machine's memory"},
		{"GOMEMLIMIT", machine("proc/self/cgroup", groups2, "proc/self/mountinfo", mounts2,
			service2+"memory.max", "134217728\n"), 0, 90, 90, 0, "GOMEMLIMIT"},
		{"GOMEMLIMIT above the group's limit", machine("proc/self/cgroup", groups2, "proc/self/mountinfo", mounts2,
			service2+"memory.max", "134217728\n"), 0, 500, 128, 0, "/" + service2 + "memory.max"},
		{"the flag", machine("proc/self/cgroup", groups2, "proc/self/mountinfo", mounts2,
			service2+"memory.max", "134217728\n"), 1024, 0, 1024, 768, "--memory-limit"},
		{"the flag and GOMEMLIMIT", machine(), 1024, 600, 1024, 0, "--memory-limit"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := choose(tt.given<<20, tt.goMemLimit<<20, tt.root)
			if want := (Limit{Bytes: tt.want << 20, heap: tt.heap << 20, source: tt.from}); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}
