package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/util/pemfile"
)

// keyDir is the directory of an operator who has run witan init.
type keyDir struct {
	t    *testing.T
	path string
}

func (d keyDir) command(script string, args ...string) *exec.Cmd {
	cmd := exec.Command("sh", slices.Concat([]string{"-ec", script + ` "$@"`, "sh"}, args)...)
	cmd.Dir = d.path
	return cmd
}

func (d keyDir) run(script string, args ...string) string {
	d.t.Helper()
	out, err := d.command(script, args...).CombinedOutput()
	if err != nil {
		d.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// client returns a client without a certificate that makes a handshake for each request.
func (d keyDir) client(caFile string) certClient {
	cas, _, err := pemfile.Authorities(filepath.Join(d.path, caFile))
	if err != nil {
		d.t.Fatal(err)
	}
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pemfile.Pool(cas)}}
	return certClient{&http.Client{Timeout: testTimeout, Transport: transport}, d.t}
}

// writeDuring writes to both APIs at each URL while step runs, and a little longer. No request may fail.
func (c certClient) writeDuring(urls []string, password string, step func()) {
	ctx, stop := context.WithCancel(c.t.Context())
	var writers sync.WaitGroup
	defer writers.Wait()
	defer stop()
	var rounds atomic.Int64
	for _, u := range urls {
		u = strings.Replace(u, "//", "//root:"+password+"@", 1)
		writers.Go(func() {
			for ; ctx.Err() == nil && !c.t.Failed(); rounds.Add(1) {
				for _, got := range []string{c.try("PUT", u+"/v2/keys/k?value=v", ""), c.try("POST", u+"/v3/kv/put", `{"key":"aw=="}`)} {
					if !strings.HasPrefix(got, "20") {
						c.t.Errorf("%s: %s", u, got)
					}
				}
			}
		})
	}
	step()
	enough := rounds.Load() + 20
	poll.Until(c.t, "writes go on", func() bool { return rounds.Load() > enough || c.t.Failed() })
	c.t.Log(2*rounds.Load(), "writes")
}

// TestE2EReplaceClusterKey follows docs/security.md with three members and a gateway.
func TestE2EReplaceClusterKey(t *testing.T) {
	t.Parallel()
	binaries.Program(t, "curl")
	binaries.Program(t, "etcdctl")
	d, first := keyDir{t, t.TempDir()}, freeHTTPS(t)
	var members []*process
	for i, peer := range []string{first, freeHTTPS(t), freeHTTPS(t)} {
		flags := append(urlFlags(fmt.Sprint("m", i), freeHTTPS(t), peer), "--bcrypt-cost=4")
		if i == 0 {
			d.run("witan init", flags...)
		} else {
			flags = append(flags, "--join", first)
		}
		members = append(members, launchCommand(t, d.command(fmt.Sprintf("cp cluster.key %d.key; exec witan --cluster-key %[1]d.key", i), flags...)))
	}
	urls := ready(t, members)
	const signGateway = "witan cert gateway --cluster-key cluster.key --tls-san 127.0.0.1; mv gateway.key g.key; mv gateway.crt g.crt"
	d.run("witan cert root --cluster-key cluster.key; cp ca.crt g-ca.crt; " + signGateway)
	gateway := launchCommand(t, d.command("exec witan --proxy on --proxy-refresh-interval 200 --peer-trusted-ca-file g-ca.crt --cert-file g.crt --key-file g.key",
		"--join", urls[0], "--listen-client-urls", freeHTTPS(t)))
	gateway.await(t)
	urls = append(urls, gateway.url)
	d.run("witan health --wait 1m --cluster-key cluster.key --endpoints", strings.Join(urls, ","))
	password := d.run(". ./root.env; cd /; witan health --wait 1m >/dev/null; etcdctl --dial-timeout 1m --command-timeout 1m put k v >/dev/null; echo $WITANCTL_PASSWORD")

	install := func(generation string, taken func(metrics string) bool, c certClient) {
		for i, m := range members {
			d.run(fmt.Sprintf("cp cluster.key %d.key", i))
			m.Await(t, "the member has "+generation, func() bool { return taken(c.try("GET", m.url+"/metrics", "")) })
		}
	}
	asRoot := "curl -fsS --cacert ca.crt --cert root.crt --key root.key " + urls[1] + "/v2/keys/k"
	d.run("witan rotate-key --cluster-key cluster.key")
	d.run("mkdir stray; cp 2.key stray; witan rotate-key --cluster-key stray/2.key; cp stray/2.key .") // a mistake, which the copy mends
	old, next := d.client("ca.crt"), d.client("new-ca.crt")
	members[2].Await(t, "the member has the stray key", func() bool { return strings.Contains(old.try("GET", urls[2]+"/metrics", ""), "generation 2") })
	old.writeDuring(urls, password, func() {
		install("both generations", func(metrics string) bool { return strings.Contains(metrics, "generation 2") }, next)
		d.run(signGateway)
		next.await("GET", gateway.url+"/version", "200 OK")
		d.run("cp new-ca.crt g-ca.crt")
		gateway.awaitLog(t, `"files":["g-ca.crt"]`)
	})
	d.run(asRoot)
	next.writeDuring(urls, password, func() {
		d.run("witan rotate-key --cluster-key cluster.key --finish")
		install("one generation", func(metrics string) bool {
			return strings.HasPrefix(metrics, "200") && !strings.Contains(metrics, "generation 1")
		}, next)
	})
	if d.command(asRoot).Run() == nil {
		t.Error("a certificate of the previous key is still root")
	}

	// The key alone sets root's password anew.
	d.run("echo anew | "+binaries.Binary(t, "witanctl")+" --timeout 1m --cluster-key cluster.key user passwd root --endpoints", urls[2])
	d.run("curl -fsS --cacert ca.crt -u root:anew", gateway.url+"/v2/keys/k")
	for _, m := range append(members, gateway) {
		if strings.Contains(m.Log(), password) {
			t.Error("a log has root's password")
		}
	}
}
