package memlimit

import (
	"errors"
	"strings"
	"testing"
	"testing/fstest"

	automemlimit "github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/rs/zerolog"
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

// unified is machine with cgroups of version 2. The process is in group, and mounted is a group and
// its mount point as in mountinfo.
func unified(group, mounted string, files ...string) fstest.MapFS {
	mounts := "24 28 0:22 / /proc rw shared:13 - proc proc rw\n26 22 0:25 " + mounted + " rw shared:9 - cgroup2 cgroup2 rw,nsdelegate\n"
	return machine(append(files, "proc/self/cgroup", "1:name=systemd:/other\n0::"+group+"\n", "proc/self/mountinfo", mounts)...)
}

func TestChoose(t *testing.T) {
	t.Parallel()
	const slice, service = "sys/fs/cgroup/system.slice/", "sys/fs/cgroup/system.slice/witan.service/"
	host := func(files ...string) fstest.MapFS {
		return unified("/system.slice/witan.service", "/ /sys/fs/cgroup", files...)
	}
	hard := func(mib uint64) automemlimit.Provider { return automemlimit.Limit(mib << 20) }
	none := func() (uint64, error) { return 0, automemlimit.ErrNoLimit }
	failing := func() (uint64, error) { return 0, errors.New("no usable mount") }
	for _, tt := range []struct {
		name              string
		root              fstest.MapFS
		hardLimit         automemlimit.Provider
		given, goMemLimit int64 // MiB
		want, heap        int64 // MiB
		from              string
	}{
		{"a machine", machine(), none, 0, 0, 4096, 3840, "half of the machine's memory"},
		{"a machine that is not Linux", fstest.MapFS{}, failing, 0, 0, 1024, 768, "half of the machine's memory"},
		{"a hard limit", host(service+"memory.high", "max\n"), hard(128), 0, 0, 128, 96, "cgroup"},
		{"a limit that slows down", host(service+"memory.high", "536870912\n"), hard(1024), 0, 0, 512, 384, "/" + service + "memory.high"},
		{"that of a parent", host(slice+"memory.high", "536870912\n"), none, 0, 0, 512, 384, "/" + slice + "memory.high"},
		{"that above the hard limit", host(service+"memory.high", "536870912\n"), hard(128), 0, 0, 128, 96, "cgroup"},
		{"version 1, a container", machine("sys/fs/cgroup/memory/memory.limit_in_bytes", "268435456\n"), failing,
			0, 0, 256, 192, "/sys/fs/cgroup/memory/memory.limit_in_bytes"},
		{"version 1, a container without a limit", machine("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n"), failing,
			0, 0, 4096, 3840, "half of the machine's memory"},
		{"version 2, a container", unified("/", "/../../docker-12.scope /sys/fs/cgroup", "sys/fs/cgroup/memory.max", "134217728\n"), failing,
			0, 0, 128, 96, "/sys/fs/cgroup/memory.max"},
		{"a mounted subgroup", unified("/docker/12/app", "/docker/12 /sys/fs/cgroup", "sys/fs/cgroup/app/memory.high", "134217728\n"), none,
			0, 0, 128, 96, "/sys/fs/cgroup/app/memory.high"},
		{"a place with a blank", unified("/a b", `/ /sys/fs/my\040groups`, "sys/fs/my groups/a b/memory.high", "134217728\n"), none,
			0, 0, 128, 96, "/sys/fs/my groups/a b/memory.high"},
		{"a limit above the machine's memory", host(), hard(16384), 0, 0, 4096, 3840, "half of the machine's memory"},
		{"GOMEMLIMIT", host(), hard(128), 0, 90, 90, 0, "GOMEMLIMIT"},
		{"GOMEMLIMIT above the group's limit", host(), hard(128), 0, 500, 128, 0, "cgroup"},
		{"the flag", host(), hard(128), 1024, 0, 1024, 768, "--memory-limit"},
		{"the flag and GOMEMLIMIT", machine(), none, 1024, 600, 1024, 0, "--memory-limit"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := choose(tt.given<<20, tt.goMemLimit<<20, tt.root, tt.hardLimit)
			if want := (Limit{Bytes: tt.want << 20, heap: tt.heap << 20, source: tt.from}); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}

func TestMaxHeap(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ given, cgroup, want int64 }{ // MiB, on a machine with 8 GiB
		{0, 16384, 7936}, {0, 256, 192}, {256, 1024, 192}, {1024, 256, 192}, {1, 1024, 96},
	} {
		if got := maxHeap(tt.given<<20, machine(), automemlimit.Limit(uint64(tt.cgroup)<<20)); got != tt.want<<20 {
			t.Errorf("%+v: got %d MiB", tt, got>>20)
		}
	}
}

func TestLimitWithoutAUnitIsReported(t *testing.T) {
	for bytes, want := range map[int64]bool{256: true, 65536: true, 64 << 20: false} {
		var out strings.Builder
		Limit{Bytes: bytes}.Log(zerolog.New(&out))
		if got := strings.Contains(out.String(), `"level":"warn"`); got != want {
			t.Errorf("a limit of %d bytes logs %s", bytes, &out)
		}
	}
}
