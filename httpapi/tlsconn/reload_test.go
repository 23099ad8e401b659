package tlsconn_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

func TestReloadKeepsWhatWorks(t *testing.T) {
	ca := tlstest.NewCA(t)
	config := mutual(ca, ca.Issue("first"))
	var log bytes.Buffer
	config.Logger, config.Listens = zerolog.New(&log), true
	credentials, l := serveEcho(t, config, false)
	reload := func(shown, logged string) {
		t.Helper()
		log.Reset()
		credentials.Reload(time.Now(), false)
		credentials.Reload(time.Now(), false)
		conn := dialTLS(t, l, ca.ClientConfig(ca.Issue("client")))
		check(t, echo(conn))
		got := conn.ConnectionState().PeerCertificates[0].Subject.CommonName
		if got != shown || strings.Count(log.String(), logged) != 1 {
			t.Errorf("the server shows %q, want %q; want %q once in the log:\n%s", got, shown, logged, &log)
		}
	}
	second := ca.Issue("second")
	check(t, os.Rename(second.File, config.CertFile))
	reload("first", "does not match")
	check(t, os.Rename(second.KeyFile, config.KeyFile))
	reload("second", "were reloaded")
	for logged, option := range map[string]func(*x509.Certificate){"is valid from": tlstest.Expired, "not for servers": tlstest.ClientOnly} {
		bad := ca.Issue("bad", option)
		check(t, os.Rename(bad.File, config.CertFile))
		check(t, os.Rename(bad.KeyFile, config.KeyFile))
		reload("second", logged)
	}
	check(t, os.Truncate(ca.File, 100))
	reload("second", "cut off")
	check(t, os.Truncate(ca.File, 0))
	reload("second", "is empty")
	check(t, os.Remove(ca.File))
	reload("second", "no such file")

	credentials.Reload(second.Leaf.NotAfter.Add(-time.Minute), false)
	if !strings.Contains(log.String(), "expires soon") {
		t.Errorf("no warning of the expiry:\n%s", &log)
	}
}

func TestReloadRevokes(t *testing.T) {
	ca := tlstest.NewCA(t)
	config := mutual(ca, ca.Issue("server"))
	config.CRLFile = ca.Revoke()
	credentials, l := serveEcho(t, config, false)
	stolen := ca.Issue("stolen")
	thief, honest := ca.ClientConfig(stolen), ca.ClientConfig(ca.Issue("honest"))
	thief.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	check(t, echo(dialTLS(t, l, thief)))
	resumed, other := dialTLS(t, l, thief), dialTLS(t, l, honest)
	check(t, echo(resumed))
	check(t, echo(other))
	if !resumed.ConnectionState().DidResume {
		t.Error("the session was not resumed")
	}

	check(t, os.Rename(ca.Revoke(stolen), config.CRLFile))
	credentials.Reload(time.Now(), false)
	wantClosed(t, resumed)
	check(t, echo(other))
	if echo(dialTLS(t, l, thief)) == nil {
		t.Error("a revoked certificate was admitted")
	}

	next := tlstest.NewCA(t)
	check(t, os.Rename(next.File, config.CAFile))
	credentials.Reload(time.Now(), false)
	check(t, echo(dialTLS(t, l, ca.ClientConfig(next.Issue("new")))))
	if echo(dialTLS(t, l, honest)) == nil {
		t.Error("a certificate of the former CA was admitted")
	}
}

func TestSelfSigned(t *testing.T) {
	config := tlsconn.Config{AutoDir: t.TempDir() + "/new", AutoHosts: []string{"127.0.0.1"}, AutoValidity: 90 * day, HandshakeTimeout: patience}
	shownAfter := func(running time.Duration) *x509.Certificate {
		credentials, l := serveEcho(t, config, false)
		credentials.Reload(time.Now().Add(running), false)
		conn := dialTLS(t, l, &tls.Config{InsecureSkipVerify: true})
		check(t, echo(conn))
		return conn.ConnectionState().PeerCertificates[0]
	}
	first := shownAfter(0)
	if !shownAfter(59 * day).Equal(first) {
		t.Error("the certificate changed before it was due")
	}
	config.AutoHosts = []string{"example.com"}
	check(t, shownAfter(0).VerifyHostname("example.com"))
	renewed := shownAfter(61 * day)
	if renewed.NotAfter.Sub(first.NotAfter) < 60*day || !bytes.Equal(renewed.RawSubjectPublicKeyInfo, first.RawSubjectPublicKeyInfo) {
		t.Errorf("want a later end than %v with the same key, got %v", first.NotAfter, renewed.NotAfter)
	}
}
