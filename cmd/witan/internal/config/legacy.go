package config

import (
	"fmt"
	"net"
	"reflect"
	"strings"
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

// applyLegacy translates legacy flags into current settings.
func (c *Config) applyLegacy() {
	if c.Legacy.Addr != "" && c.Legacy.BindAddr == "" && !c.IsSet("listen-client-urls") {
		c.Legacy.BindAddr = impliedListenAddress(c.Legacy.Addr)
		c.sources["bind-addr"] = c.sources["addr"]
	}
	if c.Legacy.PeerAddr != "" && c.Legacy.PeerBindAddr == "" && !c.IsSet("listen-peer-urls") {
		c.Legacy.PeerBindAddr = impliedListenAddress(c.Legacy.PeerAddr)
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

// impliedListenAddress returns where a member listens that has only an advertised address. As in etcd 2.3, that is
// the same port on all interfaces.
func impliedListenAddress(address string) string {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return address // Validate reports the error
	}
	return ":" + port
}

// noticeLegacy names each legacy address that has taken effect, because etcd 3 would ignore or reject it.
func (p *parser) noticeLegacy(c *Config) {
	if len(c.legacyErrors()) > 0 {
		return // Validate rejects them
	}
	for _, f := range c.addressFlags() {
		source, used := strings.CutSuffix(c.sources[f.setting], ", "+f.name)
		if !used {
			continue
		}
		if source == fromFlag {
			source = "a flag such as --addr"
		}
		value := MaskPassword(f.urls.String())
		if strings.HasPrefix(f.address, ":") {
			value += " (all interfaces)"
		}
		p.noticef("%s is a setting of etcd 2, and sets --%s to %s; if that is not intended, remove it or set --%[2]s", source, f.setting, value)
	}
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
