//go:build e2e

package main

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// TestE2ESecurityPage runs the ten lines of docs/without-key.md and the commands below them.
func TestE2ESecurityPage(t *testing.T) {
	t.Parallel()
	for _, program := range []string{"openssl", "curl", "etcdctl"} {
		binaries.Program(t, program)
	}
	text, script := keylessSection(t, "Mutual TLS in ten lines")
	if n := strings.Count(script, "\n"); n != 10 {
		t.Errorf("the script has %d lines", n)
	}
	dir := t.TempDir()
	real := strings.NewReplacer("127.0.0.1:2379", address(freeURL(t)), "127.0.0.1:2380", address(freeURL(t)),
		"\nwitan ", "\nexec witan ", "curl ", "curl --silent --show-error --max-time 60 ")
	shell := func(script string) *exec.Cmd {
		cmd := exec.Command("sh", "-ec", real.Replace(script))
		cmd.Dir = dir
		return cmd
	}
	m := launchCommand(t, shell(script))
	m.await(t)
	const etcdctl = " etcdctl --endpoints https://127.0.0.1:2379 "
	for _, e := range append(parseExamples(text),
		example{command: "ETCDCTL_API=2" + etcdctl + "--timeout 1m --total-timeout 1m --ca-file client-ca.crt --cert-file alice.crt --key-file alice.key get hello", want: "world"},
		example{command: "ETCDCTL_API=3" + etcdctl + "--dial-timeout 1m --command-timeout 1m --cacert client-ca.crt --cert alice.crt --key alice.key member list", want: "…started, default, https://…"},
	) {
		out, _ := shell(e.command).CombinedOutput() // some are meant to fail
		if got := strings.TrimSpace(string(out)); !matches(e.want, got) {
			t.Errorf("%s\n got %s\nwant %s", e.command, got, e.want)
		}
	}
	for _, reason := range []string{"didn't provide a certificate", "unknown authority"} {
		m.awaitLog(t, reason)
	}
}

// TestE2EDiscoveryOverTLS forms a cluster with self-signed peers through a service that requires certificates.
func TestE2EDiscoveryOverTLS(t *testing.T) {
	t.Parallel()
	ca := tlstest.NewCA(t)
	cert := ca.Issue("a")
	c, flags := newCertClient(t, ca, cert), append(certFlags("", ca, cert), "--peer-auto-tls")
	token := startProcess(t, t.TempDir(), append(urlFlags("service", freeHTTPS(t), freeHTTPS(t)), flags...)...).url + "/v2/keys/token"
	c.await("PUT", token+"/_config/size?value=2", `"set"`)
	var members []*process
	for _, name := range []string{"a", "b"} {
		members = append(members, launchMember(t, t.TempDir(), slices.Concat(urlFlags(name, freeHTTPS(t), freeHTTPS(t)), flags, []string{"--discovery", token})...))
	}
	urls := ready(t, members)
	c.await("PUT", urls[0]+"/v2/keys/k?value=v", `"set"`)
	c.await("GET", urls[1]+"/v2/keys/k", `"value":"v"`)
}

// TestE2EMovePeersToTLS follows the three steps of docs/without-key.md.
func TestE2EMovePeersToTLS(t *testing.T) {
	t.Parallel()
	ca := tlstest.NewCA(t)
	c, certs := newCertClient(t, ca, tlstest.Cert{}), certFlags("peer-", ca, ca.Issue("peer"))
	dir, at, members := t.TempDir(), []string{address(freeURL(t)), address(freeURL(t))}, make([]*process, 2)
	restartAll := func(listen, advertise string, more ...string) {
		for i, old := range members {
			if old != nil {
				old.Stop(t, syscall.SIGTERM)
			}
			members[i] = launchMember(t, filepath.Join(dir, fmt.Sprint(i)), append([]string{"--name", fmt.Sprint(i),
				"--listen-peer-urls", strings.ReplaceAll(listen, "ADDR", at[i]), "--initial-advertise-peer-urls", advertise + at[i]}, more...)...)
		}
		c.await("PUT", ready(t, members)[0]+"/v2/keys/k?value=v", `"set"`)
	}
	restartAll("http://ADDR", "http://", "--initial-cluster", "0=http://"+at[0]+",1=http://"+at[1])
	restartAll("http://ADDR,https://ADDR", "http://", certs...)
	for i, m := range members {
		body, _ := json.Marshal(map[string][]string{"peerURLs": {"https://" + at[i]}})
		target := m.url + "/v2/members/" + idOf(t, m.url, fmt.Sprint(i))
		poll.Until(t, "the URL is changed", func() bool { return strings.HasPrefix(c.try("PUT", target, string(body)), "204") })
	}
	for _, m := range members {
		c.await("GET", m.url+"/v2/members", "https://"+at[1])
	}
	restartAll("https://ADDR", "https://", certs...)
}

// TestE2ERenewalsKeepTheQuorum gives one of two members a certificate that the other would reject,
// and then changes the CA as docs/without-key.md says. Each restart makes both connect anew.
func TestE2ERenewalsKeepTheQuorum(t *testing.T) {
	t.Parallel()
	old, next, dir := tlstest.NewCA(t), tlstest.NewCA(t), t.TempDir()
	install := func(name string, from ...string) string {
		path := filepath.Join(dir, name)
		if out, err := exec.Command("sh", append([]string{"-c", `cat "$@" >"$0.new" && mv "$0.new" "$0"`, path}, from...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return path
	}
	show := func(name string, cert tlstest.Cert) string { return install(name+".pem", cert.File, cert.KeyFile) }
	peers := map[string]string{"a": freeHTTPS(t), "b": freeHTTPS(t)}
	start := func(name string, ca *tlstest.CA) *process {
		pem := show(name, ca.Issue(name))
		return launchMember(t, filepath.Join(dir, name), "--name", name, "--initial-cluster", "a="+peers["a"]+",b="+peers["b"],
			"--listen-peer-urls", peers[name], "--initial-advertise-peer-urls", peers[name],
			"--peer-cert-file", pem, "--peer-key-file", pem, "--peer-trusted-ca-file", filepath.Join(dir, "ca.pem"))
	}
	install("ca.pem", old.File)
	a, b := start("a", old), start("b", old)
	ready(t, []*process{a, b})
	c := newCertClient(t, old, tlstest.Cert{})
	restartB := func(ca *tlstest.CA) {
		b.Stop(t, syscall.SIGTERM)
		b = start("b", ca)
		b.await(t)
		c.await("PUT", b.url+"/v2/keys/k?value=v", `"set"`)
	}

	show("a", next.Issue("a"))
	c.await("GET", a.url+"/metrics", `witan_tls_reload_failed{side="peer"} 1`)
	restartB(old)

	install("ca.pem", old.File, next.File)
	c.await("GET", a.url+"/metrics", `witan_tls_reload_failed{side="peer"} 0`)
	install("ca.pem", next.File)
	poll.Until(t, "the old CA is removed", func() bool {
		return !strings.Contains(c.try("GET", a.url+"/metrics", ""), old.Leaf.Subject.CommonName)
	})
	restartB(next)
}
