// Package nameserver responds to DNS queries for the services of a cluster (docs/dns.md).
//
// A query is served from a zone in memory, so it waits for no disk and no member. A [Source] supplies
// the services, and the zone replaces the parts of those that have changed.
package nameserver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/loglimit"
)

// Config configures a Server. httpapi.DNSConfig explains the fields.
type Config struct {
	Domain                   string
	MaxStale                 time.Duration
	MaxRecords, MaxAddresses int
}

// Server is a DNS server on one port, for UDP and TCP. It is safe for concurrent use.
type Server struct {
	config  Config     // Domain is in lower case, with the final dot
	self    netip.Addr // that it listens on; invalid if it listens on all
	log     zerolog.Logger
	state   atomic.Pointer[state]
	results results
	panics  loglimit.Counter

	udp   *net.UDPConn
	tcp   net.Listener
	conns connections

	idleTimeout time.Duration // the constant, except in tests

	closing context.Context
	close   context.CancelFunc
	work    sync.WaitGroup
}

// state is what queries for the domain get: the records of zone, or rcode if that is nil.
type state struct {
	zone  *zone
	asOf  time.Time // of the zone's Snapshot
	rcode int
}

// isStale reports whether a state's zone is too old to be served. Each query checks that, because
// a timer would fire too late for the queries that wait when a paused process continues.
func (s *Server) isStale(st *state) bool {
	return s.config.MaxStale > 0 && st.zone != nil && time.Since(st.asOf) > s.config.MaxStale
}

func newServer(c Config, log zerolog.Logger) *Server {
	c.Domain = dns.CanonicalName(c.Domain)
	s := &Server{config: c, log: log, results: newResults(), idleTimeout: idleTimeout}
	s.state.Store(&state{rcode: dns.RcodeServerFailure})
	s.closing, s.close = context.WithCancel(context.Background())
	return s
}

// Listen returns a Server that serves at address, and which the caller must close. Until Follow has
// got a listing it responds with SERVFAIL, so that resolvers ask another server and cache no denial.
func Listen(ctx context.Context, address string, c Config, log zerolog.Logger) (*Server, error) {
	if !service.IsDomain(strings.TrimSuffix(c.Domain, ".")) || len(c.Domain) > maxNameBytes/2 { // the other half is for the names in it
		return nil, fmt.Errorf("%q cannot be the domain", c.Domain)
	}
	tcp, udp, err := listenBoth(ctx, address)
	// The port that the kernel has chosen for TCP may be in use for UDP.
	for tries := 10; tries > 0 && strings.HasSuffix(address, ":0") && errors.Is(err, syscall.EADDRINUSE); tries-- {
		tcp, udp, err = listenBoth(ctx, address)
	}
	if err != nil {
		return nil, err
	}
	s := newServer(c, log)
	s.tcp, s.udp = tcp, udp
	if addr := udp.LocalAddr().(*net.UDPAddr).AddrPort().Addr(); !addr.IsUnspecified() {
		s.self = addr.Unmap()
	}
	s.prepareUDP()
	for range min(runtime.GOMAXPROCS(0), maxUDPWorkers) {
		s.work.Go(s.serveUDP)
	}
	s.work.Go(s.serveTCP)
	return s, nil
}

func listenBoth(ctx context.Context, address string) (net.Listener, *net.UDPConn, error) {
	var lc net.ListenConfig
	tcp, err := lc.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, nil, err
	}
	udp, err := lc.ListenPacket(ctx, "udp", tcp.Addr().String())
	if err != nil {
		return nil, nil, errors.Join(err, tcp.Close())
	}
	return tcp, udp.(*net.UDPConn), nil
}

// Addr returns the address that the server listens on.
func (s *Server) Addr() net.Addr { return s.tcp.Addr() }

// Metrics returns the collector of the server's metrics.
func (s *Server) Metrics() prometheus.Collector {
	refusing := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "witan_dns_refusing", Help: "1 while DNS refuses every query, because its user may read no service.",
	}, func() float64 {
		if s.state.Load().rcode == dns.RcodeRefused {
			return 1
		}
		return 0
	})
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		s.results.all.Collect(out)
		refusing.Collect(out)
	})
}

// Close closes the port and all connections, and returns when the Source is no longer used.
func (s *Server) Close() {
	s.close()
	_, _ = s.udp.Close(), s.tcp.Close() // nothing is buffered
	s.work.Wait()
}
