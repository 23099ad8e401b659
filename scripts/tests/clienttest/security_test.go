//go:build e2e && linux

package clienttest

import (
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

const password = "pä:ss w0rd"

// secureSite is a cluster with a cluster key, as witan init creates it.
type secureSite struct {
	t    *testing.T
	dir  string
	urls []string
}

// shell runs commands in the site's directory, as root of the cluster.
func (s secureSite) shell(script string) string {
	s.t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = s.dir
	cmd.Env = []string{"PATH=" + filepath.Dir(binaries.Binary(s.t, "witanctl")) + ":/usr/bin:/bin", "PASSWORD=" + password}
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

func newSecureSite(t *testing.T) secureSite {
	s := secureSite{t: t, dir: t.TempDir()}
	var firstPeer string
	for _, name := range []string{"a", "b", "c"} {
		url := "https://" + freeport.Address(t)
		peer := "https://" + freeport.Address(t)
		flags := []string{
			"--name", name, "--data-dir", name, "--cluster-key", "cluster.key", "--bcrypt-cost", "4",
			"--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
		}
		if firstPeer == "" {
			firstPeer = peer
			s.shell(binaries.Binary(t, "witan") + " init " + strings.Join(flags, " "))
		}
		cmd := exec.Command(binaries.Binary(t, "witan"), append(flags, "--join", firstPeer)...)
		cmd.Dir = s.dir
		launch.ForTest(t, cmd)
		s.urls = append(s.urls, url)
		s.shell("curl -fsS --noproxy '*' --cacert ca.crt --retry 60 --retry-delay 1 --retry-all-errors " + url + "/readyz")
	}
	s.shell(`. ./root.env
		witanctl role add app
		for path in '/app/*' '/locks/nightly/*' '/services/web/*' '/topics/news/*' '/elections/boss/*'; do witanctl role grant app --path "$path" --readwrite; done
		witanctl role grant app --path '/queues/mail/jobs/*' --write
		witanctl user add "app:$PASSWORD"
		witanctl user grant app --roles app
		witan cert app --cluster-key cluster.key
		mkdir other
		cd other
		witan init --key-only --address 127.0.0.1
		witan cert app --cluster-key cluster.key`)
	return s
}

func TestE2ETLSAndLimitedUser(t *testing.T) {
	t.Parallel()
	s := newSecureSite(t)
	file := func(name string) string { return filepath.Join(s.dir, name) }
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		p := startProgram(t, l, strings.Fields(s.shell(`. ./root.env; env | grep ^WITANCTL_`))...)
		reopen := func(a args) {
			t.Helper()
			p.do("close", nil).want(0)
			p.do("open", a).ok()
		}
		p.do("open", nil).ok()
		p.doOnceConnected("set", args{"key": "/secret", "value": "v"}, "")

		// The credentials of the environment belong to its endpoints.
		front := newProxy(t, newSite(t, procs.Config{Members: 1}).last().Client)
		reopen(args{"endpoints": []string{front.URL}})
		p.do("set", args{"key": "/k", "value": "v"}).ok()
		if front.signed.Load() > 0 {
			t.Error("root's password was sent to another endpoint")
		}

		reopen(args{"endpoints": s.urls, "ca_file": file("ca.crt"), "username": "app", "password": password})
		testLimitedUser(t, p)

		reopen(args{"endpoints": s.urls, "ca_file": file("ca.crt"), "cert_file": file("app.crt"), "key_file": file("app.key")})
		p.do("get", args{"key": "/app/color"}).want(p.name)
		p.do("get", args{"key": "/secret"}).fails("Auth")

		// The JDK withholds a certificate of a CA that the server does not ask for, and is then anonymous.
		reopen(args{"endpoints": s.urls, "ca_file": file("ca.crt"), "cert_file": file("other/app.crt"), "key_file": file("other/app.key")})
		if line, err := p.do("get", args{"key": "/app/color"}).Next(poll.Limit); line.Error != "Certificate" && line.Error != "Auth" {
			t.Errorf("with a foreign certificate: %s %s, %v", line.Error, line.Message, err)
		}

		reopen(args{"endpoints": s.urls, "ca_file": file("ca.crt"), "username": "app", "password": password})
		cache := filepath.Join(t.TempDir(), "cache")
		p.do("settings", args{"key": "/app", "cache": cache}).ok()
		for kind, a := range map[string]args{
			"Auth":        {"ca_file": file("ca.crt"), "username": "app", "password": "wrong-" + password},
			"Certificate": {"ca_file": file("other/ca.crt"), "username": "app", "password": password},
		} {
			a["endpoints"] = s.urls
			reopen(a)
			messages := p.do("set", args{"key": "/app/color", "value": "v"}).fails(kind) +
				p.do("lock", args{"name": "nightly"}).fails(kind) +
				p.do("settings", args{"key": "/app", "cache": cache}).fails(kind) // the cache must not hide the mistake
			if strings.Contains(messages+p.Log(), password) {
				t.Errorf("the password is shown: %s%s", messages, p.Log())
			}
		}
		message := p.do("open", args{"endpoints": []string{"https://app:hunter2@127.0.0.1:1"}}).fails("Other")
		if strings.Contains(message, "hunter2") {
			t.Errorf("the password is shown: %s", message)
		}

		// A follower reports a password that has been changed.
		s.shell(`. ./root.env; witanctl user add ` + p.name + `:first; witanctl user grant ` + p.name + ` --roles app`)
		p.do("open", args{"endpoints": s.urls, "ca_file": file("ca.crt"), "username": p.name, "password": "first"}).ok()
		p.do("settings", args{"key": "/app"}).ok()
		s.shell(`. ./root.env; witanctl user remove ` + p.name + `; witanctl set /app/other ` + p.name)
		p.reported("Auth")
	})
}

// The role has only patterns such as /app/*, which do not match the directory /app itself.
func testLimitedUser(t *testing.T, p *program) {
	p.do("set", args{"key": "/app/color", "value": "first"}).ok()
	p.do("list", args{"key": "/app"}).ok()
	watch := p.do("watch", args{"key": "/app"}).want("started")
	settings := p.do("settings", args{"key": "/app"}).ok()
	p.do("set", args{"key": "/app/color", "value": p.name}).ok()
	watch.want("set /app/color=" + p.name)
	settings.ok()
	wantText(t, p.do("get", args{"key": "/secret"}).fails("Auth"), "Insufficient credentials")
	p.do("watch", args{"key": "/secret"}).fails("Auth")

	p.do("lock", args{"name": "nightly"}).ok()
	p.do("lock", args{"name": "other"}).fails("Auth")
	p.do("campaign", args{"name": "boss", "value": p.name}).ok()
	p.do("observe", args{"name": "boss"}).want("started", p.name)
	p.do("register", args{"name": "web", "address": "a:1"}).ok()
	p.awaitPick("web", "a:1")
	messages := p.do("subscribe", args{"name": "news"}).want("started")
	p.do("publish", args{"name": "news", "value": "hello"}).ok()
	messages.want("hello")
	p.do("push", args{"name": "mail", "value": "job"}).ok() // without an idempotency record
	p.do("work", args{"name": "mail"}).fails("Auth")
}

// A client refuses a key that does not match its certificate. The server's rejection would look like an outage.
func TestE2EKeyOfAnotherCertificate(t *testing.T) {
	t.Parallel()
	s := secureSite{t: t, dir: t.TempDir()}
	s.shell(`for name in own other; do
		create() { kind=$1; shift; openssl req -x509 -nodes -subj /CN=app -keyout $name-$kind.key -out $name-$kind.crt -newkey "$@"; }
		create ec ec -pkeyopt ec_paramgen_curve:P-384
		create rsa rsa:2048
		create ed ed25519
	done`)
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		p := startProgram(t, l)
		open := func(certificate, key string) call {
			return p.do("open", args{"endpoints": []string{"127.0.0.1:1"}, "cert_file": s.dir + certificate, "key_file": s.dir + key})
		}
		for _, kind := range []string{"ec", "rsa", "ed"} {
			open("/own-"+kind+".crt", "/own-"+kind+".key").ok()
			open("/own-"+kind+".crt", "/other-"+kind+".key").fails("Certificate")
		}
	})
}

// The certificate is trusted, but it is for another host.
func TestE2ECertificateOfAnotherHost(t *testing.T) {
	t.Parallel()
	s := secureSite{t: t, dir: t.TempDir()}
	s.shell(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key -out tls.crt -subj /CN=other -addext subjectAltName=DNS:other.invalid`)
	certificate, err := tls.LoadX509KeyPair(s.dir+"/tls.crt", s.dir+"/tls.key")
	must(t, err)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request has arrived") }))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	working := newSite(t, procs.Config{Members: 1})
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		p := startProgram(t, l)
		p.do("open", args{"endpoints": []string{server.URL}, "ca_file": s.dir + "/tls.crt"}).ok()
		p.doOnceConnected("get", args{"key": "/k"}, "Certificate")
		p.do("open", args{"endpoints": []string{server.URL, working.last().Client}, "ca_file": s.dir + "/tls.crt"}).ok()
		p.do("set", args{"key": "/k", "value": "v"}).ok()
		wantText(t, p.reported("Certificate"), server.URL)
	})
}
