package admission

import (
	"runtime"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

const mib = 1 << 20

// fillGuard admits clients of 1 MiB until one is rejected, and returns their number.
func fillGuard(g *MemoryGuard, p Priority, sockets int) (n int) {
	for ; n < 1000 && g.Admit(p, mib, sockets); n++ {
		g.Add(mib)
	}
	return n
}

func TestGuard(t *testing.T) {
	var process MemorySample
	var log strings.Builder
	g := NewMemoryGuard(192*mib, func() MemorySample { return process }, zerolog.New(&log))
	for _, step := range []struct {
		name     string
		measured int // MiB after a new collection, or 0 without one
		leave    int
		priority Priority
		sockets  int
		want     int
	}{
		{name: "a burst between two collections", measured: 20, priority: NewWaiter, want: 160},
		{name: "the reserve for open streams", priority: AddedWatch, want: 12},
		{name: "the reserve for connections", priority: Connection, want: 6},
		{name: "the reserve for renewals", priority: Renewal, want: 6},
		{name: "clients leave before the next collection", leave: 34, priority: NewWaiter, want: 10},
		{name: "the estimates were too high", measured: 150, leave: 1, priority: NewWaiter, want: 31},
		{name: "a cache has grown", measured: 190, leave: 15, priority: NewWaiter, want: 5},
		{name: "sockets count", leave: 10, sockets: 1024, priority: NewWaiter, want: 7},
		{name: "a full heap still admits a few", measured: 900, leave: 177, priority: NewWaiter, want: 32},
	} {
		if step.measured > 0 {
			process = MemorySample{Cycle: process.Cycle + 1, Bytes: step.measured * mib}
			g.sampledAt = g.sampledAt.Add(-sampleInterval)
		}
		g.Add(-step.leave * mib)
		if got := fillGuard(g, step.priority, step.sockets); got != step.want {
			t.Fatalf("%s: admitted %d, want %d", step.name, got, step.want)
		}
	}
	if strings.Count(log.String(), "out of memory") != 1 {
		t.Errorf("want one warning for all rejections, got %q", log.String())
	}
}

func TestABurstDoesNotHideRejectedConnections(t *testing.T) {
	var log strings.Builder
	g := NewMemoryGuard(100*mib, func() MemorySample { return MemorySample{} }, zerolog.New(&log))
	g.Admit(Burst, 200*mib, 0)
	g.Admit(Connection, 200*mib, 0)
	if got := log.String(); !strings.Contains(got, "requests in flight") || !strings.Contains(got, "waiting clients") {
		t.Errorf("want a warning of each kind, got %q", got)
	}
}

func TestFree(t *testing.T) {
	g := NewMemoryGuard(100*mib, func() MemorySample { return MemorySample{Cycle: 1, Bytes: 20 * mib} }, zerolog.Nop())
	for _, step := range []struct{ add, want int }{{0, 80}, {30, 50}, {60, 0}, {-90, 80}} {
		g.Add(step.add * mib)
		if got := g.Free(); got != step.want*mib {
			t.Errorf("after adding %d MiB, %d bytes are free, want %d MiB", step.add, got, step.want)
		}
	}
}

func TestReadRuntimeIgnoresGarbage(t *testing.T) {
	held := make([]byte, 64*mib)
	runtime.GC()
	with := ReadRuntime()
	runtime.KeepAlive(held)
	runtime.GC()
	if without := ReadRuntime(); without.Cycle == with.Cycle || with.Bytes-without.Bytes < 60*mib {
		t.Errorf("%+v with 64 MiB, and %+v without", with, without)
	}
}

// A burst has no guaranteed part, and takes none of the waiting clients' part.
func TestBursts(t *testing.T) {
	g := NewMemoryGuard(192*mib, func() MemorySample { return MemorySample{Cycle: 1, Bytes: 20 * mib} }, zerolog.Nop())
	admitted := 0
	for ; admitted < 1000 && g.Admit(Burst, mib, 0); admitted++ {
		g.AddRequests(mib)
	}
	if admitted != 76 {
		t.Errorf("admitted %d requests, want 76", admitted)
	}
	g.AddRequests(900 * mib)
	if got := fillGuard(g, NewWaiter, 0); got != 32 {
		t.Errorf("admitted %d waiters, want 32", got)
	}
}
