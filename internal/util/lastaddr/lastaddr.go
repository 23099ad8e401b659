// Package lastaddr finds a host while its DNS record is stale, missing or unavailable.
//
// An address from any source is only a place to try, because it may belong to another host by now. A caller that can
// verify who responds uses [Cache.Search], which tries all known addresses after any failure. A caller that cannot
// uses [Cache.Dial], which believes every answer of DNS. Both ask DNS each time.
package lastaddr

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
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
	names map[string]*entry // by HOST:PORT
}

// New returns an empty Cache, which logs once for each name and outage.
func New(log zerolog.Logger) *Cache { return &Cache{log: log, names: map[string]*entry{}} }

func isName(address string) bool {
	_, err := netip.ParseAddrPort(address)
	return err != nil
}

type result struct {
	conn net.Conn
	err  error
}

// Dial connects to a HOST:PORT. If the lookup fails or takes long, it also tries the last address, and returns the
// first connection. If both fail, the error is that of the name.
func (c *Cache) Dial(ctx context.Context, name string, dial DialFunc) (net.Conn, error) {
	var last string
	c.update(name, func(e *entry) { last = e.last })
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
	c.update(name, func(e *entry) {
		e.dialed = true
		e.resolved = ""
		switch {
		case err == nil:
			e.resolved = conn.RemoteAddr().String()
			e.last = e.resolved
			e.outage = false
		case e.last != "" && !e.outage && IsOutage(err):
			e.outage = true
			c.log.Warn().Err(err).Str("name", name).Str("address", e.last).Msg("DNS gives no response; a member's last address is used")
		}
	})
	return conn, err
}

// IsOutage reports whether err is from a lookup that has said nothing about its name.
func IsOutage(err error) bool {
	lookup, ok := errors.AsType[*net.DNSError](err)
	return ok && !lookup.IsNotFound
}
