package memlimit

import (
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"
	"strconv"

	automemlimit "github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/rs/zerolog"
)

// Limit is the amount of memory that the process may use.
type Limit struct {
	Bytes  int64  // for the whole process
	source string // where Bytes comes from, for the log
	heap   int64  // highest limit of the Go heap; 0 if GOMEMLIMIT sets it
}

// Find returns the memory limit of the process. If given (--memory-limit, in bytes) is not 0, that is
// the limit. Otherwise it is the limit of the cgroups (containers, systemd's MemoryMax=), or half of
// the machine's memory if they have none; a lower GOMEMLIMIT wins over both.
func Find(given int64) Limit {
	var goMemLimit int64
	if os.Getenv("GOMEMLIMIT") != "" {
		goMemLimit = debug.SetMemoryLimit(-1)
	}
	return choose(given, goMemLimit, os.DirFS("/"), automemlimit.FromCgroup)
}

// MaxHeap returns the size of the Go heap above which the process risks being killed. given is as for Find. Unlike Find,
// it ignores GOMEMLIMIT and counts all of the machine's memory, because the process survives exceeding those targets.
func MaxHeap(given int64) int64 { return maxHeap(given, os.DirFS("/"), automemlimit.FromCgroup) }

func maxHeap(given int64, root fs.FS, hardLimit automemlimit.Provider) int64 {
	cgroup, _ := cgroupMemory(root, hardLimit)
	limit := min(cgroup, machineMemory(root))
	if given != 0 {
		limit = min(limit, max(given, 128<<20)) // a lower value only asks for the smallest caches
	}
	return heapOf(limit)
}

// choose implements Find. given and goMemLimit are 0 if not set. root is the root of the file
// system.
func choose(given, goMemLimit int64, root fs.FS, hardLimit automemlimit.Provider) Limit {
	machine := machineMemory(root)
	m := Limit{Bytes: machine / 2, source: "half of the machine's memory"}
	if n, source := cgroupMemory(root, hardLimit); n < machine {
		m = Limit{Bytes: n, source: source}
	}
	if goMemLimit != 0 && goMemLimit < m.Bytes {
		m = Limit{Bytes: goMemLimit, source: "GOMEMLIMIT"}
	}
	if given != 0 {
		m = Limit{Bytes: given, source: "--memory-limit"}
	}
	if goMemLimit == 0 {
		m.heap = heapOf(m.Bytes)
	}
	return m
}

// defaultMachineMemory is assumed where /proc/meminfo is not available.
const defaultMachineMemory = 2 << 30

// machineMemory returns the memory of the machine.
func machineMemory(root fs.FS) int64 {
	content, _ := fs.ReadFile(root, "proc/meminfo") // exists only on Linux
	var kib int64
	if _, err := fmt.Sscanf(string(content), "MemTotal: %d kB", &kib); err != nil || kib <= 0 {
		return defaultMachineMemory
	}
	return kib << 10
}

// heapOf returns the Go heap's share of the limit. The kernel also counts the executable, mapped
// files and socket buffers.
func heapOf(limit int64) int64 { return limit - min(limit/4, 256<<20) }

// implausibleLimit is less than an idle member needs, so the garbage collector would run all the time.
const implausibleLimit = 8 << 20

// Log logs the limit and its source.
func (m Limit) Log(log zerolog.Logger) {
	heap := m.heap
	if heap == 0 {
		heap = debug.SetMemoryLimit(-1)
	}
	log.Info().Str("limit", formatSize(m.Bytes)).Str("heap", formatSize(heap)).Str("from", m.source).Msg("memory the process may use")
	if m.Bytes < implausibleLimit {
		log.Warn().Int64("bytes", m.Bytes).Str("from", m.source).Msg("the memory limit is too low; a size needs a unit, as in 256MiB")
	}
}

// formatSize formats a number of bytes in whole MiB.
func formatSize(n int64) string { return strconv.FormatInt(n>>20, 10) + "MiB" }
