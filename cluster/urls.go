package cluster

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// PeerURLs are the URLs of one member as ParsePeerURLs returns them: valid, sorted and without
// duplicates.
type PeerURLs = membership.PeerURLs

// ParsePeerURLs validates the 1 to 16 peer URLs of a member and returns their canonical form. The
// text of the error is meant for the client.
func ParsePeerURLs(raw []string) (PeerURLs, error) { return membership.ParsePeerURLs(raw) }

// SameURLs reports whether two lists of URLs are equal in any order, either as text or after their
// host names are resolved. It may block on DNS.
func SameURLs(a, b []string) bool { return membership.SameURLs(a, b) }

// Port is an address to listen on, with the schemes that are served there.
type Port struct {
	URL         string // the first URL with this address
	Address     string // HOST:PORT, or the path of a socket
	HTTP, HTTPS bool
	Socket      bool // a Unix socket: HTTP and HTTPS stand for unix and unixs
}

// URLs returns the URLs that the port serves once it listens at addr, which has the real port in place of 0.
func (p Port) URLs(addr net.Addr) (urls []string) {
	plain := url.URL{Scheme: "http", Host: addr.String()}
	if p.Socket {
		plain = url.URL{Scheme: "unix", Path: p.Address}
	}
	rest := "://" + plain.Host + plain.EscapedPath()
	if p.HTTPS {
		urls = append(urls, plain.Scheme+"s"+rest)
	}
	if p.HTTP {
		urls = append(urls, plain.Scheme+rest)
	}
	return urls
}

// Ports groups URLs by address, so that http and https can share a port.
func Ports(urls []string) ([]Port, error) {
	var ports []Port
	for _, raw := range urls {
		u, err := url.Parse(raw)
		if err != nil {
			return nil, fmt.Errorf("cluster: %w", err)
		}
		_, address := unixsocket.Address(u)
		socket := unixsocket.Is(u)
		i := slices.IndexFunc(ports, func(p Port) bool { return p.Address == address && p.Socket == socket })
		if i < 0 {
			i, ports = len(ports), append(ports, Port{URL: raw, Address: address, Socket: socket})
		}
		if unixsocket.Secure(u) {
			ports[i].HTTPS = true
		} else {
			ports[i].HTTP = true
		}
	}
	return ports, nil
}

// listenOnPeerPorts opens all peer ports, or none.
func (c *Config) listenOnPeerPorts() ([]net.Listener, error) {
	ports, err := Ports(c.ListenPeerURLs)
	if err != nil {
		return nil, err
	}
	var listeners []net.Listener
	for _, port := range ports {
		l, err := c.listenForPeers(port)
		if err != nil {
			for _, opened := range listeners {
				opened.Close()
			}
			return nil, fmt.Errorf("cluster: listen for peers on %s: %w", port.URL, err)
		}
		listeners = append(listeners, l)
		for _, u := range port.URLs(l.Addr()) {
			c.Logger.Info().Msgf("listening for peers on %s", u)
		}
	}
	return listeners, nil
}

// listenForPeers opens one of the peer ports.
func (c *Config) listenForPeers(p Port) (net.Listener, error) {
	if p.HTTPS && c.PeerTLS == nil {
		return nil, peer.ErrNoTLS
	}
	l, err := c.listen(p)
	if err != nil || !p.HTTPS {
		return l, err
	}
	return c.PeerTLS.Listen(l, p.HTTP), nil
}

func (c *Config) listen(p Port) (net.Listener, error) {
	switch {
	case p.Socket:
		return unixsocket.Listen(p.Address)
	case c.PeerNetwork != nil:
		return c.PeerNetwork.Listen(context.Background(), p.Address)
	}
	return net.Listen("tcp", p.Address)
}
