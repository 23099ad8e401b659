package config

import (
	"fmt"
	"net"
	"reflect"
)

// addressFlag is a HOST:PORT flag from before etcd 2.0, with the URL setting that replaced it.
type addressFlag struct {
	name, address string
	setting       string
	urls          *List
}

func (c *Config) addressFlags() []addressFlag {
	return []addressFlag{
		{"addr", c.Legacy.Addr, "advertise-client-urls", &c.AdvertiseClient},
		{"bind-addr", c.Legacy.BindAddr, "listen-client-urls", &c.ListenClient},
		{"peer-addr", c.Legacy.PeerAddr, "initial-advertise-peer-urls", &c.AdvertisePeer},
		{"peer-bind-addr", c.Legacy.PeerBindAddr, "listen-peer-urls", &c.ListenPeer},
	}
}

// applyLegacy translates legacy flags into current settings. As in etcd 2.3, a member with an
// advertised address but no listen address listens on the same port of all interfaces.
func (c *Config) applyLegacy() {
	if c.Legacy.Addr != "" && c.Legacy.BindAddr == "" && !c.IsSet("listen-client-urls") {
		c.Legacy.BindAddr = allAddresses(c.Legacy.Addr)
		c.sources["bind-addr"] = c.sources["addr"]
	}
	if c.Legacy.PeerAddr != "" && c.Legacy.PeerBindAddr == "" && !c.IsSet("listen-peer-urls") {
		c.Legacy.PeerBindAddr = allAddresses(c.Legacy.PeerAddr)
		c.sources["peer-bind-addr"] = c.sources["peer-addr"]
	}
	for _, f := range c.addressFlags() {
		if f.address != "" && !c.IsSet(f.setting) {
			*f.urls = List{"http://" + f.address}
			c.sources[f.setting] = c.sources[f.name] + ", " + f.name
		}
	}
	c.TLS.Client.applyLegacy()
	c.TLS.Peer().applyLegacy()
}

// allAddresses turns HOST:PORT into :PORT.
func allAddresses(address string) string {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return address // Validate reports the error
	}
	return ":" + port
}

// legacyErrors reports legacy addresses that are set together with their replacement, and flags
// that are rejected.
func (c *Config) legacyErrors() []error {
	var errs []error
	for _, f := range c.addressFlags() {
		if by := c.sources[f.setting]; f.address != "" && by != "" && by != c.sources[f.name]+", "+f.name {
			errs = append(errs, fmt.Errorf("--%s and --%s say the same thing; leave out --%s", f.name, f.setting, f.name))
		}
	}
	for _, spec := range c.specs() {
		if reason := spec.tag.Get("refuse"); reason != "" && !reflect.ValueOf(spec.field).Elem().IsZero() {
			if by := c.sources[spec.name]; by != fromFlag {
				reason += " (it is set by " + by + ")"
			}
			errs = append(errs, fmt.Errorf("--%s %s", spec.name, reason))
		}
	}
	return errs
}
