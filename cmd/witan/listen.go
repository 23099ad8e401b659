package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/cmd/witan/internal/fdlimit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// port is a listener with the schemes that are served on it.
type port struct {
	net.Listener
	cluster.Port
}

// withTLS returns l, which wraps p, with TLS if p serves https.
func (p port) withTLS(l net.Listener, cr *credentials) net.Listener {
	if !p.HTTPS {
		return l
	}
	return cr.clients.Listen(l, p.HTTP)
}

// announcePorts logs the URLs that clients can use, and then the console's.
func (s *service) announcePorts(clients []port, advertised []string) {
	var served []string
	for _, p := range clients {
		served = append(served, p.URLs(p.Addr())...)
	}
	for _, u := range served {
		s.log.Info().Str("status", "SERVING").Msgf("ready to serve client requests on %s", u) // Testcontainers for Node waits for the status
	}
	if u := browserURL(served, advertised); u != "" && s.cfg.Console {
		s.log.Info().Msgf("the console is at %s/ui/", u)
	}
}

// browserURL returns a client URL that a browser can open, or "" if only Unix sockets are served. An advertised
// URL replaces a wildcard address, and an https address, because the certificate may have only the advertised name.
func browserURL(served, advertised []string) string {
	isWeb := func(u string) bool { return strings.HasPrefix(u, "http") }
	for _, raw := range served {
		u, err := url.Parse(raw)
		if err != nil || !isWeb(raw) {
			continue
		}
		wildcard := net.ParseIP(u.Hostname()).IsUnspecified()
		if i := slices.IndexFunc(advertised, isWeb); i >= 0 && (wildcard || u.Scheme == "https") {
			return advertised[i]
		}
		if wildcard {
			u.Host = net.JoinHostPort("localhost", u.Port())
		}
		return u.String()
	}
	return ""
}

// withChosenPorts returns the advertised URLs with the port that the system has chosen in place of 0. Of the
// listeners on port 0 with a URL's scheme it takes the one with the same host, or else the first.
func withChosenPorts(advertised []string, listeners []port) []string {
	urls := slices.Clone(advertised)
	for i, raw := range urls {
		u, err := url.Parse(raw)
		if err != nil || !config.HasPortZero(raw) {
			continue
		}
		fitting := slices.DeleteFunc(slices.Clone(listeners), func(l port) bool {
			return !config.HasPortZero(l.URL) || u.Scheme == "https" && !l.HTTPS || u.Scheme == "http" && !l.HTTP
		})
		if len(fitting) > 0 {
			l := fitting[max(0, slices.IndexFunc(fitting, func(l port) bool { return l.Address == u.Host }))]
			u.Host = net.JoinHostPort(u.Hostname(), strconv.Itoa(l.Addr().(*net.TCPAddr).Port))
			urls[i] = u.String()
		}
	}
	return urls
}

// listenBeyondLoopback applies config.WidenListeners.
func (s *service) listenBeyondLoopback(ctx context.Context) {
	hostname, _ := os.Hostname() // without it, only Debian's address counts
	if s.cfg.WidenListeners(hostname, func(name string) ([]string, error) { return net.DefaultResolver.LookupHost(ctx, name) }) {
		s.log.Info().Str("address", s.cfg.Address).Msg("this machine resolves its own name to a loopback address, so the member listens on all addresses")
	}
}

// listen opens a listener for each address that a flag lists. It closes those it has opened when a
// later one fails.
func listen(ctx context.Context, flag string, urls []string) (listeners []port, err error) {
	defer func() {
		if err != nil {
			closeAll(listeners)
			listeners = nil
		}
	}()
	ports, err := cluster.Ports(urls)
	if err != nil {
		return nil, err
	}
	for _, p := range ports {
		l, err := listenOn(ctx, p)
		if err != nil {
			return listeners, fmt.Errorf("--%s: %s: %w", flag, p.URL, err)
		}
		listeners = append(listeners, port{l, p})
	}
	return listeners, nil
}

// explainListenError adds the cure to the error of any listener whose address belongs to another machine.
// address is the value of --address.
func explainListenError(err error, address string) error {
	op, ok := errors.AsType[*net.OpError](err)
	if !ok || op.Op != "listen" || !errors.Is(op, syscall.EADDRNOTAVAIL) {
		return err
	}
	isName := address != "" && net.ParseIP(address) == nil
	if isName && strings.Contains(err.Error(), "//"+address+":") {
		return fmt.Errorf("--address %s resolves to an IP address that this machine does not have: %w. "+
			"If the machine has moved, correct its DNS record and start the member again. "+
			"To start without that, or behind NAT, set --listen-client-urls and --listen-peer-urls to one of the machine's own addresses, or to 0.0.0.0 for all of them", address, op)
	}
	return fmt.Errorf("%w; this machine does not have that address. Listen on one of its own addresses, or on 0.0.0.0 for all of them. "+
		"Behind NAT or in a container, the outer address belongs only in --advertise-client-urls and --initial-advertise-peer-urls. "+
		"If the machine's address has changed, keep the data directory, and see docs/members.md#move-a-member", err)
}

func listenOn(ctx context.Context, p cluster.Port) (net.Listener, error) {
	if p.Socket {
		return unixsocket.Listen(p.Address) // its send buffer is about as small as maxUnsent
	}
	lc := net.ListenConfig{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 30 * time.Second, Interval: 30 * time.Second}}
	lc.Control = limitUnsent
	lc.SetMultipathTCP(false) // Go's default on Linux, where connections of such a socket do not inherit the limit
	return lc.Listen(ctx, "tcp", p.Address)
}

// maxUnsent is how much of a response may wait in the kernel without having been sent. By default that is
// megabytes, and a blocked write resumes only when a third of them has gone. A client that reads slowly
// would then seem to read nothing for the write timeout, and gRPC's pings would wait behind the data.
const maxUnsent = 128 << 10

// limitUnsent sets maxUnsent on a listening socket, from which its connections inherit it.
func limitUnsent(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent) // a kernel without it still serves
	})
}

func closeAll(listeners []port) {
	for _, l := range listeners {
		_ = l.Close() // the server may have closed it already
	}
}

// maxMetricsConnections limits the open connections at each of --listen-metrics-urls.
const maxMetricsConnections = 16

// serveMetricsURLs serves h at --listen-metrics-urls until stop is called. stop is never nil.
func (s *service) serveMetricsURLs(ctx context.Context, h http.Handler) (stop func(), err error) {
	listeners, err := listen(ctx, "listen-metrics-urls", s.cfg.ListenMetrics)
	if err != nil {
		return func() {}, err
	}
	hosts := s.hostsAt(listeners)
	// Probes and scrapes name this machine as they please, so the list only adds to what a loopback address accepts.
	hosts.LoopbackOnly = true
	server := &http.Server{
		Handler: hosts.Allow(h), ReadHeaderTimeout: 5 * time.Second, WriteTimeout: 10 * time.Second, IdleTimeout: time.Minute,
		ErrorLog: log.New(s.log, "", 0), // keeps plain text out of the JSON log
	}
	for _, l := range listeners {
		for _, u := range l.URLs(l.Addr()) {
			s.log.Info().Msgf("serving metrics on %s", u)
		}
		// A failed metrics listener is no reason to stop the member.
		go func() {
			_ = server.Serve(l.withTLS(make(fdlimit.Slots, maxMetricsConnections).Listen(l), s.credentials))
		}()
	}
	return func() {
		_ = server.Close()
		closeAll(listeners) // the server does not know a listener before its goroutine has run
	}, nil
}

// hostsAt returns the rules for the Host header of requests that come through the ports.
func (s *service) hostsAt(ports []port) httpserver.Hosts {
	hosts := httpserver.Hosts{Rules: s.cfg.HostRules()}
	for _, p := range ports {
		hosts.Listeners = append(hosts.Listeners, p.Addr())
	}
	return hosts
}

// clientSlots returns the slots for client connections: as many as there are file descriptors
// available, but at most --max-connections and a reserve. A listener holds a slot while it waits, so
// the flag is raised to the number of listeners.
func (s *service) clientSlots(available int, listeners []port) fdlimit.Slots {
	if n := s.cfg.Limits.Connections; n > 0 && n < available {
		if s.cfg.Limits.Watches > 0 {
			n += n / 9 // the watches of one address get 90 % of the slots, which must be the whole flag
		}
		available = min(available, max(n, len(listeners)))
	}
	return make(fdlimit.Slots, available)
}
