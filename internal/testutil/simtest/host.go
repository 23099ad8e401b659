package simtest

import (
	"context"
	"math"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/testutil/memnet"
)

// Link is the state of the way from one host to another: its Delay, its BytesPerSecond, its Firewall, and whether it is Cut.
type Link = memnet.Link

// The values of Link.Firewall.
const (
	DropNew = memnet.DropNew
	DropAll = memnet.DropAll
	Reject  = memnet.Reject
)

// Host is a simulated machine, with an address and a disk. It is safe for concurrent use.
type Host struct {
	world *World
	ip    netip.Addr

	mu      sync.Mutex
	fsync   time.Duration
	resumed chan struct{} // closed when fsync changes
}

// IP returns the address of h.
func (h *Host) IP() string { return h.ip.String() }

// SetVacant sets whether new connections to h get no response, like those to a deleted pod.
func (h *Host) SetVacant(vacant bool) { h.world.network.SetVacant(h.ip, vacant) }

// Masquerade makes new connections from h appear to come from a gateway, as source NAT does.
func (h *Host) Masquerade(gateway *Host) { h.world.network.Masquerade(h.ip, gateway.ip) }

// FreeAddress returns an address of h with a new port.
func (h *Host) FreeAddress() string { return h.world.network.FreeAddress(h.ip).String() }

// Listen listens at an address, which may be another host's: a test can so stand in for that host.
func (h *Host) Listen(_ context.Context, address string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	return h.world.network.Listen(at)
}

// Dial connects h to an address, whose host may be a name from World.SetRecord.
func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	to, err := h.world.resolve(ctx, address)
	if err != nil {
		return nil, err
	}
	return h.world.network.Dial(ctx, h.ip, to)
}

// SetLink changes the way from h to another host. The way back stays.
func (h *Host) SetLink(to *Host, l Link) { h.world.network.SetLink(h.ip, to.ip, l) }

// SlowDisk makes each fsync take d from now on. An fsync in progress ends.
func (h *Host) SlowDisk(d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	close(h.resumed)
	h.fsync, h.resumed = d, make(chan struct{})
}

// StallDisk makes fsyncs hang until resume, SlowDisk or Heal is called.
func (h *Host) StallDisk() (resume func()) {
	h.SlowDisk(math.MaxInt64)
	return func() { h.SlowDisk(0) }
}

// Sync takes as long as an fsync on this host.
func (h *Host) Sync() {
	h.mu.Lock()
	d, resumed := h.fsync, h.resumed
	h.mu.Unlock()
	if d == 0 {
		return
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-resumed:
	}
}
