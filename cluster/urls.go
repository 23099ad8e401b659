package cluster

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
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
	Address     string // HOST:PORT
	HTTP, HTTPS bool
}

// Ports groups URLs by address, so that http and https can share a port.
func Ports(urls []string) ([]Port, error) {
	var ports []Port
	for _, raw := range urls {
		u, err := url.Parse(raw)
		if err != nil {
			return nil, fmt.Errorf("cluster: %w", err)
		}
		i := slices.IndexFunc(ports, func(p Port) bool { return p.Address == u.Host })
		if i < 0 {
			i, ports = len(ports), append(ports, Port{URL: raw, Address: u.Host})
		}
		if u.Scheme == "https" {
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
	}
	return listeners, nil
}

// listenForPeers opens one of the peer ports.
func (c *Config) listenForPeers(p Port) (net.Listener, error) {
	if p.HTTPS && c.PeerTLS == nil {
		return nil, peer.ErrNoTLS
	}
	l, err := c.listen(p.Address)
	if err != nil || !p.HTTPS {
		return l, err
	}
	return c.PeerTLS.Listen(l, p.HTTP), nil
}

func (c *Config) listen(address string) (net.Listener, error) {
	if c.PeerNetwork != nil {
		return c.PeerNetwork.Listen(context.Background(), address)
	}
	return net.Listen("tcp", address)
}
