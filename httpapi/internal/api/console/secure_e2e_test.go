//go:build e2e

package console_test

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// secureSite is the directory in which witan init writes its files, as in docs/security.md.
type secureSite struct {
	t   *testing.T
	dir string
}

func (s secureSite) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir = s.dir
	return cmd
}

func (s secureSite) run(program string, args ...string) string {
	s.t.Helper()
	out, err := s.command(program, args...).CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
	return string(out)
}

// serve starts a member or a gateway, and waits until it is healthy with a certificate that ca.crt verifies.
func (s secureSite) serve(url string, args ...string) {
	s.t.Helper()
	roots := x509.NewCertPool()
	if ca, err := os.ReadFile(filepath.Join(s.dir, "ca.crt")); err != nil || !roots.AppendCertsFromPEM(ca) {
		s.t.Fatalf("reading ca.crt: %v", err)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, DisableKeepAlives: true}
	probe := &http.Client{Timeout: patience, Transport: transport}
	child := launch.ForTest(s.t, s.command(binaries.Binary(s.t, "witan"), args...))
	child.Await(s.t, url+" is healthy", func() bool {
		resp, err := probe.Get(url + "/health")
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	})
}

// TestE2EClusterFromInit lets root give a colleague access to one directory, at the member and at a gateway.
func TestE2EClusterFromInit(t *testing.T) {
	if *inFirefox {
		t.Skip("only Chromium can be told to accept the cluster's certificate")
	}
	t.Parallel()
	site, witan := secureSite{t, t.TempDir()}, binaries.Binary(t, "witan")
	member, gateway, peer := "https://"+binaries.FreeAddr(t), "https://"+binaries.FreeAddr(t), binaries.FreeAddr(t)
	settings := []string{
		"--name", "m0", "--address", "127.0.0.1", "--data-dir", "data", "--cluster-key", "cluster.key", "--bcrypt-cost=4",
		"--listen-client-urls", member, "--advertise-client-urls", member,
		"--listen-peer-urls", "https://" + peer, "--initial-advertise-peer-urls", "https://" + peer,
	}
	site.run(witan, slices.Concat([]string{"init"}, settings)...)
	site.run(witan, "cert", "gateway", "--cluster-key", "cluster.key", "--tls-san", "127.0.0.1")
	site.serve(member, settings...)
	site.serve(gateway, "--proxy", "on", "--data-dir", "gateway", "--listen-client-urls", gateway, "--join", strings.TrimPrefix(member, "https://"),
		"--peer-trusted-ca-file", "ca.crt", "--cert-file", "gateway.crt", "--key-file", "gateway.key")
	password := strings.TrimSpace(site.run("sh", "-c", `. ./root.env; echo "$WITANCTL_PASSWORD"`))

	for name, url := range map[string]string{"member": member, "gateway": gateway} {
		t.Run(name, func(t *testing.T) {
			p := newPage(t, url)
			p.cdp("Security.setIgnoreCertificateErrors", params{"ignore": true}, nil) // in place of importing ca.crt
			p.expectStatus(http.StatusUnauthorized, http.StatusNotFound)
			p.open("#/keys?api=v2")
			p.see("Sign in to see keys")
			p.signInAs("root", password)
			p.shareDirectory(name)
		})
	}
}

// shareDirectory creates a key, a role and a user, all with one name, and then edits the key as that user.
func (p *page) shareDirectory(name string) {
	p.t.Helper()
	key, panel := "/"+name+"/color", p.within(".value-panel")
	p.click("New key")
	p.fill("Key", key)
	p.within("dialog").fill("Value", "blue")
	p.confirm("Create")
	panel.see(key, "blue")

	p.open("#/cluster")
	p.row("m0").see("Ready")
	p.click("Add member")
	p.see("witan --cluster-key cluster.key")
	p.confirm("Close")
	p.click("Backup")
	p.download("Download")

	p.open("#/users")
	p.see("Enabled", "root by password")
	p.click("New role")
	p.fill("Name", name)
	p.submitDialog("Add role")
	for _, access := range []string{"Read", "Write"} {
		p.click("Grant to " + name)
		p.fill("Keys", "/"+name+"/*")
		p.choose("Access", access)
		p.submitDialog("Grant")
	}
	p.click("New user")
	p.fill("Name", name)
	p.fillNewPassword("Password", aliceSecret)
	p.within(".role-choice").click(name)
	p.submitDialog("Add user")
	p.shot("users-init-" + name)

	// The page of users may still be reloading its list, which v3 refuses with 400 once the credentials are gone.
	p.open("#/keys?api=v2&key=" + key)
	panel.see(key, "blue")
	p.click("Sign out")
	p.signInAs(name, aliceSecret)
	p.open("#/keys?api=v2&key=" + key)
	panel.click("Edit")
	panel.fill("Value", "green")
	panel.click("Review and save")
	p.confirm("Save")
	panel.click("History")
	p.within(".versions").see("Changed "+name, "Created root")
}
