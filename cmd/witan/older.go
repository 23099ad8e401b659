package main

import (
	"errors"
	"flag"
	"fmt"
	"net"
)

// olderFlags are flags of etcd that other flags took the place of, or that ask
// for a way to start which does not exist here. Going on without them would not
// be less of what was asked for but something else: a member that listens
// elsewhere or is alone. They are obeyed or refused, and not in --help.
type olderFlags struct {
	// HOST:PORT, as before etcd 2.0 (contract §5.2).
	addr, bindAddr, peerAddr, peerBindAddr string

	// Since etcd 3.5: where clients are served that speak HTTP, which here all do.
	listenClientHTTP stringList

	peers, peersFile                   string
	discoveryEndpoints, discoveryToken string
}

func (t *flagTable) defineOlder(c *config) {
	for name, value := range map[string]*string{
		"addr":                &c.older.addr,
		"bind-addr":           &c.older.bindAddr,
		"peer-addr":           &c.older.peerAddr,
		"peer-bind-addr":      &c.older.peerBindAddr,
		"peers":               &c.older.peers,
		"peers-file":          &c.older.peersFile,
		"discovery-endpoints": &c.older.discoveryEndpoints,
		"discovery-token":     &c.older.discoveryToken,
	} {
		t.older(name, func(s *flag.FlagSet) { s.StringVar(value, name, *value, "") })
	}
	t.older("listen-client-http-urls", func(s *flag.FlagSet) { s.Var(&c.older.listenClientHTTP, "listen-client-http-urls", "") })
}

// older registers a flag that is not in --help.
func (t *flagTable) older(name string, define func(*flag.FlagSet)) {
	define(t.set)
	t.known = append(t.known, knownFlag{name: name})
}

// addressFlag is an address in the form of before etcd 2.0 and the setting that
// it stands for.
type addressFlag struct {
	name, address string
	setting       string
	urls          *stringList
}

func (c *config) addressFlags() []addressFlag {
	return []addressFlag{
		{"addr", c.older.addr, "advertise-client-urls", &c.AdvertiseClient},
		{"bind-addr", c.older.bindAddr, "listen-client-urls", &c.ListenClient},
		{"peer-addr", c.older.peerAddr, "initial-advertise-peer-urls", &c.AdvertisePeer},
		{"peer-bind-addr", c.older.peerBindAddr, "listen-peer-urls", &c.ListenPeer},
	}
}

// applyOlder makes the settings of today of the older flags. A member that has
// an address but is not told where to listen does so on all addresses, at the
// same port, as etcd 2.3 does.
func (c *config) applyOlder() {
	if c.older.addr != "" && c.older.bindAddr == "" && c.given["listen-client-urls"] == "" {
		c.older.bindAddr = allAddresses(c.older.addr)
		c.given["bind-addr"] = c.given["addr"]
	}
	if c.older.peerAddr != "" && c.older.peerBindAddr == "" && c.given["listen-peer-urls"] == "" {
		c.older.peerBindAddr = allAddresses(c.older.peerAddr)
		c.given["peer-bind-addr"] = c.given["peer-addr"]
	}
	for _, f := range c.addressFlags() {
		if f.address != "" && c.given[f.setting] == "" {
			*f.urls = stringList{"http://" + f.address}
			c.given[f.setting] = c.given[f.name] + ", " + f.name
		}
	}
	c.TLS.Client.applyOlder()
	c.TLS.Peer.applyOlder()
	c.ListenClient = append(c.ListenClient, c.older.listenClientHTTP...)
}

// allAddresses returns the port of an address, on every address of this machine.
func allAddresses(address string) string {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return address // validate says what is wrong with it
	}
	return ":" + port
}

// faults says no to what cannot be obeyed. given is where each flag was set.
func (o *olderFlags) faults(given map[string]string) []error {
	var errs []error
	for _, f := range (&config{older: *o}).addressFlags() {
		if by := given[f.setting]; f.address != "" && by != "" && by != given[f.name]+", "+f.name {
			errs = append(errs, fmt.Errorf("--%s and --%s say the same thing; leave out --%s", f.name, f.setting, f.name))
		}
	}
	const noService = " asks for a discovery service of etcd 3, which witan cannot use; use --discovery with a URL"
	for _, f := range []struct{ value, text string }{
		{o.peers, "--peers is no longer supported; use --initial-cluster"},
		{o.peersFile, "--peers-file is no longer supported; use --initial-cluster"},
		{o.discoveryEndpoints, "--discovery-endpoints" + noService},
		{o.discoveryToken, "--discovery-token" + noService},
	} {
		if f.value != "" {
			errs = append(errs, errors.New(f.text))
		}
	}
	return errs
}
