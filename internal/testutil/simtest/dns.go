package simtest

import (
	"context"
	"net"
	"net/netip"
	"time"
)

// Record is what DNS says about a name. The zero Record says that the name does not exist.
type Record struct {
	Host   *Host // whose address the name has
	Silent bool  // the name server does not respond
}

// resolverTimeout is how long a lookup waits for a silent name server.
const resolverTimeout = 10 * time.Second

// SetRecord changes what DNS says about a name. A record goes stale when a test restarts a server on another Host.
func (w *World) SetRecord(name string, r Record) { w.records.Store(name, r) }

func (w *World) record(name string) Record {
	found, _ := w.records.Load(name)
	r, _ := found.(Record)
	return r
}

// Lookup returns the address that DNS has for a name, without waiting.
func (w *World) Lookup(name string) (netip.Addr, bool) {
	r := w.record(name)
	if r.Host == nil {
		return netip.Addr{}, false
	}
	return r.Host.ip, true
}

// resolve turns HOST:PORT into IP:PORT, and fails as Go's resolver does.
func (w *World) resolve(ctx context.Context, address string) (netip.AddrPort, error) {
	if literal, err := netip.ParseAddrPort(address); err == nil {
		return literal, nil
	}
	name, port, err := net.SplitHostPort(address)
	if err != nil {
		return netip.AddrPort{}, err
	}
	r := w.record(name)
	if r.Silent {
		ctx, cancel := context.WithTimeout(ctx, resolverTimeout)
		defer cancel()
		<-ctx.Done()
		return netip.AddrPort{}, &net.DNSError{Err: "i/o timeout", Name: name, IsTimeout: true}
	}
	if r.Host == nil {
		return netip.AddrPort{}, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
	}
	return netip.ParseAddrPort(net.JoinHostPort(r.Host.IP(), port))
}
