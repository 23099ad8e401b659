// Package lastaddr connects to a host at its last address while DNS gives no response.
//
// DNS is asked at every dial, and its answer counts, also if it is that the name does not exist. So the caller follows a
// host that moves. It must authenticate the other side, because an old address may belong to another host by now.
package lastaddr

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"net/url"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

const (
	// headStart is how long a dial by name runs alone. A resolver takes ten seconds to give up on a silent server.
	headStart = 250 * time.Millisecond
	// lookupTimeout limits a dial by name that goes on after its caller has been served.
	lookupTimeout = 10 * time.Second
	// maxNames is above the names of any cluster. Requests to join can name any host.
	maxNames = 1024
)

// DialFunc connects to a HOST:PORT.
type DialFunc func(ctx context.Context, address string) (net.Conn, error)

// Cache holds the last addresses in memory. It is safe for concurrent use. A nil Cache remembers nothing.
type Cache struct {
	log zerolog.Logger

	mu    sync.Mutex
	names map[string]entry // by HOST:PORT
}

type entry struct {
	address string // IP:PORT
	outage  bool   // see InUse
}

// New returns an empty Cache, which logs once for each name and outage.
func New(log zerolog.Logger) *Cache { return &Cache{log: log, names: map[string]entry{}} }

// Suggest records that the host of a HOST:PORT has connected from an address. That stands in for a last
// address in a process that has started during the outage.
func (c *Cache) Suggest(name string, from net.Addr) {
	if c != nil && isName(name) {
		c.record(name, from, false)
	}
}

// InUse reports whether DNS has given no response for the host of a URL since it last led to a connection.
func (c *Cache) InUse(rawURL string) bool {
	u, err := url.Parse(rawURL)
	if c == nil || err != nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.names[u.Host].outage
}

func isName(address string) bool {
	_, err := netip.ParseAddrPort(address)
	return err != nil
}

func (c *Cache) record(name string, remote net.Addr, replace bool) {
	_, port, nameErr := net.SplitHostPort(name)
	at, err := netip.ParseAddrPort(remote.String())
	if nameErr != nil || err != nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.names[name]; known && replace || !known && len(c.names) < maxNames {
		c.names[name] = entry{address: net.JoinHostPort(at.Addr().String(), port)}
	}
}

type result struct {
	conn net.Conn
	err  error
}

// Dial connects to a HOST:PORT. If the lookup fails or takes long, it also tries the last address, and returns the
// first connection. If both fail, the error is that of the name.
func (c *Cache) Dial(ctx context.Context, name string, dial DialFunc) (net.Conn, error) {
	if c == nil || !isName(name) {
		return dial(ctx, name)
	}
	c.mu.Lock()
	last := c.names[name].address
	c.mu.Unlock()
	if last == "" {
		return c.dialName(ctx, name, dial)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	byName := start(ctx, func() (net.Conn, error) {
		// It outlasts the call, or a name server that is merely slow could never correct the address.
		lookup, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookupTimeout)
		defer cancel()
		return c.dialName(lookup, name, dial)
	})
	byAddress := sync.OnceValue(func() <-chan result { return start(ctx, func() (net.Conn, error) { return dial(ctx, last) }) })
	var nameErr, addressErr error
	var fallback <-chan result
	for late := time.After(headStart); nameErr == nil || addressErr == nil; {
		select {
		case <-late:
			fallback = byAddress()
		case r := <-byName:
			if !IsOutage(r.err) {
				return r.conn, r.err
			}
			nameErr, fallback = r.err, byAddress()
		case r := <-fallback:
			if addressErr = r.err; r.err == nil {
				return r.conn, nil
			}
		case <-ctx.Done():
			return nil, cmp.Or[error](nameErr, addressErr, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()})
		}
	}
	return nil, nameErr
}

// start dials in the background. It closes a connection that nobody has taken when ctx ends.
func start(ctx context.Context, dial func() (net.Conn, error)) <-chan result {
	done := make(chan result)
	go func() {
		conn, err := dial()
		select {
		case done <- result{conn, err}:
		case <-ctx.Done():
			if err == nil {
				conn.Close()
			}
		}
	}()
	return done
}

func (c *Cache) dialName(ctx context.Context, name string, dial DialFunc) (net.Conn, error) {
	conn, err := dial(ctx, name)
	if err == nil {
		c.record(name, conn.RemoteAddr(), true)
		return conn, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, known := c.names[name]; known && !e.outage && IsOutage(err) {
		c.names[name] = entry{address: e.address, outage: true}
		c.log.Warn().Err(err).Str("name", name).Str("address", e.address).Msg("DNS gives no response; a member's last address is used")
	}
	return nil, err
}

// IsOutage reports whether err is from a lookup that has said nothing about its name.
func IsOutage(err error) bool {
	lookup, ok := errors.AsType[*net.DNSError](err)
	return ok && !lookup.IsNotFound
}
