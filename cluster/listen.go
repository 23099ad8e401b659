package cluster

import (
	"fmt"
	"net"
	"net/url"
	"slices"

	"github.com/witan-kv/witan/cluster/peer"
)

// Port is an address to listen on, with the schemes that are served there.
type Port struct {
	URL         string // the first one that names it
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

// listenForPeers opens one of the peer ports.
func (c *Config) listenForPeers(p Port) (net.Listener, error) {
	if p.HTTPS && c.PeerTLS == nil {
		return nil, peer.ErrNoTLS
	}
	l, err := net.Listen("tcp", p.Address)
	if err != nil || !p.HTTPS {
		return l, err
	}
	return c.PeerTLS.Listen(l, p.HTTP), nil
}

func (c *Config) dialer() peer.Dialer { return peer.Dialer{TLS: c.PeerTLS} }
