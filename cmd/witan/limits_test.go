package main

import (
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

func TestOneClientGetsTheWholeLimit(t *testing.T) {
	t.Parallel()
	for _, limit := range []string{"--max-watches=40", "--max-connections=40"} {
		m := startProcess(t, t.TempDir(), append(urlFlags("a", freeURL(t), freeURL(t)), limit)...)
		certClient{http.DefaultClient, t}.await("GET", m.url+"/v2/keys", "200 OK")
		for i := 1; i <= 41; i++ {
			resp, err := http.Get(m.url + "/v2/keys/w?wait=true&hidden=true")
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = resp.Body.Close() })
			if (resp.StatusCode == http.StatusOK) != (i <= 40) {
				t.Fatalf("%s: watch %d gets %s", limit, i, resp.Status)
			}
		}
	}
}

// TestLimitFlags exceeds the limits of a member, and the lower limits of a gateway.
func TestLimitFlags(t *testing.T) {
	t.Parallel()
	peer := freeURL(t)
	m := startProcess(t, t.TempDir(), append(urlFlags("a", freeURL(t), peer),
		"--max-key-bytes=20", "--max-key-depth=2", "--max-body-bytes=4096", "--max-header-bytes=20000", "--max-watches=2")...)
	g := startProcess(t, t.TempDir(), "--proxy=on", "--initial-cluster=a="+peer, "--max-body-bytes=1024", "--max-header-bytes=1024", "--max-watches=1")
	c := certClient{http.DefaultClient, t}
	c.await("GET", g.url+"/v2/keys", "200 OK")
	x := func(n int) string { return strings.Repeat("x", n) }
	for _, tt := range [][4]string{
		{"PUT", m.url + "/v2/keys/a/" + x(17), "", "201 Created"},
		{"PUT", m.url + "/v2/keys/a/" + x(18), "", "21 bytes, more than --max-key-bytes 20"},
		{"POST", m.url + "/v2/keys/a", "", "23 bytes, more than --max-key-bytes 20"},
		{"PUT", m.url + "/v2/keys/a/b/c", "", "3 parts, more than --max-key-depth 2"},
		{"POST", m.url + "/v2/batch", `{"ops":[{"op":"set","key":"/a/b/c","value":"1"}]}`, "--max-key-depth 2"},
		{"DELETE", m.url + "/v2/keys/a/b/c", "", "Key not found"},
		{"POST", m.url + "/v2/batch", x(4097), "--max-body-bytes 4096"},
		{"POST", g.url + "/v2/batch", x(1025), "--max-body-bytes 1024"},
		{"POST", m.url + "/v2/queues/q/jobs", x(4097), "--max-body-bytes 4096"},
		{"PUT", m.url + "/v2/keys/a?raw=true", x(4097), "--max-body-bytes 4096"},
		{"PUT", m.url + "/v2/keys/a", x(4097), "http: POST too large"},
		{"POST", g.url + "/v2/members", x(1025), "http: POST too large"},
	} {
		if got := c.try(tt[0], tt[1], tt[2]); !strings.Contains(got, tt[3]) {
			t.Errorf("%s %s: got %s, want %s", tt[0], tt[1], got, tt[3])
		}
	}
	c.await("GET", m.url+"/version?"+x(30_000), "431 Request")
	c.await("GET", g.url+"/version?"+x(10_000), "431 Request")

	watch := func(target string) (body io.Closer) {
		poll.Until(t, target+" is admitted", func() bool {
			resp, err := c.Get(target)
			if err != nil {
				t.Fatal(err)
			}
			body = resp.Body
			t.Cleanup(func() { _ = resp.Body.Close() })
			return resp.StatusCode == http.StatusOK
		})
		return body
	}
	const parked, inHandler, short = "/v2/keys/w?wait=true", "/v2/keys/w?wait=true&hidden=true", "/v2/events?wait=true&since=4"
	first, second := watch(g.url+parked), watch(m.url+inHandler)
	c.await("GET", g.url+short, "--max-watches is 1")
	c.await("GET", m.url+short, "--max-watches is 2")
	c.await("GET", m.url+"/v2/keys", "200 OK")
	_, _ = first.Close(), second.Close()
	watch(m.url + parked)
	watch(m.url + parked)
}

// TestRatePerUser takes the users from certificates.
func TestRatePerUser(t *testing.T) {
	t.Parallel()
	ca := tlstest.NewCA(t)
	m := startProcess(t, t.TempDir(), slices.Concat(certFlags("", ca, ca.Issue("a")),
		[]string{"--listen-client-urls=https://127.0.0.1:0", "--max-request-rate=3", "--bcrypt-cost=4"})...)
	root, alice := newCertClient(t, ca, ca.Issue("root")), newCertClient(t, ca, ca.Issue("alice"))
	for _, user := range []string{"root", "alice"} {
		if got := root.try("PUT", m.url+"/v2/auth/users/"+user, `{"user":"`+user+`","password":"secret"}`); !strings.HasPrefix(got, "201") {
			t.Fatal(got)
		}
	}
	root.await("GET", m.url+"/v2/keys", "address 127.0.0.1 sends too many")
	root.await("PUT", m.url+"/v2/auth/enable", "200 OK")
	alice.await("GET", m.url+"/v2/keys", `429 Too Many Requests {"errorCode":300,"message":"Raft Internal Error","cause":"user alice sends`)
	for _, got := range []string{root.try("GET", m.url+"/v2/keys", ""), alice.try("GET", m.url+"/livez", "")} {
		if !strings.HasPrefix(got, "200") {
			t.Error(got)
		}
	}
}

// TestTimeoutFlags sets one timeout to its minimum and the others to an hour. The connection must
// be closed before the default timeout.
func TestTimeoutFlags(t *testing.T) {
	t.Parallel()
	for name, sent := range map[string]string{
		"header": "GET /livez HTTP/1.1\r\n",
		"body":   "PUT /v2/keys/a HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\nvalue",
		"idle":   "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n",
	} {
		m := startProcess(t, t.TempDir(), "--header-timeout=1h", "--body-timeout=1h", "--idle-timeout=1h", "--"+name+"-timeout=100ms")
		conn, err := net.Dial("tcp", address(m.url))
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.SetDeadline(time.Now().Add(29 * time.Second))
		_, _ = io.WriteString(conn, sent)
		if _, err := io.ReadAll(conn); os.IsTimeout(err) {
			t.Errorf("--%s-timeout has not ended the connection", name)
		}
		_ = conn.Close()
	}
}
