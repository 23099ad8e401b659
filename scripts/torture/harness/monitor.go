package harness

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/report"
)

// Monitor follows the resources of the members through a long run, and prints a line of progress each minute.
// The first member must never be restarted. Its methods belong to the goroutine of the scenario.
type Monitor struct {
	run   *Run
	begin time.Duration
	pid   int // of the first member
	stop  func()

	mu     sync.Mutex // guards the rest against the goroutine that prints
	trend  report.Trend
	status string
}

// StartMonitor starts to print the progress of a run whose cluster has booted, until Finish.
func StartMonitor(ctx context.Context, r *Run) *Monitor {
	ctx, cancel := context.WithCancel(ctx)
	var done sync.WaitGroup
	m := &Monitor{run: r, begin: r.Now(), pid: r.Cluster.Members[0].Pid(), status: "in the first round", stop: func() { cancel(); done.Wait() }}
	done.Go(func() {
		for minute := 1; Sleep(ctx, m.begin+time.Duration(minute)*time.Minute-r.Now()) == nil; minute++ {
			r.Logf("minute %d: %s", minute, m.progress())
		}
	})
	return m
}

// Announce sets what the lines of progress say beside the resources.
func (m *Monitor) Announce(status string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.status = status
}

func (m *Monitor) progress() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.trend.Survivor) == 0 {
		return m.status
	}
	newest := m.trend.Survivor[len(m.trend.Survivor)-1]
	var figures []string
	for _, g := range check.Gauges() {
		figures = append(figures, fmt.Sprint(g.Name, " ", g.Of(newest.Usage)))
	}
	return fmt.Sprintf("%s; %s: %s", m.status, newest.Member, strings.Join(figures, ", "))
}

// Sample records the usage of all members, which must be running. If one does not answer, it records nothing.
func (m *Monitor) Sample(ctx context.Context) {
	all, err := m.run.sampleUsage(ctx)
	if err != nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	at := m.run.Now() - m.begin
	m.trend.Survivor = append(m.trend.Survivor, check.Sample{At: at, Usage: all[0]})
	for _, u := range all[1:] {
		m.trend.Others = append(m.trend.Others, check.Sample{At: at, Usage: u})
	}
}

// Finish puts the samples into the report. If the run is complete and has at least three windows, it checks
// that the first member's usage has levelled off.
func (m *Monitor) Finish(window time.Duration, complete bool) {
	m.stop()
	r, t := m.run.Report, &m.trend
	r.Trend, t.Window, t.Length = t, window, m.run.Now()-m.begin
	if !complete || t.Length < 3*window {
		return
	}
	if first := m.run.Cluster.Members[0]; first.Pid() != m.pid {
		r.MarkInconclusive("%s was restarted, which hides a leak", first.Name)
		return
	}
	var found []check.Violation
	if found, t.Judged = check.LevelsOff(t.Survivor, t.Length); !t.Judged {
		r.MarkInconclusive("there are too few samples of the resources")
	}
	r.Violate(found...)
}
