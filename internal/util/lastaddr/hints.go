package lastaddr

import (
	"cmp"
	"net"
	"net/url"
	"slices"
)

// maxHints leaves room for the source address and the local address of a host, and for outdated reports of both.
const maxHints = 4

// entry is what is known about one name. Cache.mu guards it.
type entry struct {
	last     string // the IP:PORT that Dial falls back to
	resolved string // where the latest dial by name has led, or "" if it has failed
	dialed   bool   // a dial by name has ended
	outage   bool   // the present outage of DNS has been logged

	// proven is where a handshake last found the host. No hint displaces it, since behind NAT all hints may be wrong.
	proven  string
	missing bool          // the latest search has failed
	hints   []hint        // the newest first
	serial  uint64        // of the newest hint
	news    chan struct{} // closed and replaced at each hint
}

// hint is a HOST:PORT at which a host may be.
type hint struct {
	address string
	serial  uint64
}

// update calls f with the locked entry of a name. It does nothing for an IP address, or if the cache is full.
func (c *Cache) update(name string, f func(*entry)) {
	if c == nil || !isName(name) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.names[name] == nil && len(c.names) < maxNames {
		c.names[name] = &entry{news: make(chan struct{})}
	}
	if e := c.names[name]; e != nil {
		f(e)
	}
}

// Hint records that the host of a HOST:PORT may be found at another IP address or name, on the same port.
func (c *Cache) Hint(name, host string) {
	address := withHost(name, host)
	if address == name {
		return
	}
	c.update(name, func(e *entry) {
		e.serial++
		others := slices.DeleteFunc(e.hints, func(h hint) bool { return h.address == address })
		e.hints = slices.Insert(others[:min(len(others), maxHints-1)], 0, hint{address, e.serial})
		close(e.news)
		e.news = make(chan struct{})
	})
}

// Suggest is Hint for the address from which the host has connected. That address also stands in for a last
// address in a process that has started during an outage of DNS.
func (c *Cache) Suggest(name string, from net.Addr) {
	host, _, err := net.SplitHostPort(from.String())
	if err != nil {
		return
	}
	c.update(name, func(e *entry) { e.last = cmp.Or(e.last, withHost(name, host)) })
	c.Hint(name, host)
}

func withHost(address, host string) string {
	_, port, _ := net.SplitHostPort(address) // without a port, the dial reports the error
	return net.JoinHostPort(host, port)
}

// hintsFor returns the addresses to try, and a channel that is closed at the next hint.
func (c *Cache) hintsFor(name string) (hints []hint, news <-chan struct{}) {
	c.update(name, func(e *entry) {
		news = e.news
		hints = slices.Clone(e.hints)
		if e.proven != "" {
			hints = append(hints, hint{address: e.proven})
		}
	})
	return hints, news
}

// noteFound also forgets the host's former address, which may soon belong to somebody else.
func (c *Cache) noteFound(name, address string) {
	c.update(name, func(e *entry) {
		if e.proven != "" && e.proven != address {
			c.log.Debug().Str("name", name).Str("address", address).Msg("a member was found at a new address")
			e.hints = slices.DeleteFunc(e.hints, func(h hint) bool { return h.address == e.proven })
		}
		e.proven = address
		e.last = address
		e.missing = false
	})
}

func (c *Cache) noteMissing(name string) { c.update(name, func(e *entry) { e.missing = true }) }

// InUse reports whether the host of a URL responds at a remembered address, while DNS does not lead to it.
// It is false for a host that is down, whose name often disappears with it.
func (c *Cache) InUse(rawURL string) (inUse bool) {
	if u, err := url.Parse(rawURL); err == nil {
		c.update(u.Host, func(e *entry) { inUse = e.dialed && !e.missing && e.proven != "" && e.proven != e.resolved })
	}
	return inUse
}
