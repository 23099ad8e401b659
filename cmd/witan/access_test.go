package main

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// canary is a password that must not be found anywhere.
const canary = "c4n4ry-passw0rd"

// expect sends a request once; its response must contain want.
func (c certClient) expect(method, target, body, want string) {
	c.t.Helper()
	if got := c.try(method, target, body); !strings.Contains(got, want) || strings.Contains(got, canary) {
		c.t.Fatalf("%s %s: %.500s, want %s", method, target, got, want)
	}
}

// TestUsersOverTLS has a member with an audit log, and a gateway whose own
// certificate names root.
func TestUsersOverTLS(t *testing.T) {
	t.Parallel()
	ca, dir, peer := tlstest.NewCA(t), t.TempDir(), freeURL(t)
	auditFile := filepath.Join(dir, "audit.log")
	m := startProcess(t, filepath.Join(dir, "data"), slices.Concat(urlFlags("m", freeHTTPS(t), peer), certFlags("", ca, ca.Issue("m")),
		[]string{"--auth-guest=none", "--bcrypt-cost=4", "--audit-log", auditFile, "--enable-pprof", "--debug"})...)
	rootCert := ca.Issue("root", tlstest.ClientOnly)
	g := startProcess(t, t.TempDir(), slices.Concat(urlFlags("g", freeHTTPS(t), freeURL(t)), certFlags("", ca, ca.Issue("g")),
		[]string{"--proxy=on", "--initial-cluster", "m=" + peer, "--client-cert-file", rootCert.File, "--client-key-file", rootCert.KeyFile, "--debug"})...)
	as := func(credentials, base string) string { return strings.Replace(base, "//", "//"+credentials+"@", 1) }

	root, stranger := newCertClient(t, ca, rootCert), newCertClient(t, ca, ca.Issue("stranger", tlstest.ClientOnly))
	root.expect("PUT", m.url+"/v2/auth/users/root", `{"user":"root","password":"`+canary+`"}`, "201")
	root.expect("PUT", m.url+"/v2/auth/enable", "", "200")
	root.expect("GET", m.url+"/v2/auth/whoami", "", `"user":"root","method":"certificate"`)
	root.expect("GET", m.url+"/debug/pprof/", "", "goroutine")
	stranger.await("GET", g.url+"/v2/auth/whoami", `"user":"","method":"none"`)
	stranger.expect("GET", as(canary+":root", g.url)+"/v2/keys", "", "401")

	if err := os.Rename(auditFile, auditFile+".1"); err != nil {
		t.Fatal(err)
	}
	if err := m.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "a new audit log", func() bool { _, err := os.Stat(auditFile); return err == nil })
	stranger.expect("PUT", as("root:"+canary, g.url)+"/v2/keys//a?value=v", "", "201")
	stranger.expect("GET", as("root:not-"+canary, m.url)+"/v2/keys/a?wait=true", "", "401")
	newCertClient(t, ca, rootCert).expect("GET", m.url+"/v2/keys/a?wait=true&waitIndex=4", "", `"value":"v"`)
	root.expect("POST", m.url+"/v2/batch", `{"ops":[{"op":"delete","key":"/a"}]}`, "200")
	stranger.expect("GET", m.url+"/metrics", "", "200")
	g.Stop(t, syscall.SIGTERM)
	m.Stop(t, syscall.SIGTERM)

	want := []string{"GET /a [] by /root: denied 0", "GET /a [] by root/: ok 4", "POST  [/a] by root/: ok 5", "PUT /a [] by root/: ok 4"}
	if got := auditedRequests(t, auditFile); !slices.Equal(got, want) {
		t.Errorf("audited: %q, want %q", got, want)
	}
	if text, _ := os.ReadFile(auditFile); !bytes.Contains(text, []byte(`"claimedUser":"root","certificate":"CN=stranger"`)) {
		t.Errorf("the audit log does not name the certificate:\n%s", text)
	}
	if log := m.Log(); !strings.Contains(log, `"certificate":"CN=stranger","user":"root","attempts":1`) {
		t.Errorf("the wrong password is not logged:\n%s", log)
	}
	expectNoCanary(t, "the logs", m.Log()+g.Log())
	if err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		expectNoCanary(t, path, string(content))
		return err
	}); err != nil {
		t.Error(err)
	}
}

// auditedRequests returns a sorted summary of each line of an audit log.
func auditedRequests(t *testing.T, file string) (requests []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(text) {
		var e audit.Entry
		if err := json.Unmarshal(line, &e); err != nil || e.RequestID == "" || e.Address == "" || e.Time.IsZero() {
			t.Errorf("%s: %v", line, err)
		}
		requests = append(requests, fmt.Sprintf("%s %s %v by %s/%s: %s %d", e.Method, e.Key, e.Keys, e.User, e.ClaimedUser, e.Outcome, e.Index))
	}
	slices.Sort(requests)
	return requests
}

func expectNoCanary(t *testing.T, where, text string) {
	t.Helper()
	if strings.Contains(text, canary) || strings.Contains(text, base64.StdEncoding.EncodeToString([]byte("root:"+canary))) {
		t.Errorf("the password is in %s", where)
	}
}

func TestPrintConfigMasksPasswords(t *testing.T) {
	for _, args := range [][]string{
		{"--discovery", "https://me:" + canary + "@example.com/token", "--discovery-proxy", "me:" + canary + "@proxy:3128"},
		{"--discovery", "https://me:" + canary + "@[/token"},
		{"--discovery", "https://example.com/token", "--discovery-proxy", "socks://me:" + canary + "@proxy"},
	} {
		var out strings.Builder
		run(t.Context(), append(args, "--print-config"), nil, &out, &out)
		if text := out.String(); strings.Contains(text, canary) || !strings.Contains(text, "me:xxxxx@") {
			t.Errorf("%q:\n%s", args, text)
		}
	}
}
