package admission

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

var (
	smallCall    = load{requests: 1, bytes: callBytes}
	smallRequest = load{requests: 1, bytes: requestBytes, connections: 1}
	largeCall    = load{requests: 1, bytes: callBytes + 64<<10}
)

// withHeap returns the counter of a server whose waiting clients hold so much of its heap.
func withHeap(heap, waiting int) *inFlight {
	guard := NewMemoryGuard(heap, func() MemorySample { return MemorySample{} }, zerolog.Nop())
	guard.Add(waiting)
	return newInFlight(Limits{Memory: guard})
}

// fill enters requests until one is rejected for lack of memory, and returns how many were not.
func fill(t *testing.T, f *inFlight, address string, each load) int {
	t.Helper()
	for n := range 1 << 20 {
		if rejected := f.enter(address, each); rejected != nil {
			if !strings.Contains(rejected.Cause, "--memory-limit") || rejected.RetryAfter == 0 {
				t.Errorf("rejected with %+v", rejected)
			}
			return n
		}
	}
	t.Fatal("nothing limits the requests")
	return 0
}

func TestMemoryLimitsBursts(t *testing.T) {
	const small, large = 192 << 20, 768 << 20 // the heaps under limits of 256 MiB and 1 GiB
	for name, c := range map[string]struct {
		heap, waiting int
		each          load
		least         int
	}{
		"small calls":                     {large, 0, smallCall, 30_000},
		"large calls":                     {large, 0, largeCall, 3000},
		"large calls in little memory":    {small, 0, largeCall, 800},
		"calls beside watchers":           {small, small, smallCall, 4096},
		"HTTP/1 requests beside watchers": {large, large, smallRequest, 4096},
	} {
		f := withHeap(c.heap, c.waiting)
		n := fill(t, f, "busy", c.each)
		if most := max(c.heap-c.waiting, c.heap/heapDivisor) + c.each.memory(); n < c.least || n*c.each.memory() > most {
			t.Errorf("%s: %d are admitted", name, n)
		}
		f.guard.Add(c.heap) // the heap has turned out fuller than estimated
		if others := fill(t, f, "other", smallCall); others != 4096 {
			t.Errorf("%s: another address gets %d calls", name, others)
		}
		for range n {
			f.leave("busy", c.each)
		}
		if _, known := f.byAddress["busy"]; known || f.allowed != 4096 {
			t.Errorf("%s: %+v and %d slots are left", name, f.byAddress, f.allowed)
		}
	}
}

func TestBusyAddressesLeaveRoomInAFullHeap(t *testing.T) {
	f := withHeap(768<<20, 768<<20)
	for i := range 4 {
		if fill(t, f, fmt.Sprint(i), smallCall) == 0 {
			t.Errorf("address %d gets nothing", i)
		}
	}
	if f.total.requests < 8192 || f.total.requests > allSlots {
		t.Errorf("%d calls are in flight", f.total.requests)
	}
}

// With 96 MiB free for their calls, the crowds of the benchmark stay within a limit of 256 MiB. A large heap keeps no
// more free than that, apart from its sockets, because all clients may be behind one load balancer.
func TestIdleConnectionsLeaveMemoryForTheirCalls(t *testing.T) {
	for _, heap := range []int{192 << 20, 768 << 20} {
		guard := withHeap(heap, 0).guard
		l := New(Limits{Memory: guard})
		for ok := true; ok; {
			_, ok = l.OpenConnection("10.0.0.1:1")
		}
		if free := guard.Free(); free < 96<<20 || free > 160<<20 {
			t.Errorf("%d bytes of %d are free", free, heap)
		}
		if _, ok := l.OpenConnection("10.0.0.2:1"); !ok {
			t.Error("another address cannot connect")
		}
	}
}
