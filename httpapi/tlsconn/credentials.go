package tlsconn

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
)

// Config describes one side of a process: its client ports or its peer ports.
// The zero Config connects to servers that the system's CAs have signed.
type Config struct {
	// CertFile and KeyFile are the own certificate, followed by its chain, and
	// its key, in PEM. ClientCertFile and ClientKeyFile replace them on outgoing connections.
	CertFile, KeyFile             string
	ClientCertFile, ClientKeyFile string

	// AutoDir, if set in place of CertFile, is where a self-signed certificate for
	// AutoHosts is kept. It lasts for AutoValidity and is renewed before it expires.
	AutoDir      string
	AutoHosts    []string
	AutoValidity time.Duration

	// CAFile has the CAs that verify the other side. With it, every incoming
	// connection needs a certificate. CRLFile has revocation lists.
	CAFile, CRLFile string

	// AllowedCNs and AllowedHosts, if any is set, admit only incoming
	// certificates that have one of the common names or are valid for one of the hosts.
	AllowedCNs, AllowedHosts []string

	// Peers says that only members may connect. Without allowed names, an incoming
	// certificate must then be a server's and, unless SkipAddressCheck is set, for
	// the address that the connection comes from.
	Peers, SkipAddressCheck bool

	// Listens says that Listen will be called, so CertFile must be a server's.
	Listens bool

	MinVersion, MaxVersion uint16   // as in tls.Config, but never below TLS 1.2
	CipherSuites           []uint16 // of TLS 1.2; nil means Go's defaults

	MaxHandshakes    int           // unfinished at each listener; 0 means 64
	HandshakeTimeout time.Duration // 0 means 10 s

	Logger zerolog.Logger
}

// Credentials are the loaded certificates of a Config. All methods are safe for concurrent use, but
// calls of Reload must not overlap.
type Credentials struct {
	config   Config
	failures zerolog.Logger // for lines that every connection could cause
	current  atomic.Pointer[material]
	open     sync.Map // set of *Conn, if there is a CRL file

	// Owned by Reload.
	sources  []*source
	warnedAt time.Time // time of the last expiry warning
}

// material is a snapshot of the parsed files. It is immutable once in use.
type material struct {
	server, client *tls.Certificate // nil if not configured
	authorities    []*x509.Certificate
	pool           *x509.CertPool // of authorities; nil if there are none
	revoked        revocations
	serverConfig   *tls.Config
}

// Load reads the files of config. Its error names the file that cannot be used.
func Load(config Config) (*Credentials, error) {
	config.MaxHandshakes = cmp.Or(config.MaxHandshakes, 64)
	config.HandshakeTimeout = cmp.Or(config.HandshakeTimeout, 10*time.Second)
	c := &Credentials{config: config, failures: config.Logger.Sample(&zerolog.BurstSampler{Burst: 10, Period: time.Minute})}
	c.sources = c.config.sources()
	m, now := new(material), time.Now()
	for _, s := range c.sources {
		if err := s.read(m, now); err != nil {
			return nil, err
		}
	}
	c.use(m)
	c.warnOfExpiry(now)
	return c, nil
}

// Reload reads the files that have changed, or all of them if force is set, and
// renews a self-signed certificate that is due at now. A file that cannot be used is
// logged once and tried again at each call; what it held before stays in use.
func (c *Credentials) Reload(now time.Time, force bool) {
	for _, s := range c.sources {
		next := *c.current.Load()
		if !force && !s.isStale(&next, now) {
			continue
		}
		if err := s.read(&next, now); err != nil {
			if force || s.failure != err.Error() {
				c.config.Logger.Error().Err(err).Msg("a TLS file cannot be used; what it held before stays in use")
			}
			s.failure = err.Error()
			continue
		}
		s.failure = ""
		c.use(&next)
		c.config.Logger.Info().Strs("files", s.paths).Msg("TLS files were reloaded")
	}
	c.warnOfExpiry(now)
}

func (c *Credentials) use(m *material) {
	m.serverConfig = c.newServerConfig(m)
	c.current.Store(m)
	c.closeRevoked(m.revoked)
}

// warnOfExpiry warns once a day of own certificates in the last tenth of their life.
func (c *Credentials) warnOfExpiry(now time.Time) {
	if now.Sub(c.warnedAt) < 24*time.Hour {
		return
	}
	m := c.current.Load()
	for _, own := range []*tls.Certificate{m.server, m.client} {
		if own != nil && lifeLeft(own.Leaf, now) < 0.1 {
			c.warnedAt = now
			c.config.Logger.Warn().Stringer("subject", own.Leaf.Subject).Time("expires", own.Leaf.NotAfter).
				Msg("a certificate of this process expires soon or has expired")
		}
	}
}

// lifeLeft returns the fraction of a certificate's validity that lies after now.
func lifeLeft(cert *x509.Certificate, now time.Time) float64 {
	return cert.NotAfter.Sub(now).Seconds() / cert.NotAfter.Sub(cert.NotBefore).Seconds()
}
