package main

import (
	"fmt"
	"os"
	"sync/atomic"
	"time"
)

// syncMeter counts and delays the calls of fsync, fdatasync and msync that some processes make.
type syncMeter struct {
	pids  []int
	delay time.Duration
	count atomic.Int64
}

// activeMeter belongs to the server whose turn it is, or is nil.
var activeMeter atomic.Pointer[syncMeter]

// beforeSync is called while a thread of any server waits at the start of a sync.
func beforeSync(thread uint32) {
	m := activeMeter.Load()
	if m == nil {
		return
	}
	for _, pid := range m.pids {
		if _, err := os.Stat(fmt.Sprintf("/proc/%d/task/%d", pid, thread)); err == nil {
			m.count.Add(1)
			time.Sleep(m.delay)
		}
	}
}
