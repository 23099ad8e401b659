package tlsconn_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

func serverOnly(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }

// lasting is an option of Issue: the certificate is valid from a minute ago until d from now.
func lasting(d time.Duration) func(*x509.Certificate) {
	return func(c *x509.Certificate) { c.NotBefore, c.NotAfter = time.Now().Add(-time.Minute), time.Now().Add(d) }
}

// subCA returns a CA that ca has signed.
func subCA(ca *tlstest.CA, name string, options ...func(*x509.Certificate)) *tlstest.CA {
	sub := *ca
	sub.Cert = ca.Issue(name, append(options, func(c *x509.Certificate) {
		c.IsCA, c.BasicConstraintsValid, c.KeyUsage = true, true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign
	})...)
	return &sub
}

// side is Credentials with files of their own and a log.
type side struct {
	*tlsconn.Credentials
	t      *testing.T
	config tlsconn.Config
	log    bytes.Buffer
}

// newSide returns the files of a peer with a certificate of ca. It is not loaded yet.
func newSide(t *testing.T, ca *tlstest.CA) *side {
	dir := t.TempDir()
	s := &side{t: t}
	s.config = tlsconn.Config{
		CertFile: filepath.Join(dir, "cert"), KeyFile: filepath.Join(dir, "key"), CAFile: filepath.Join(dir, "ca"), CRLFile: filepath.Join(dir, "crl"),
		Peers: true, Listens: true, Hosts: []string{"127.0.0.1"}, Logger: zerolog.New(zerolog.SyncWriter(&s.log)),
	}
	s.show(ca.Issue("old"))
	s.write(s.config.CAFile, ca.File)
	s.write(s.config.CRLFile, ca.Revoke())
	return s
}

func (s *side) load() {
	s.t.Helper()
	var err error
	s.Credentials, err = tlsconn.Load(s.config)
	check(s.t, err)
}

// write replaces a file with the content of others.
func (s *side) write(path string, from ...string) {
	var all []byte
	for _, name := range from {
		b, err := os.ReadFile(name)
		check(s.t, err)
		all = append(all, b...)
	}
	check(s.t, os.WriteFile(path+".new", all, 0o600))
	check(s.t, os.Rename(path+".new", path))
}

func (s *side) show(cert tlstest.Cert, chain ...string) {
	s.write(s.config.CertFile, append([]string{cert.File}, chain...)...)
	s.write(s.config.KeyFile, cert.KeyFile)
}

// reload expects the files to be rejected for a reason, which is logged once, or else taken.
func (s *side) reload(reason string) {
	s.t.Helper()
	s.log.Reset()
	s.Reload(time.Now(), false)
	s.Reload(time.Now().Add(time.Second), false)
	rejections := strings.Count(s.log.String(), "cannot be used")
	if s.Refused() != (reason != "") || s.Refused() != (rejections == 1) || !strings.Contains(s.log.String(), reason) {
		s.t.Errorf("refused: %v, want the reason %q once:\n%s", s.Refused(), reason, &s.log)
	}
}

// shown returns the name in the certificate of outgoing connections.
func (s *side) shown() string {
	cert, err := s.ClientConfig().GetClientCertificate(nil)
	check(s.t, err)
	return cert.Leaf.Subject.CommonName
}

func TestRenewalIsCheckedForItsPurpose(t *testing.T) {
	ca, other := tlstest.NewCA(t), tlstest.NewCA(t)
	sub, expired, clientsOnly := subCA(ca, "sub"), subCA(ca, "expired", tlstest.Expired), subCA(ca, "clients", tlstest.ClientOnly)
	revoked := ca.Issue("new")
	peer := func(*tlsconn.Config) {}
	clientPort := func(c *tlsconn.Config) { c.Peers = false }
	gateway := func(c *tlsconn.Config) { c.Peers, c.Dials, c.Hosts = false, true, nil }
	otherCA := func(c *tlsconn.Config) { c.Peers, c.CAFile = false, other.File }
	for name, tt := range map[string]struct {
		use    func(*tlsconn.Config)
		cert   tlstest.Cert
		chain  []string
		reason string
	}{
		"good":                        {peer, ca.Issue("new"), nil, ""},
		"no clientAuth":               {peer, ca.Issue("new", serverOnly), nil, "lacks clientAuth"},
		"unknown CA":                  {peer, other.Issue("new"), nil, `unknown authority (subject \"CN=new\", issuer \"CN=CA `},
		"wrong host":                  {peer, ca.Issue("new", tlstest.WrongHost), nil, "not 127.0.0.1"},
		"revoked":                     {peer, revoked, nil, "is revoked"},
		"chain":                       {peer, sub.Issue("new"), []string{sub.File}, ""},
		"chain left out":              {peer, sub.Issue("new"), nil, "unknown authority"},
		"chain expired":               {peer, expired.Issue("new"), []string{expired.File}, "is valid from"},
		"chain for clients":           {peer, clientsOnly.Issue("new"), []string{clientsOnly.File}, "incompatible key usage"},
		"name not allowed":            {func(c *tlsconn.Config) { c.AllowedCNs = []string{"old"} }, ca.Issue("new"), nil, "allowed names"},
		"only others' names allowed":  {func(c *tlsconn.Config) { c.AllowedCNs = []string{"b"} }, ca.Issue("new"), nil, ""},
		"peers without a CA":          {func(c *tlsconn.Config) { c.CAFile = "" }, ca.Issue("new", serverOnly), nil, ""},
		"client port, no clientAuth":  {clientPort, ca.Issue("new", serverOnly), nil, ""},
		"client port, unknown CA":     {clientPort, other.Issue("new"), nil, "unknown authority"},
		"client port, wrong host":     {clientPort, ca.Issue("new", tlstest.WrongHost), nil, "not 127.0.0.1"},
		"clients have another CA":     {otherCA, ca.Issue("new"), nil, ""},
		"another CA, chain expired":   {otherCA, expired.Issue("new"), []string{expired.File}, "is valid from"},
		"gateway, no clientAuth":      {gateway, ca.Issue("new", serverOnly), nil, "lacks clientAuth"},
		"gateway, unknown CA":         {gateway, other.Issue("new"), nil, "unknown authority"},
		"gateway, none of its hosts":  {gateway, ca.Issue("new", tlstest.WrongHost), nil, "none of the former hosts"},
		"gateway, fewer of its hosts": {gateway, ca.Issue("new", func(c *x509.Certificate) { c.DNSNames = nil }), nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSide(t, ca)
			s.write(s.config.CRLFile, ca.Revoke(revoked))
			tt.use(&s.config)
			s.load()
			s.show(tt.cert, tt.chain...)
			s.reload(tt.reason)
			if (s.shown() == "new") != (tt.reason == "") {
				t.Errorf("it shows %q", s.shown())
			}
			// A start takes the files in any case.
			s.log.Reset()
			if s.load(); s.shown() != "new" || s.config.Peers && !strings.Contains(s.log.String(), tt.reason) {
				t.Errorf("after a start it shows %q and logs:\n%s", s.shown(), &s.log)
			}
		})
	}
}

func TestKeyThatTheCipherSuitesCannotUse(t *testing.T) {
	s := newSide(t, tlstest.NewCA(t))
	s.config.MaxVersion, s.config.CipherSuites = tls.VersionTLS12, []uint16{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256}
	if s.load(); !strings.Contains(s.log.String(), "no cipher suite") {
		t.Errorf("the log is:\n%s", &s.log)
	}
}

func TestCARotation(t *testing.T) {
	old, next := tlstest.NewCA(t), tlstest.NewCA(t)
	for name, steps := range map[string]func(*side){
		"in three steps": func(s *side) {
			s.write(s.config.CAFile, old.File, next.File)
			s.reload("")
			s.show(next.Issue("new"))
			s.reload("")
			s.write(s.config.CAFile, next.File)
		},
		"at once": func(s *side) {
			s.show(next.Issue("new"))
			s.write(s.config.CAFile, next.File)
		},
		"the certificate first": func(s *side) {
			s.show(next.Issue("new"))
			s.reload("unknown authority")
			s.write(s.config.CAFile, old.File, next.File)
		},
		"the CA first": func(s *side) {
			s.write(s.config.CAFile, next.File)
			s.reload("unknown authority")
			s.show(next.Issue("new"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSide(t, old)
			if s.load(); s.log.Len() > 0 {
				t.Errorf("a sound start logs:\n%s", &s.log)
			}
			steps(s)
			s.reload("")
			if warned := strings.Contains(s.log.String(), "from another CA"); s.shown() != "new" || warned == (name == "in three steps") {
				t.Errorf("it shows %q and logs:\n%s", s.shown(), &s.log)
			}
		})
	}
}

func TestListThatRevokesThisProcess(t *testing.T) {
	ca := tlstest.NewCA(t)
	shared, stolen := ca.Issue("shared"), ca.Issue("stolen")
	s := newSide(t, ca)
	s.show(shared)
	s.load()
	s.write(s.config.CRLFile, ca.Revoke(shared, stolen))
	s.reload("is revoked")
	admits := func(cert tlstest.Cert) bool {
		return s.ClientConfig().VerifyConnection(tls.ConnectionState{
			PeerCertificates: []*x509.Certificate{cert.Leaf}, VerifiedChains: [][]*x509.Certificate{{cert.Leaf}},
		}) == nil
	}
	if !admits(shared) || admits(stolen) {
		t.Errorf("it admits its own certificate: %v, and the stolen one: %v", admits(shared), admits(stolen))
	}
	s.show(ca.Issue("new"))
	if s.reload(""); admits(shared) {
		t.Error("the former certificate is still admitted")
	}
}

func TestGatewayWithoutCertificateKeepsItsCA(t *testing.T) {
	old, next := tlstest.NewCA(t), tlstest.NewCA(t)
	s := newSide(t, old)
	s.config.CertFile, s.config.Peers, s.config.Dials = "", false, true
	s.load()
	connect := func(ca *tlstest.CA) error {
		cert := ca.Issue("member")
		_, l := serveEcho(t, tlsconn.Config{CertFile: cert.File, KeyFile: cert.KeyFile, HandshakeTimeout: patience}, false)
		_, err := s.Client(t.Context(), dial(t, l), "127.0.0.1")
		return err
	}
	check(t, connect(old))
	s.write(s.config.CAFile, next.File)
	s.reload("would refuse the members")
	check(t, connect(old))
	if connect(next) == nil {
		t.Error("the refused file is in use")
	}
	s.reload("") // the members have moved
	check(t, connect(next))
}
