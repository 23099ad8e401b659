package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witan/internal/location"
	"github.com/witan-kv/witan/internal/util/shell"
)

// The ports of --address and --join.
const clientPort, peerPort = "2379", "2380"

// fromAddress ends the source of a setting that --address has given.
const fromAddress = ", address"

// applyAddress derives from --address the name and the URLs that are not set.
func (c *Config) applyAddress() {
	if c.Address = unbracket(c.Address); checkHost(c.Address) != nil {
		return // it is not set, or Validate reports it
	}
	derives := func(name string) bool {
		if c.IsSet(name) {
			return false
		}
		c.sources[name] = c.sources["address"] + fromAddress
		return true
	}
	setURL := func(name string, urls *List, port string) {
		if derives(name) {
			*urls = List{"https://" + net.JoinHostPort(c.Address, port)}
		}
	}
	if derives("name") {
		c.Name = c.Address
	}
	setURL("listen-client-urls", &c.ListenClient, clientPort)
	setURL("advertise-client-urls", &c.AdvertiseClient, clientPort)
	if c.Proxy == "off" {
		setURL("listen-peer-urls", &c.ListenPeer, peerPort)
		setURL("initial-advertise-peer-urls", &c.AdvertisePeer, peerPort)
	}
}

// CheckAddress checks the syntax of --address.
func (c *Config) CheckAddress() error {
	if err := checkHost(c.Address); err != nil && c.Address != "" {
		return fmt.Errorf("--address: %w", err)
	}
	return nil
}

// CheckOwnAddress returns an error if the process is to listen on --address, and that is the IP address
// of another machine. A name is not looked up: it may resolve only when the member runs.
func (c *Config) CheckOwnAddress() error {
	ip := net.ParseIP(c.Address)
	if ip == nil || !c.derived("listen-client-urls") && !c.derived("listen-peer-urls") {
		return nil
	}
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: ip})
	if err != nil {
		return fmt.Errorf("--address: %s is not an address of this machine (%w); behind NAT, add "+
			"--listen-client-urls https://0.0.0.0:2379 --listen-peer-urls https://0.0.0.0:2380. "+
			"If the machine's address has changed, %s", ip, errors.Unwrap(err), c.adviceForNewAddress())
	}
	return l.Close()
}

func (c *Config) adviceForNewAddress() string {
	const advice = "set --address to the new one"
	if !location.HasData(c.DataDir) {
		return advice
	}
	return fmt.Sprintf("%s, and keep this member's data with --data-dir %s (docs/members.md#move-a-member)", advice, shell.Quote(c.AbsDataDir()))
}

// DataDirFollowsAddress reports whether DataDir is a default that is named after --address. With another address, the
// member would then miss its data and start empty.
func (c *Config) DataDirFollowsAddress() bool {
	isDefault := !c.IsSet("data-dir") || c.sources["data-dir"] == fromVolume
	return isDefault && c.derived("name") && filepath.Base(c.DataDir) == defaultDataDir(c.Name)
}

// derived reports whether --address has given a setting its value.
func (c *Config) derived(name string) bool { return strings.HasSuffix(c.sources[name], fromAddress) }

// debianOwnAddress is what Debian's hosts file maps the machine's own name to.
const debianOwnAddress = "127.0.1.1"

// WidenListeners makes a member with a cluster key listen on all addresses if --address is the machine's own name, and
// resolves to a loopback address here. Other machines resolve that name to an address that is unknown here. Any other
// name for a loopback address, such as localhost, is meant to stay local. It reports whether it has changed a setting.
func (c *Config) WidenListeners(hostname string, lookup func(string) ([]string, error)) (changed bool) {
	short := func(name string) string { return strings.ToLower(strings.Split(name, ".")[0]) }
	listeners := map[string]*List{}
	if c.derived("listen-client-urls") {
		listeners[clientPort] = &c.ListenClient
	}
	if c.derived("listen-peer-urls") {
		listeners[peerPort] = &c.ListenPeer
	}
	if c.ClusterKey == "" || len(listeners) == 0 || net.ParseIP(c.Address) != nil || short(c.Address) == "localhost" {
		return false
	}
	ips, _ := lookup(c.Address) // listening reports the error
	if !slices.ContainsFunc(ips, func(ip string) bool {
		return ip == debianOwnAddress || net.ParseIP(ip).IsLoopback() && short(c.Address) == short(hostname)
	}) {
		return false
	}
	for port, urls := range listeners {
		*urls = List{"https://0.0.0.0:" + port}
	}
	return true
}

// ClusterEndpoints returns the https client URLs of this member, and those of --join if all use the ports of --address.
func (c *Config) ClusterEndpoints() List {
	urls := slices.DeleteFunc(slices.Clone(c.AdvertiseClient), func(u string) bool { return !IsHTTPS(u) })
	for _, entry := range c.Join {
		host, port := c.splitJoin(entry)
		if u := "https://" + net.JoinHostPort(host, clientPort); port == peerPort && c.derived("advertise-client-urls") && !slices.Contains(urls, u) {
			urls = append(urls, u)
		}
	}
	return urls
}

// JoinURLs returns --join as URLs: of peer ports for a member, and of client ports for a gateway.
func (c *Config) JoinURLs() (urls []string) {
	for _, entry := range c.Join {
		urls = append(urls, "https://"+net.JoinHostPort(c.splitJoin(entry)))
	}
	return urls
}

// splitJoin reads [https://]HOST[:PORT].
func (c *Config) splitJoin(entry string) (host, port string) {
	entry = strings.TrimPrefix(entry, "https://")
	if host, port, err := net.SplitHostPort(entry); err == nil {
		return host, port
	}
	if c.IsGateway() {
		return unbracket(entry), clientPort
	}
	return unbracket(entry), peerPort
}

func unbracket(host string) string {
	if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") && strings.Contains(host, ":") {
		return host[1 : len(host)-1]
	}
	return host
}

var (
	hostName = regexp.MustCompile(`^\w[\w-]{0,62}(\.\w[\w-]{0,62})*\.?$`)
	numeric  = regexp.MustCompile(`^[\d.]+$`)
)

// checkHost accepts an IP address or a name by which other machines can reach a machine.
func checkHost(host string) error {
	addr, err := netip.ParseAddr(host)
	switch {
	case len(host) > 253:
		return errors.New("a host name has at most 253 characters")
	case err == nil && (addr.IsUnspecified() || addr.IsMulticast() || addr.Zone() != ""):
		return fmt.Errorf("other machines cannot connect to %q; write the address by which they reach the machine", host)
	case err != nil && (!hostName.MatchString(host) || numeric.MatchString(host)):
		return fmt.Errorf("%q is not an IP address or a host name; write it like 10.0.0.1 or kv1.example.com, without a scheme or a port", MaskPassword(host))
	}
	return nil
}

// CheckSAN accepts an entry of --tls-san: an IP address, a name, or a name that begins with "*.".
func CheckSAN(host string) error {
	if err := checkHost(strings.TrimPrefix(host, "*.")); err != nil {
		return fmt.Errorf("--tls-san: %w", err)
	}
	if strings.HasSuffix(host, ".") {
		return fmt.Errorf("--tls-san: %q: a name in a certificate has no dot at its end", host)
	}
	return nil
}

// addressErrors checks the syntax of --address, --join and --tls-san.
func (c *Config) addressErrors() (errs []error) {
	errs = append(errs, c.CheckAddress())
	errs = append(errs, c.joinErrors()...)
	for _, host := range c.TLSSAN {
		errs = append(errs, CheckSAN(host))
	}
	return errs
}

func (c *Config) joinErrors() (errs []error) {
	for i, u := range c.JoinURLs() {
		if host, _ := c.splitJoin(c.Join[i]); checkHost(host) != nil || checkURL(u, toConnect) != nil {
			errs = append(errs, fmt.Errorf("--join: %q is not the address of a member; write HOST or HOST:PORT", MaskPassword(c.Join[i])))
		}
	}
	return errs
}
