package main

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/miekg/dns"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

var dnsFlags = []string{"--listen-dns", "127.0.0.1:0", "--dns-domain", "example.test", "--bcrypt-cost", "4"}

// awaitDNS waits until each process responds to a query for a service with want, an address or a response code.
func awaitDNS(t *testing.T, service, want string, processes ...*process) {
	t.Helper()
	for _, p := range processes {
		p.awaitLog(t, "listening for DNS queries on ")
		address := regexp.MustCompile(`listening for DNS queries on ([\d.:]+)`).FindStringSubmatch(p.Log())[1]
		poll.Until(t, service+" is "+want+" at "+address, func() bool {
			m, err := dns.Exchange(new(dns.Msg).SetQuestion(service+".service.example.test.", dns.TypeA), address)
			if err == nil && len(m.Answer) == 1 {
				return m.Answer[0].(*dns.A).A.String() == want
			}
			return err == nil && dns.RcodeToString[m.Rcode] == want
		})
	}
}

// change sends a request as root. A line has the method, the path, and a body or none.
func change(t *testing.T, p *process, lines ...string) {
	t.Helper()
	for _, line := range lines {
		parts := strings.SplitN(line+" ", " ", 3)
		req, err := http.NewRequestWithContext(t.Context(), parts[0], p.url+parts[1], strings.NewReader(strings.TrimSpace(parts[2])))
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(parts[1], "/v2/") {
			req.SetBasicAuth("root", "secret")
		}
		if status, body := do(t, req); status/100 != 2 {
			t.Fatalf("%s: %d %s", line, status, body)
		}
	}
}

// enableDNSUser enables auth, with a user dns who may read the service web.
var enableDNSUser = []string{
	`PUT /v2/auth/users/root {"user":"root","password":"secret"}`,
	`PUT /v2/auth/roles/dns {"role":"dns","permissions":{"kv":{"read":["/services/web/*"]}}}`,
	`PUT /v2/auth/users/dns {"user":"dns","password":"pw","roles":["dns"]}`,
	`PUT /v2/auth/enable`,
}

func TestDNSFollowsKeysAndPermissions(t *testing.T) {
	t.Parallel()
	peers, password := freeURL(t), filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("pw\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	gateway := startProcess(t, t.TempDir(), append(dnsFlags, "--proxy=on", "--initial-cluster", "default="+peers,
		"--dns-user", "dns", "--dns-password-file", password)...)
	awaitDNS(t, "web", "SERVFAIL", gateway)
	member := startProcess(t, t.TempDir(), append(append(dnsFlags, clientFlags(t)...), "--dns-user", "dns",
		"--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers)...)
	awaitDNS(t, "web", "NXDOMAIN", member, gateway)

	change(t, member, "PUT /v2/keys/services/web/a?value=10.0.0.1:80", "PUT /v2/keys/services/db/a?value=10.0.0.2:80")
	awaitDNS(t, "db", "10.0.0.2", member, gateway)
	change(t, member, enableDNSUser...)
	awaitDNS(t, "db", "NXDOMAIN", member, gateway)
	awaitDNS(t, "web", "10.0.0.1", member, gateway)
	change(t, member, `PUT /v2/auth/users/dns {"user":"dns","revoke":["dns"]}`)
	awaitDNS(t, "web", "REFUSED", member, gateway)
	change(t, member, `PUT /v2/auth/users/dns {"user":"dns","grant":["dns"]}`)
	awaitDNS(t, "web", "10.0.0.1", member, gateway)
	if metrics, _ := tryGet(t, gateway.url+"/metrics"); !regexp.MustCompile(`witan_dns_queries_total\{result="refused"\} [1-9]`).MatchString(metrics) {
		t.Error("the gateway has not counted its refusals")
	}

	member.Stop(t, syscall.SIGKILL)
	awaitDNS(t, "web", "10.0.0.1", gateway)
	gateway.Stop(t, syscall.SIGTERM)
	gateway.awaitLog(t, "witan has stopped")
}

func TestDNSWhileOnlyV3HasAuth(t *testing.T) {
	t.Parallel()
	member := startProcess(t, t.TempDir(), append([]string{"--dns-user", "dns"}, dnsFlags...)...)
	change(t, member, "PUT /v2/keys/services/web/a?value=10.0.0.1:80")
	awaitDNS(t, "web", "10.0.0.1", member)
	change(t, member, `POST /v3/auth/user/add {"name":"root","password":"secret"}`, `POST /v3/auth/role/add {"name":"root"}`,
		`POST /v3/auth/user/grant {"user":"root","role":"root"}`, `POST /v3/auth/enable {}`)
	awaitDNS(t, "web", "REFUSED", member)
	if metrics, _ := tryGet(t, member.url+"/metrics"); !strings.Contains(metrics, "witan_dns_refusing 1") {
		t.Error("the metrics do not say that DNS refuses")
	}
	asRoot := strings.Replace(member.url, "//", "//root:secret@", 1)
	change(t, &process{url: asRoot}, `POST /v3/auth/user/add {"name":"dns","password":"x"}`, `POST /v3/auth/user/grant {"user":"dns","role":"root"}`)
	awaitDNS(t, "web", "10.0.0.1", member)
	change(t, member, "DELETE /v2/auth/unified")
	awaitDNS(t, "web", "REFUSED", member)
	member.awaitLog(t, "no service may be read: auth is enabled only in the v3 API")
}
