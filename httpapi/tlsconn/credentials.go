package tlsconn

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/clusterkey"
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

	// ClusterKey is the file of a cluster key. Unless CertFile is set, it signs and renews a certificate
	// for AutoHosts. Unless CAFile is set, its CAs verify the other side. A client may then come
	// without a certificate, unless RequireCert or an allowed name is set.
	ClusterKey  string
	RequireCert bool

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

	// Hosts are the names and addresses by which others reach the listeners.
	Hosts []string

	// Dials says that the process needs Client to reach members, as it always does with Peers.
	// Reload then rejects CAs and revocation lists that would end that.
	Dials bool

	MinVersion, MaxVersion uint16   // as in tls.Config, but never below TLS 1.2
	CipherSuites           []uint16 // of TLS 1.2; nil means Go's defaults

	MaxHandshakes    int           // unfinished at each listener; 0 means 64
	HandshakeTimeout time.Duration // 0 means 10 s

	Logger zerolog.Logger
}

// Credentials are the loaded certificates of a Config. All methods are safe for concurrent use, but
// calls of Reload must not overlap.
type Credentials struct {
	config     Config
	current    atomic.Pointer[material]
	rejected   atomic.Bool
	lastServer atomic.Pointer[[]*x509.Certificate] // the chain that a server has shown last
	open       sync.Map                            // set of *Conn, whose certificates can be revoked
	failures   failureFilter
	closings   zerolog.Logger // sampled: one list can revoke many connections

	// Owned by Reload.
	sources []*source
	warned  map[Expiry]time.Time // time of the last warning
}

// material is a snapshot of the parsed files. It is immutable once in use.
type material struct {
	server, client *keyPair       // nil if not configured
	issuer         *clusterkey.CA // nil without a cluster key
	authorities    []*x509.Certificate
	pool           *x509.CertPool // of authorities; nil if there are none
	skipped        []error        // entries of the CA file
	revoked        revocations
	lists          []Expiry // of the revocation lists

	// Derived by use.
	serverConfig *tls.Config
	expiries     []Expiry
}

// outgoing returns the certificate for outgoing connections, or nil.
func (m *material) outgoing() *keyPair { return cmp.Or(m.client, m.server) }

// pairs returns the own certificates.
func (m *material) pairs() []*keyPair {
	return slices.DeleteFunc([]*keyPair{m.server, m.client}, func(p *keyPair) bool { return p == nil })
}

// Load reads the files of config. Its error names the file that cannot be used. A certificate that
// the other side will probably reject causes only a warning: a restart is the way to use files that
// Reload does not take.
func Load(config Config) (*Credentials, error) {
	config.MaxHandshakes = cmp.Or(config.MaxHandshakes, 64)
	config.HandshakeTimeout = cmp.Or(config.HandshakeTimeout, 10*time.Second)
	c := &Credentials{config: config, closings: config.Logger.Sample(&zerolog.BurstSampler{Burst: 10, Period: time.Minute})}
	c.sources = c.config.sources()
	m, now := new(material), time.Now()
	for _, s := range c.sources {
		apply, err := s.load(m, now)
		if err != nil {
			return nil, s.blame(err)
		}
		apply(m)
	}
	c.use(m)
	c.warnOfFaults(nil, m, now)
	c.warnOfExpiry(now)
	return c, nil
}

func (c *Credentials) use(m *material) {
	m.serverConfig, m.expiries = c.newServerConfig(m), m.listExpiries()
	c.closeRevoked(c.current.Swap(m), m)
}
