// RFC 5280 asks for tolerance of negative serial numbers, and older CAs have them.
//go:debug x509negativeserial=1

package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/cmd/witan/internal/memlimit"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/util/settinglog"
)

const (
	// reloadEvery is how often the modification times and sizes of the TLS files are checked.
	reloadEvery = time.Second

	// One concurrent client handshake is allowed per memoryPerHandshake bytes of the memory limit. A
	// handshake uses about an eighth of that.
	memoryPerHandshake = 256 << 10
	maxHandshakes      = 16_384
)

// credentials are the certificates of a running member or gateway.
type credentials struct {
	clients, peers *tlsconn.Credentials
	// outgoing is either clients or peers. It is used to connect to a discovery service and, in a
	// gateway, to the client ports of members.
	outgoing *tlsconn.Credentials

	metrics   *tlsMetrics
	stop      context.CancelFunc
	reloading sync.WaitGroup
}

// openTLS loads the certificates into s.credentials. They are reloaded on change until they are
// closed.
func (s *service) openTLS(memory memlimit.Limit) (err error) {
	f := &s.cfg.TLS
	clients := s.cfg.ClientTLS(s.log)
	clients.MaxHandshakes = int(min(memory.Bytes/memoryPerHandshake, maxHandshakes))

	if s.cfg.ClusterKey != "" { // its errors belong to neither side
		if _, err := config.ReadClusterKey(s.cfg.ClusterKey); err != nil {
			return err
		}
	}
	cr := new(credentials)
	if cr.clients, err = tlsconn.Load(clients); err != nil {
		return fmt.Errorf("TLS for clients: %w", err)
	}
	if cr.peers, err = tlsconn.Load(s.cfg.PeerTLS(s.log)); err != nil {
		return fmt.Errorf("TLS for peers: %w", err)
	}
	cr.outgoing = cr.peers
	if f.DialsAsClient() {
		cr.outgoing = cr.clients
	}
	if s.credentials == nil {
		cr.metrics = new(tlsMetrics)
		s.observer.Register(cr.metrics)
		s.observer.Register(accessSettings(s.cfg))
	} else { // the member has fallen back to being a gateway
		cr.metrics = s.credentials.metrics
	}
	cr.metrics.current.Store(cr)
	cr.startReloading(s.log)
	s.credentials = cr
	return nil
}

// startReloading reads the files again when they change, and on SIGHUP.
func (cr *credentials) startReloading(log zerolog.Logger) {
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
				log.Info().Msg("received SIGHUP: reloading TLS files and reopening the audit log, if any; other settings need a restart")
				force = true
			}
			cr.clients.Reload(time.Now(), force)
			cr.peers.Reload(time.Now(), force)
		}
	})
}

// close stops the reloading. cr may be nil.
func (cr *credentials) close() {
	if cr != nil {
		cr.stop()
		cr.reloading.Wait()
	}
}

// warnOfUnprotectedPeerPort warns if the peer port requires no certificate, unless --peer-insecure
// is set.
func (s *service) warnOfUnprotectedPeerPort() {
	if urls := s.cfg.UnprotectedPeerURLs(); len(urls) > 0 && !s.cfg.TLS.PeerInsecure {
		settinglog.Of(s.log).Warn().Strs("urls", urls).
			Msg("THE PEER PORT IS NOT PROTECTED: WHOEVER REACHES IT CAN JOIN THE CLUSTER AND READ AND CHANGE ALL DATA; use https with --peer-trusted-ca-file, or set --peer-insecure")
	}
}
