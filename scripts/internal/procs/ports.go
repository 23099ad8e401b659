package procs

import (
	"fmt"
	"strings"

	"github.com/witan-kv/witan/internal/testutil/freeport"
)

// Address returns the HOST:PORT of a member's URL.
func Address(url string) string {
	_, address, _ := strings.Cut(url, "://")
	return address
}

// reserveURL returns a URL on loopback. Its port stays reserved until the cluster is closed, so no
// other process gets it while the member is down.
func (c *Cluster) reserveURL(https bool) (string, error) {
	address, release, err := freeport.Reserve("127.0.0.1")
	if err != nil {
		return "", fmt.Errorf("procs: %w", err)
	}
	c.releasePorts = append(c.releasePorts, release)
	if https {
		return "https://" + address, nil
	}
	return "http://" + address, nil
}

// assignURLs gives a new member all its URLs.
func (c *Cluster) assignURLs(m *Member) (err error) {
	if m.Client, err = c.reserveURL(c.config.HTTPS); err != nil {
		return err
	}
	if HasSeam(c.config.binary(m)) {
		seam, err := c.reserveURL(false)
		if err != nil {
			return err
		}
		m.Seam = Seam(seam)
	}
	return c.assignPeerURL(m)
}

// assignPeerURL gives a member a new peer URL. With Config.Links, a proxy listens at that URL and
// the member listens at another one behind it.
func (c *Cluster) assignPeerURL(m *Member) (err error) {
	if m.Peer, err = c.reserveURL(c.config.HTTPS); err != nil || c.config.Links == nil {
		return err
	}
	if m.Listen, err = c.reserveURL(c.config.HTTPS); err != nil {
		return err
	}
	return c.config.Links.Front(m.Name, Address(m.Peer), Address(m.Listen))
}
