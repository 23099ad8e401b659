package procstat

import (
	"os"
	"testing"
)

func TestParseProcessWrites(t *testing.T) {
	got, err := parseProcessWrites("wchar: 1\nread_bytes: 2\nwrite_bytes: 12288\ncancelled_write_bytes: 4096\n")
	if got != 8192 || err != nil {
		t.Errorf("got %d, %v", got, err)
	}
	if _, err := parseProcessWrites("wchar: 1\n"); err == nil {
		t.Error("no error for a file without the counters")
	}
}

func TestParseProcessMemory(t *testing.T) {
	got, err := parseProcessMemory("Name:\tetcd\nVmHWM:\t    3072 kB\nVmRSS:\t    2048 kB\nRssAnon:\t     512 kB\nRssFile:\t 1536 kB\n")
	if want := (Resident{RSS: 2 << 20, Anon: 512 << 10, Peak: 3 << 20}); got != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	if _, err := parseProcessMemory("Name:\tetcd\nState:\tZ (zombie)\n"); err == nil {
		t.Error("a process that has ended has no memory to tell, but no error came")
	}
}

func TestParseMachineCPU(t *testing.T) {
	// user nice system idle iowait irq softirq steal guest guest_nice
	got, err := parseMachineCPU("cpu  1 2 4 1000 1000 8 16 32 500 500\ncpu0 0 0\n")
	if want := (MachineTimes{Busy: 31 * clockTick, Stolen: 32 * clockTick}); got != want || err != nil {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
	if _, err := parseMachineCPU("intr 1 2 3"); err == nil {
		t.Error("no error for a file that does not begin with the CPU")
	}
}

func TestThisProcess(t *testing.T) {
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("SKIPPED: no /proc here")
	}
	held, err := Memory(os.Getpid())
	if err != nil || held.Anon <= 0 || held.RSS < held.Anon {
		t.Errorf("memory of this process: %+v, %v", held, err)
	}
	if used, err := CPU(os.Getpid()); used <= 0 || err != nil {
		t.Errorf("CPU time of this process: %v, %v", used, err)
	}
}
