package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/tlsconn"
)

const (
	// reloadEvery is how often the times and sizes of the TLS files are looked at.
	reloadEvery = time.Second

	// memoryPerHandshake is how much of the process's memory allows one more
	// unfinished handshake of a client. One takes about an eighth of that.
	memoryPerHandshake = 256 << 10
	maxHandshakes      = 16_384
)

// credentials are the certificates of a running member or gateway.
type credentials struct {
	clients, peers *tlsconn.Credentials
	// outgoing is the one of them for the client ports of others: of members, if
	// this is a gateway, and of a discovery service.
	outgoing *tlsconn.Credentials

	stop      context.CancelFunc
	reloading sync.WaitGroup
}

// openTLS loads the certificates into c.credentials, which follow their files until they are closed.
func (c *config) openTLS(m memory, log zerolog.Logger) (err error) {
	f := &c.TLS
	clients := c.tlsConfig(&f.Client, "client", slices.Concat(c.ListenClient, c.ListenMetrics), c.AdvertiseClient, log)
	clients.MaxHandshakes = int(min(m.limit/memoryPerHandshake, maxHandshakes))
	clients.HandshakeTimeout = c.Limits.HandshakeTimeout
	peers := c.tlsConfig(&f.Peer, "peer", c.ListenPeer, c.AdvertisePeer, log)
	peers.Peers = true

	cr := new(credentials)
	if cr.clients, err = tlsconn.Load(clients); err != nil {
		return fmt.Errorf("TLS for clients: %w", err)
	}
	if cr.peers, err = tlsconn.Load(peers); err != nil {
		return fmt.Errorf("TLS for peers: %w", err)
	}
	cr.outgoing = cr.peers // as in etcd
	if f.Client.ClientCertFile != "" || f.Client.CAFile != "" && f.Peer.CAFile == "" {
		cr.outgoing = cr.clients
	}
	if f.Client.isSet() || f.Peer.isSet() {
		cr.startReloading()
	}
	c.credentials = cr
	return nil
}

// tlsConfig returns the settings of one side, "client" or "peer". c must be valid.
func (c *config) tlsConfig(d *tlsSide, side string, listen, advertise []string, log zerolog.Logger) tlsconn.Config {
	versions := map[string]uint16{"TLS1.2": tls.VersionTLS12, "TLS1.3": tls.VersionTLS13}
	suites, _ := parseCipherSuites(c.TLS.CipherSuites)
	config := tlsconn.Config{
		CertFile: d.CertFile, KeyFile: d.KeyFile, ClientCertFile: d.ClientCertFile, ClientKeyFile: d.ClientKeyFile,
		CAFile: d.CAFile, CRLFile: d.CRLFile,
		AllowedCNs: d.AllowedCNs, AllowedHosts: d.AllowedHosts, SkipAddressCheck: d.SkipAddressCheck,
		MinVersion: versions[c.TLS.MinVersion], MaxVersion: versions[c.TLS.MaxVersion], CipherSuites: suites,
		Listens: hasHTTPS(listen),
		Logger:  log.With().Str("component", "tls").Str("side", side).Logger(),
	}
	if d.selfSigned() {
		config.AutoDir = c.selfSignedDir(side)
		config.AutoHosts = ownHosts(slices.Concat(listen, advertise))
		config.AutoValidity = time.Duration(c.TLS.AutoYears) * 365 * 24 * time.Hour
	}
	return config
}

func (c *config) selfSignedDir(side string) string {
	return filepath.Join(c.DataDir, cluster.CertificatesDir, side)
}

// ownHosts returns the names and addresses by which a process with these URLs is reached.
func ownHosts(urls []string) []string {
	hosts := []string{"localhost", "127.0.0.1", "::1"}
	for _, raw := range urls {
		if u, err := url.Parse(raw); err == nil && u.Hostname() != "" && !isUnspecified(u.Hostname()) {
			host, _, _ := strings.Cut(u.Hostname(), "%") // certificates have no zones
			hosts = append(hosts, strings.TrimSuffix(host, "."))
		}
	}
	return withoutRepeats(hosts)
}

// startReloading reads the files again when they change, and on SIGHUP.
func (cr *credentials) startReloading() {
	ctx, stop := context.WithCancel(context.Background())
	cr.stop = stop
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	cr.reloading.Go(func() {
		defer signal.Stop(hangup)
		for {
			force := false
			select {
			case <-ctx.Done():
				return
			case <-time.After(reloadEvery):
			case <-hangup:
				force = true
			}
			cr.clients.Reload(time.Now(), force)
			cr.peers.Reload(time.Now(), force)
		}
	})
}

// close stops the reloading. cr may be nil.
func (cr *credentials) close() {
	if cr != nil && cr.stop != nil {
		cr.stop()
		cr.reloading.Wait()
	}
}

// warnOfOpenPeerPort warns, unless the operator has said that this is intended.
func (c *config) warnOfOpenPeerPort(log zerolog.Logger) {
	if urls := c.openPeerURLs(); len(urls) > 0 && !c.TLS.PeerInsecure {
		log.Warn().Strs("urls", urls).
			Msg("THE PEER PORT IS NOT PROTECTED: WHOEVER REACHES IT CAN JOIN THE CLUSTER AND READ AND CHANGE ALL DATA; use https with --peer-trusted-ca-file, or set --peer-insecure")
	}
}
