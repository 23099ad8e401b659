package fault

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// cgroup is a control group (version 1) that contains one process.
type cgroup struct {
	dir, parent string
	pid         int
}

// newCgroup creates a group, configures it with prepare and moves m into it.
func newCgroup(controller string, m *procs.Member, prepare func(*cgroup) error) (*cgroup, error) {
	parent := "/sys/fs/cgroup/" + controller
	dir, err := os.MkdirTemp(parent, "torture-")
	if err != nil {
		return nil, fmt.Errorf("limits: %w", err)
	}
	g := &cgroup{dir: dir, parent: parent, pid: m.Pid()}
	err = prepare(g)
	if err == nil {
		err = g.set("cgroup.procs", g.pid)
	}
	if err != nil {
		return nil, errors.Join(err, g.lift())
	}
	return g, nil
}

func (g *cgroup) set(file string, value int) error {
	if err := os.WriteFile(filepath.Join(g.dir, file), []byte(strconv.Itoa(value)), 0); err != nil {
		return fmt.Errorf("limits: %w", err)
	}
	return nil
}

func (g *cgroup) get(file string) (int, error) {
	text, err := os.ReadFile(filepath.Join(g.dir, file))
	if err != nil {
		return 0, fmt.Errorf("limits: %w", err)
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return 0, fmt.Errorf("limits: %s: %w", file, err)
	}
	return n, nil
}

// lift moves the process out and removes the group. It retries, because an exiting process cannot
// be moved and keeps the group busy.
func (g *cgroup) lift() error {
	for end := time.Now().Add(time.Second); ; time.Sleep(time.Millisecond) {
		_ = os.WriteFile(filepath.Join(g.parent, "cgroup.procs"), []byte(strconv.Itoa(g.pid)), 0)
		err := os.Remove(g.dir)
		if err == nil {
			return nil
		}
		if !errors.Is(err, unix.EBUSY) || time.Now().After(end) {
			return fmt.Errorf("limits: %w", err)
		}
	}
}

type cpuLimit struct{ *cgroup }

func limitCPU(m *procs.Member, share float64) (cpuLimit, error) {
	const period = 100_000 // µs
	g, err := newCgroup("cpu", m, func(g *cgroup) error {
		return errors.Join(g.set("cpu.cfs_period_us", period), g.set("cpu.cfs_quota_us", int(share*period)))
	})
	return cpuLimit{g}, err
}

// throttled reports whether the process has hit the limit.
func (l cpuLimit) throttled() bool {
	text, err := os.ReadFile(filepath.Join(l.dir, "cpu.stat"))
	return err == nil && strings.Contains(string(text), "nr_throttled ") && !strings.Contains(string(text), "nr_throttled 0\n")
}

type memoryLimit struct{ *cgroup }

// headroom is the memory that a limited member may allocate. Memory that it already uses stays
// charged to its previous cgroup.
const headroom = 2 << 20

func limitMemory(m *procs.Member) (*memoryLimit, error) {
	g, err := newCgroup("memory", m, func(g *cgroup) error { return g.set("memory.limit_in_bytes", headroom) })
	if err != nil {
		return nil, err
	}
	return &memoryLimit{g}, nil
}

// reached reports whether the process has hit the limit.
func (l *memoryLimit) reached() bool {
	n, err := l.get("memory.failcnt")
	return err == nil && n > 0
}
