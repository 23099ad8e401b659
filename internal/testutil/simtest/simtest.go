// Package simtest runs a test on a fake clock and a network in memory.
//
// The clock advances only while every goroutine of the test waits on a channel, a timer or that network. So a
// busy machine causes no time-out, and a long wait costs little. In return:
//   - A goroutine that spins, waits for a real socket or process, or holds a mutex while it waits for time,
//     stops the clock for good.
//   - All goroutines must end with the test.
//   - The test cannot call t.Parallel or t.Run: call them first, and Run inside.
package simtest

import (
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/internal/testutil/memnet"
)

// began is the time at which every test begins. synctest's year 2000 is one that witan takes for a wrong clock.
var began = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// lingering is how long goroutines may outlive a test, such as those that wait to close a connection.
const lingering = 5 * time.Minute

// World is the hosts of one simulated test. It is safe for concurrent use.
type World struct {
	Client *Host // of the test's own clients

	network *memnet.Network
	records sync.Map // the Record of each DNS name

	mu    sync.Mutex
	hosts []*Host
	last  netip.Addr // on loopback, so that a real dial by mistake stays on this machine
}

var worlds sync.Map // by testing.TB

// Run runs test in a new World.
func Run(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(began))
		w := &World{network: memnet.New(), last: netip.MustParseAddr("127.128.0.0")}
		w.Client = w.NewHost()
		worlds.Store(t, w)
		t.Cleanup(func() {
			time.Sleep(lingering)
			worlds.Delete(t)
		})
		test(t)
	})
}

// Long skips a test under -short. It is for a rare case that takes about a second of CPU time or more, so that
// make test stays quick. make test-whole runs the test.
func Long(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("it takes long, and -short is set")
	}
}

// Of returns the World of a test, or nil if it runs in real time.
func Of(tb testing.TB) *World {
	found, _ := worlds.Load(tb)
	w, _ := found.(*World)
	return w
}

// NewHost adds a host.
func (w *World) NewHost() *Host {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.last = w.last.Next()
	h := &Host{world: w, ip: w.last, resumed: make(chan struct{})}
	w.hosts = append(w.hosts, h)
	return h
}

// Partition cuts the links between the hosts of two sides, in both directions, until Heal.
func Partition(side, other []*Host) { SetLinks(side, other, Link{Cut: true}) }

// SetLinks changes the links between the hosts of two sides, in both directions.
func SetLinks(side, other []*Host, l Link) {
	for _, a := range side {
		for _, b := range other {
			a.SetLink(b, l)
			b.SetLink(a, l)
		}
	}
}

// Heal makes all links and disks healthy.
func (w *World) Heal() {
	w.network.Heal()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, h := range w.hosts {
		h.SlowDisk(0)
	}
}
