// Package procstat reads what the benchmarks measure: the CPU time, memory and disk writes of processes and of the machine.
package procstat

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// clockTick is the unit of CPU times in /proc, the same on all of Linux.
const clockTick = 10 * time.Millisecond

// Resident is the resident memory of a process, in bytes.
type Resident struct {
	RSS  int64
	Anon int64 // the part of RSS that is not backed by files
	Peak int64 // the highest RSS so far
}

// CPU returns the user and system time that a process has used. Its CPU clock counts in
// nanoseconds, where /proc has only ticks.
func CPU(pid int) (time.Duration, error) {
	var used unix.Timespec
	clock := int32(^pid<<3 | 2) // what clock_getcpuclockid(3) returns on Linux
	if err := unix.ClockGettime(clock, &used); err != nil {
		return 0, fmt.Errorf("CPU time of process %d: %w", pid, err)
	}
	return time.Duration(used.Nano()), nil
}

// Writes returns the bytes that a process has caused to be written to disk.
func Writes(pid int) (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err != nil {
		return 0, err
	}
	return parseProcessWrites(string(text))
}

// DeviceWrites flushes the page cache, and returns the bytes written to the block device that holds dir.
func DeviceWrites(dir string) (int64, error) {
	var info unix.Stat_t
	if err := unix.Stat(dir, &info); err != nil {
		return 0, err
	}
	device := uint64(info.Dev) //nolint:unconvert // the type depends on the system
	counters, err := os.Open(fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(device), unix.Minor(device)))
	if err != nil {
		return 0, err
	}
	defer counters.Close()
	unix.Sync()
	var sectors int64
	for range 7 { // the seventh counter is the sectors written, of 512 bytes on every device
		if _, err := fmt.Fscan(counters, &sectors); err != nil {
			return 0, fmt.Errorf("writes of a block device: %w", err)
		}
	}
	return sectors * 512, nil
}

func parseProcessWrites(io string) (int64, error) {
	var dirtied, cancelled int64 // pages of a file that is deleted in time never reach the disk
	_, counters, _ := strings.Cut(io, "\nwrite_bytes:")
	if _, err := fmt.Sscanf(counters, "%d\ncancelled_write_bytes: %d", &dirtied, &cancelled); err != nil {
		return 0, fmt.Errorf("disk writes of a process: %w", err)
	}
	return dirtied - cancelled, nil
}

// Memory returns the memory that a process holds now.
func Memory(pid int) (Resident, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return Resident{}, err
	}
	return parseProcessMemory(string(text))
}

func parseProcessMemory(status string) (m Resident, err error) {
	found := 0
	for line := range strings.Lines(status) {
		name, value, _ := strings.Cut(line, ":")
		var into *int64
		switch name {
		case "VmRSS":
			into = &m.RSS
		case "VmHWM":
			into = &m.Peak
		case "RssAnon":
			into = &m.Anon
		default:
			continue
		}
		kib, err := strconv.ParseInt(strings.TrimSuffix(strings.TrimSpace(value), " kB"), 10, 64)
		if err != nil {
			return m, err
		}
		*into = kib << 10
		found++
	}
	if found != 3 {
		return m, errors.New("status of a process does not tell its memory")
	}
	return m, nil
}

// MachineTimes are CPU times of the whole machine since it started.
type MachineTimes struct {
	Busy   time.Duration // used by any process
	Stolen time.Duration // steal time
}

// MachineCPU returns the CPU times of the whole machine.
func MachineCPU() (MachineTimes, error) {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return MachineTimes{}, err
	}
	return parseMachineCPU(string(text))
}

func parseMachineCPU(stat string) (MachineTimes, error) {
	line, _, _ := strings.Cut(stat, "\n")
	fields := strings.Fields(line)
	// cpu user nice system idle iowait irq softirq steal; what follows is counted in user.
	if len(fields) < 9 || fields[0] != "cpu" {
		return MachineTimes{}, errors.New("/proc/stat does not begin with the CPU")
	}
	var m MachineTimes
	for i, field := range fields[1:9] {
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return MachineTimes{}, err
		}
		switch used := time.Duration(n) * clockTick; i {
		case 3, 4: // idle
		case 7:
			m.Stolen += used
		default:
			m.Busy += used
		}
	}
	return m, nil
}
