package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procstat"
)

// memoryInterval is the time between two readings of a task's memory.
const memoryInterval = 5 * time.Millisecond

// task is the cost of one long piece of work, such as a replay. A figure that does not apply is 0.
type task struct {
	Seconds float64 `json:"seconds,omitempty"`
	CPU     float64 `json:"cpu_seconds,omitempty"`
	Speed   float64 `json:"speed,omitempty"`        // the length of a history, divided by that of its replay
	Before  float64 `json:"before_bytes,omitempty"` // a member's memory without the task
	Anon    float64 `json:"anon_bytes,omitempty"`   // the peak, without mapped files
	RSS     float64 `json:"rss_bytes,omitempty"`    // the peak, with them
	Slowest float64 `json:"slowest_us,omitempty"`   // of the puts meanwhile
	Stored  float64 `json:"stored_bytes,omitempty"` // in an archive
	Listed  float64 `json:"listed_ratio,omitempty"` // the bytes of listings, divided by Stored
}

// observe calls work, and returns its time and the peak memory of a process meanwhile.
func observe(pid int, work func() error) (found task, _ error) {
	started, done := time.Now(), make(chan error, 1)
	go func() { done <- work() }()
	for {
		if held, err := procstat.Memory(pid); err == nil { // a process that has exited has no memory
			found.Anon, found.RSS = max(found.Anon, float64(held.Anon)), max(found.RSS, float64(held.RSS))
		}
		select {
		case err := <-done:
			found.Seconds = time.Since(started).Seconds()
			return found, err
		case <-time.After(memoryInterval):
		}
	}
}

// observeMember is observe for the only member, with its CPU time and its memory before.
func (t *target) observeMember(work func() error) (task, error) {
	pid := t.Members[0].Pid()
	held, errMemory := procstat.Memory(pid)
	before, errBefore := procstat.CPU(pid)
	found, err := observe(pid, work)
	after, errAfter := procstat.CPU(pid)
	found.CPU, found.Before = (after - before).Seconds(), float64(held.Anon)
	return found, cmp.Or(err, errMemory, errBefore, errAfter)
}

// observeCommand runs a subcommand of witan.
func (t *target) observeCommand(ctx context.Context, args ...string) (task, error) {
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, t.product.binary, args...)
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		return task{}, err
	}
	found, err := observe(cmd.Process.Pid, cmd.Wait)
	if err != nil {
		return found, fmt.Errorf("%s: %w: %s", args[0], err, &out)
	}
	found.CPU = (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
	return found, nil
}

// taskColumn is a figure in the table of tasks.
type taskColumn struct {
	title  string
	figure func(sample) float64
	format func(float64) string
}

var taskColumns = []taskColumn{
	{"time", func(s sample) float64 { return s.Seconds }, inSeconds},
	{"CPU", func(s sample) float64 { return s.CPU }, inSeconds},
	{"times as fast as the history", func(s sample) float64 { return s.Speed }, whole},
	{"memory before", func(s sample) float64 { return s.Before }, inBytes},
	{"peak memory", anonOf, inBytes},
	{"with mapped files", func(s sample) float64 { return s.RSS }, inBytes},
	{"saved", func(s sample) float64 { return s.Stored }, inBytes},
	{"bytes listed per byte saved", func(s sample) float64 { return s.Listed }, decimals(2)},
	{"p50 of a put", p50Of, inMicroseconds},
	{"slowest put", func(s sample) float64 { return s.Slowest }, inMicroseconds},
}

// taskTable returns the table of the rows without a baseline, with the columns that any of them has.
func (r report) taskTable() *table {
	median := func(w workload, c taskColumn) float64 { return spreadOf(r.figures(w.name, witanName, c.figure)).Median }
	rows := slices.DeleteFunc(r.options.selected(), func(w workload) bool {
		return w.baseline != nil || len(r.figures(w.name, witanName, costOf)) == 0
	})
	t := &table{header: []string{"measurement"}}
	for _, w := range rows {
		t.add(w.title())
	}
	for _, c := range taskColumns {
		if !slices.ContainsFunc(rows, func(w workload) bool { return median(w, c) > 0 }) {
			continue
		}
		t.header = append(t.header, c.title)
		for i, w := range rows {
			cell := ""
			if v := median(w, c); v > 0 {
				cell = c.format(v)
			}
			t.rows[i] = append(t.rows[i], cell)
		}
	}
	return t
}
