package fault

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

const (
	spareDescriptors     = 10 // that a member has left when the flood begins
	floodConnections     = 300
	floodRecoveryTimeout = 5 * time.Second // from the end of the flood until the member must serve

	killedBySignal = -1 // as an exit status
)

// limitFaults deprive a member of CPU time, memory or file descriptors.
func limitFaults() family {
	return family{name: "limits", kinds: []kind{
		{name: "cpu", weight: 4, low: 500 * time.Millisecond, high: 6 * time.Second, inject: injectCPULimit},
		{name: "memory", weight: 2, low: 500 * time.Millisecond, high: 3 * time.Second, inject: injectMemoryLimit},
		{name: "descriptors", weight: 3, low: 500 * time.Millisecond, high: 4 * time.Second, inject: injectDescriptorLimit},
	}}
}

// injectCPULimit limits a member to 10-20 % of a CPU, with a cgroup quota if possible and with
// signals otherwise.
func injectCPULimit(ctx context.Context, nem *Nemesis) (healFunc, error) {
	m, err := nem.reserve("cpu")
	if err != nil {
		return nil, err
	}
	share := 0.10 + 0.10*nem.rng.Float64()
	limit, err := limitCPU(m, share)
	if err != nil {
		nem.Logf("no CPU quota available (%v): %s is throttled with signals", err, m.Name)
		turns, err := throttleBySignals(m, share)
		if err != nil {
			nem.release(m)
			return nil, err
		}
		return nem.healCPULimit(m, turns), nil
	}
	nem.Defer(func() { _ = limit.lift() }) // in case the run is aborted
	for until := time.Now().Add(time.Second); time.Now().Before(until); {
		if limit.throttled() {
			nem.Logf("%s gets %.0f %% of a processor", m.Name, 100*share)
			return nem.healCPULimit(m, limit.lift), nil
		}
		if err := harness.Sleep(ctx, 10*time.Millisecond); err != nil {
			return nil, errors.Join(err, limit.lift())
		}
	}
	nem.release(m)
	if err := limit.lift(); err != nil {
		return nil, err
	}
	return nil, errSkipped
}

func (nem *Nemesis) healCPULimit(m *procs.Member, end func() error) healFunc {
	return func(context.Context) error {
		nem.release(m)
		return end()
	}
}

// throttleBySignals stops and continues m so that it runs for its share of every 100 ms. The
// returned function ends that.
func throttleBySignals(m *procs.Member, share float64) (func() error, error) {
	if err := m.Pause(); err != nil {
		return nil, err
	}
	const turn = 100 * time.Millisecond
	pid := m.Pid()
	stop := make(chan struct{})
	var done sync.WaitGroup
	done.Go(func() {
		for s, wait := syscall.SIGCONT, time.Duration((1-share)*float64(turn)); ; {
			select {
			case <-stop:
				return
			case <-time.After(wait):
			}
			_ = syscall.Kill(pid, s) // the member is reserved, so the pid stays valid
			if wait = turn - wait; s == syscall.SIGCONT {
				s = syscall.SIGSTOP
			} else {
				s = syscall.SIGCONT
			}
		}
	})
	return func() error {
		close(stop)
		done.Wait()
		return m.Resume()
	}, nil
}

// injectMemoryLimit leaves a member little more memory than it uses. If the kernel kills it, that
// is counted but is no violation.
func injectMemoryLimit(ctx context.Context, nem *Nemesis) (healFunc, error) {
	m, err := nem.reserve("memory")
	if err != nil {
		return nil, err
	}
	l, err := limitMemory(m)
	if err != nil {
		nem.release(m)
		nem.Logf("no memory limit available: %v", err)
		return nil, errSkipped
	}
	nem.Defer(func() { _ = l.lift() }) // in case the run is aborted
	for until := time.Now().Add(time.Second); time.Now().Before(until); {
		if !m.Running() || l.reached() {
			nem.Logf("%s may allocate only %d MiB more", m.Name, headroom>>20)
			return nem.healMemoryLimit(m, l), nil
		}
		if err := harness.Sleep(ctx, 10*time.Millisecond); err != nil {
			return nil, errors.Join(err, l.lift())
		}
	}
	return nil, errors.Join(errSkipped, nem.healMemoryLimit(m, l)(ctx))
}

// healMemoryLimit lifts the limit, and restarts the member if the kernel has killed it.
func (nem *Nemesis) healMemoryLimit(m *procs.Member, l *memoryLimit) healFunc {
	return func(ctx context.Context) error {
		// The pause lets a process exit that the kernel has just killed.
		if err := errors.Join(l.lift(), harness.Sleep(ctx, 50*time.Millisecond)); err != nil {
			return err
		}
		if m.Running() {
			nem.release(m)
			return nil
		}
		status, err := m.WaitExit(ctx)
		if err != nil {
			return err
		}
		nem.Logf("%s exited with status %d", m.Name, status)
		if status != killedBySignal {
			nem.Report.Violatef("limits", "%s exited with status %d under a memory limit; only the kernel may kill it",
				m.Name, status)
		}
		nem.Report.Count("out of memory", 1)
		nem.release(m)
		return m.Start()
	}
}

// injectDescriptorLimit lowers a member's descriptor limit and opens connections until it runs out
// or stops accepting clients.
func injectDescriptorLimit(ctx context.Context, nem *Nemesis) (healFunc, error) {
	m, err := nem.reserve("descriptors")
	if err != nil {
		return nil, err
	}
	open, err := m.Descriptors()
	if err != nil || open < nem.baseDescriptors || m.Answers(ctx, 100*time.Millisecond) != nil { // still starting
		nem.release(m)
		return nil, errSkipped
	}
	limit := open + spareDescriptors
	before, err := m.LimitDescriptors(limit)
	if err != nil {
		nem.release(m)
		return nil, err
	}
	conns := flood(ctx, m)
	lift := func() error {
		for _, c := range conns {
			_ = c.Close()
		}
		_, err := m.LimitDescriptors(before)
		return err
	}
	for until := time.Now().Add(500 * time.Millisecond); time.Now().Before(until); {
		if n, err := m.Descriptors(); err == nil && n >= limit || m.Answers(ctx, 100*time.Millisecond) != nil {
			nem.Logf("%s may open %d files, has %d, and %d connections ask for more", m.Name, limit, n, len(conns))
			return nem.healDescriptorLimit(m, lift), nil
		}
		if err := harness.Sleep(ctx, 5*time.Millisecond); err != nil {
			return nil, errors.Join(err, lift())
		}
	}
	nem.release(m)
	if err := lift(); err != nil {
		return nil, err
	}
	return nil, errSkipped
}

// flood opens connections to m and sends an incomplete request on each. The kernel accepts them
// even if the member does not.
func flood(ctx context.Context, m *procs.Member) []net.Conn {
	half := "GET /v2/keys/ HTTP/1.1\r\n"
	if strings.HasPrefix(m.Client, "https:") {
		half = "\x16\x03\x01" // the start of a TLS handshake
	}
	var conns []net.Conn
	d := net.Dialer{Timeout: 100 * time.Millisecond}
	for range floodConnections {
		c, err := d.DialContext(ctx, "tcp", procs.Address(m.Client))
		if err != nil {
			break
		}
		_, _ = c.Write([]byte(half))
		conns = append(conns, c)
	}
	return conns
}

// healDescriptorLimit lifts the limit and checks that the member soon serves again.
func (nem *Nemesis) healDescriptorLimit(m *procs.Member, lift func() error) healFunc {
	var since time.Time
	return func(ctx context.Context) error {
		if !m.Running() {
			nem.release(m)
			return m.Start() // the harness reports the unexpected exit
		}
		if since.IsZero() {
			since = time.Now()
			if err := lift(); err != nil {
				return err
			}
		}
		err := m.Answers(ctx, time.Second)
		took := time.Since(since)
		if err != nil && took < harness.HealTimeout {
			return errNotYet
		}
		nem.Report.MaxFigure("served after a flood, worst s", took.Seconds())
		if took > floodRecoveryTimeout {
			nem.Report.Violatef("limits", "%s served %v after it had descriptors again (%v)", m.Name, took, err)
		}
		nem.release(m)
		return nil
	}
}
