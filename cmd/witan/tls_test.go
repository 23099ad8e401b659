package main

import (
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

func freeHTTPS(t *testing.T) string {
	t.Helper()
	return "https://" + address(freeURL(t))
}

// certFlags are the flags for mutual TLS on one side; prefix is "" or "peer-".
func certFlags(prefix string, ca *tlstest.CA, cert tlstest.Cert) []string {
	p := "--" + prefix
	return []string{p + "cert-file", cert.File, p + "key-file", cert.KeyFile, p + "trusted-ca-file", ca.File, p + "client-cert-auth"}
}

func urlFlags(name, client, peer string) []string {
	return []string{
		"--name", name, "--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
	}
}

// certClient is a client that trusts a CA and shows a certificate.
type certClient struct {
	*http.Client
	t *testing.T
}

func newCertClient(t *testing.T, ca *tlstest.CA, cert tlstest.Cert) certClient {
	c := &http.Client{Timeout: testTimeout, Transport: &http.Transport{TLSClientConfig: ca.ClientConfig(cert)}}
	t.Cleanup(c.CloseIdleConnections)
	return certClient{c, t}
}

// try returns the status and the body of the response, or "failed" and the error.
func (c certClient) try(method, target, json string) string {
	req, err := http.NewRequestWithContext(c.t.Context(), method, target, strings.NewReader(json))
	if err != nil {
		c.t.Fatal(err)
	}
	if json != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := c.Do(req)
	if err != nil {
		return "failed: " + err.Error()
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body) // what is missing fails the comparison
	return fmt.Sprint(resp.Status, " ", string(body))
}

// await repeats a request until its response contains want.
func (c certClient) await(method, target, want string) {
	c.t.Helper()
	var got string
	defer func() {
		if c.t.Failed() {
			c.t.Log("the last answer:", got)
		}
	}()
	poll.Until(c.t, method+" "+target+": "+want, func() bool {
		got = c.try(method, target, "")
		return strings.Contains(got, want)
	})
}

// TestTLSEverywhere has one CA for clients and another for peers: two members,
// of which one joins, a gateway, and a metrics listener.
func TestTLSEverywhere(t *testing.T) {
	t.Parallel()
	clientCA, peerCA := tlstest.NewCA(t), tlstest.NewCA(t)
	alice, crl := clientCA.Issue("alice", tlstest.ClientOnly), clientCA.Revoke()
	peerA, peerB, metrics := freeHTTPS(t), freeHTTPS(t), freeHTTPS(t)
	start := func(name, peer string, more ...string) *process {
		return startProcess(t, t.TempDir(), slices.Concat(urlFlags(name, freeHTTPS(t), peer), []string{"--client-crl-file", crl},
			certFlags("", clientCA, clientCA.Issue(name)), certFlags("peer-", peerCA, peerCA.Issue(name)), more)...)
	}
	a := start("a", peerA, "--listen-metrics-urls", metrics)
	c := newCertClient(t, clientCA, alice)
	if got := c.try("POST", a.url+"/v2/members", `{"peerURLs":["`+peerB+`"]}`); !strings.HasPrefix(got, "201") {
		t.Fatal(got)
	}
	b := start("b", peerB, "--initial-cluster", "a="+peerA+",b="+peerB, "--initial-cluster-state=existing")
	outgoing := clientCA.Issue("gateway", tlstest.ClientOnly)
	g := start("g", freeHTTPS(t), "--proxy=on", "--initial-cluster", "a="+peerA, "--client-cert-file", outgoing.File, "--client-key-file", outgoing.KeyFile)

	stream, err := c.Get(b.url + "/v2/keys/k?wait=true&stream=true")
	if err != nil {
		t.Fatal(err)
	}
	c.await("PUT", g.url+"/v2/keys/k?value=v", `"value":"v"`)
	if _, err := stream.Body.Read(make([]byte, 1)); err != nil {
		t.Errorf("the watch: %v", err)
	}
	c.await("GET", b.url+"/v2/backup", "200 OK")
	c.await("GET", metrics+"/health", "200 OK")
	c.await("GET", peerA+"/members", "unknown authority")
	newCertClient(t, peerCA, alice).await("GET", peerA+"/members", "remote error: tls")

	for _, u := range []string{metrics, g.url} {
		c.await("GET", u+"/metrics", `witan_tls_expires_soon{kind="ca",side="peer",subject="`+peerCA.Leaf.Subject.String()+`"}`)
	}
	lacking := start("lacking", freeHTTPS(t), "--proxy=on", "--initial-cluster", "a="+peerA)
	c.await("PUT", lacking.url+"/v2/keys/k?value=v", "--client-cert-file")

	if err := os.Rename(clientCA.Revoke(alice), crl); err != nil {
		t.Fatal(err)
	}
	for _, u := range []string{a.url, b.url, g.url, metrics} {
		c.await("GET", u+"/version", "bad certificate")
	}
	if _, err := io.ReadAll(stream.Body); os.IsTimeout(err) {
		t.Error("the watch of a revoked certificate goes on")
	}
	if err := a.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "SIGHUP reloads unchanged files", func() bool { return strings.Contains(a.Log(), peerCA.File) })
}

func TestOpenPeerPortWarning(t *testing.T) {
	for args, warns := range map[string]bool{
		"http://localhost:1,http://127.0.0.2:1,http://[::1]:1": false,
		"http://:1":                                       true,
		"http://0.0.0.0:1 --peer-insecure":                false,
		"https://h:1 --peer-auto-tls":                     true,
		"https://h:1 --peer-trusted-ca-file a":            false,
		"https://h:1,http://h:1 --peer-trusted-ca-file a": true,
	} {
		c, _, err := config.Parse(strings.Fields("--listen-peer-urls "+args), nil)
		if err != nil {
			t.Fatal(err)
		}
		var log strings.Builder
		s := service{cfg: &c, log: command.NewLogger(&log, "warn")}
		if s.warnOfUnprotectedPeerPort(); strings.Contains(log.String(), "NOT PROTECTED") != warns {
			t.Errorf("%s: the log is %q", args, log.String())
		}
	}
}

func TestHealthOfLocalMemberWithTLS(t *testing.T) {
	t.Parallel()
	ca := tlstest.NewCA(t)
	cert := ca.Issue("a", tlstest.WrongHost)
	web := ca.Issue("web", func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} })
	for _, tt := range []struct {
		env        []string
		wait, want string
	}{
		{[]string{"ETCD_AUTO_TLS=true"}, "1m", "is healthy"},
		{[]string{"ETCD_CERT_FILE=" + cert.File, "ETCD_KEY_FILE=" + cert.KeyFile, "ETCD_TRUSTED_CA_FILE=" + ca.File}, "1m", "is healthy"},
		{[]string{"ETCD_CERT_FILE=" + web.File, "ETCD_KEY_FILE=" + web.KeyFile, "ETCD_TRUSTED_CA_FILE=" + ca.File}, "0", "lacks clientAuth"},
	} {
		u := freeHTTPS(t)
		cmd := exec.Command("witan", "--listen-peer-urls=http://127.0.0.1:0", "--advertise-client-urls", u)
		cmd.Env = append(append(os.Environ(), tt.env...), "ETCD_DATA_DIR="+t.TempDir(), "ETCD_LISTEN_CLIENT_URLS="+u)
		launchCommand(t, cmd).await(t)
		var out strings.Builder
		if run(t.Context(), []string{"health", "--timeout=1m", "--wait", tt.wait}, cmd.Env, &out, &out); !strings.Contains(out.String(), tt.want) {
			t.Errorf("%v: %s", tt.env, &out)
		}
	}
}
