package gateway

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// TestUnchanged compares what a member gets with what the client has sent.
func TestUnchanged(t *testing.T) {
	var head, body string
	member, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = member.Close() }()
	go func() {
		conn, err := member.Accept()
		if err != nil {
			return
		}
		defer func() { _ = conn.Close() }()
		r := bufio.NewReader(conn)
		for !strings.HasSuffix(head, "\r\n\r\n") {
			line, err := r.ReadString('\n')
			if err != nil {
				return
			}
			head += line
		}
		b := make([]byte, len("value=x%zz"))
		_, _ = io.ReadFull(r, b)
		body = string(b)
		fmt.Fprint(conn, "HTTP/1.1 201 Created\r\nX-Etcd-Index: 7\r\nConnection: X-Hop\r\nX-Hop: 1\r\n"+
			"Keep-Alive: timeout=5\r\nProxy-Authenticate: Basic\r\nContent-Length: 2\r\n\r\nok")
	}()
	g, base := startGateway(t, Config{}, "http://"+member.Addr().String())

	conn, err := net.Dial("tcp", strings.TrimPrefix(base, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	fmt.Fprint(conn, "PUT //v2/keys/a%2fb//c?x=1;ttl=5&y=%zz HTTP/1.1\r\nHost: some.name:99\r\nAuthorization: Basic abc\r\n"+
		"Via: 1.0 fred\r\nX-Forwarded-For: 10.0.0.1\r\nX-Forwarded-Proto: https\r\nX-Etcd-Index: 5\r\nConnection: X-Mine, Upgrade, close\r\nX-Mine: 1\r\n"+
		"Upgrade: x\r\nKeep-Alive: 1\r\nProxy-Authorization: p\r\nTe: trailers\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n"+
		"a\r\nvalue=x%zz\r\n0\r\n\r\n")
	var resp *http.Response
	for r := bufio.NewReader(conn); resp == nil || resp.StatusCode == http.StatusContinue; {
		if resp, err = http.ReadResponse(r, nil); err != nil {
			t.Fatal(err)
		}
	}
	defer func() { _ = resp.Body.Close() }()
	got, _ := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusCreated || string(got) != "ok" || resp.Header.Get("X-Etcd-Index") != "7" {
		t.Errorf("answer: %v %s", resp, got)
	}
	for _, name := range []string{"X-Hop", "Keep-Alive", "Proxy-Authenticate"} {
		if resp.Header.Get(name) != "" {
			t.Errorf("the client got the header %s", name)
		}
	}
	want := "PUT //v2/keys/a%2fb//c?x=1;ttl=5&y=%zz HTTP/1.1\r\nHost: some.name:99\r\nContent-Length: 10\r\nAuthorization: Basic abc\r\n" +
		"Via: 1.0 fred\r\nVia: 1.1 " + g.name + "\r\nX-Etcd-Index: 5\r\nX-Forwarded-For: 10.0.0.1, 127.0.0.1\r\nX-Forwarded-Proto: https\r\n\r\n"
	if head != want || body != "value=x%zz" {
		t.Errorf("the member got\n%q\n%q, want\n%q", head, body, want)
	}
}

// TestBody sends bodies at the size limit and above it.
func TestBody(t *testing.T) {
	member := startBackend(t, func(w http.ResponseWriter, r *http.Request) {
		n, _ := io.Copy(io.Discard, r.Body)
		fmt.Fprint(w, n)
	})
	_, base := startGateway(t, Config{}, member.URL)
	for _, tc := range []struct {
		size   int
		status int
		body   string
	}{
		{httpserver.MaxBodyBytes, 200, "10485760"},
		{httpserver.MaxBodyBytes + 1, 400, `{"errorCode":210,"message":"Invalid POST form","cause":"http: POST too large","index":0}` + "\n"},
	} {
		for _, chunked := range []bool{false, true} {
			var body io.Reader = bytes.NewReader(make([]byte, tc.size))
			if chunked {
				body = io.MultiReader(body)
			}
			req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, base+"/v2/keys/a", body)
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("Expect", "100-continue") // so that the client is not cut off while sending
			if status, got := send(t, req); status != tc.status || got != tc.body {
				t.Errorf("%d bytes, chunked %t: %d %s", tc.size, chunked, status, got)
			}
		}
	}
	if n := member.asked.Load(); n != 2 {
		t.Errorf("the member was asked %d times", n)
	}
}

// A read-only gateway forwards only GET and HEAD.
func TestReadOnly(t *testing.T) {
	member := startBackend(t, echo)
	_, base := startGateway(t, Config{ReadOnly: true}, member.URL)
	for _, method := range []string{"PUT", "POST", "DELETE", "PATCH", "OPTIONS"} {
		if status, body := send(t, newRequest(t, method, base+"/v2/keys/a", "")); status != 501 || !strings.Contains(body, "--proxy readonly") {
			t.Errorf("%s: %d %q", method, status, body)
		}
	}
	if n := member.asked.Load(); n != 0 {
		t.Errorf("the member was asked %d times", n)
	}
	for method, want := range map[string]string{"GET": "GET ", "HEAD": ""} {
		if status, body := send(t, newRequest(t, method, base+"/v2/keys/a", "")); status != 200 || body != want {
			t.Errorf("%s: %d %q", method, status, body)
		}
	}
}

// TestOwnPaths requests the routes that the gateway serves itself.
func TestOwnPaths(t *testing.T) {
	member := startBackend(t, echo)
	g, base := startGateway(t, Config{}, member.URL)
	const ok = `{"status":"ok"}` + "\n"
	endpoints := `{"endpoints":["` + member.URL + `"]}` + "\n"
	for _, tc := range []struct {
		method, path string
		status       int
		body         string
	}{
		{"GET", "/v2/config/local/proxy", 200, endpoints},
		{"PUT", "/v2/config/local/proxy", 405, "Method Not Allowed\n"},
		{"GET", "/livez", 200, ok},
		{"GET", "/readyz", 200, ok},
		{"HEAD", "/readyz", 200, ""},
		{"POST", "/readyz", 405, "Method Not Allowed\n"},
		{"GET", "/livez/serializable_read", 200, "ok\n"},
		{"GET", "/readyz/members?verbose", 200, "[+]members ok\nok\n"},
		{"GET", "/readyz/linearizable_read", 200, "GET "},
		{"GET", "/health", 200, "GET "},
		{"GET", "/v2/config/local/proxy/", 200, "GET "},
		{"OPTIONS", "/v2/keys/a", 200, "OPTIONS "},
	} {
		if status, body := send(t, newRequest(t, tc.method, base+tc.path, "")); status != tc.status || body != tc.body {
			t.Errorf("%s %s: %d %q", tc.method, tc.path, status, body)
		}
	}
	setEndpoints(g)
	for path, want := range map[string]string{
		"/livez":                 "200 " + ok,
		"/readyz":                `503 {"status":"failed","reasons":["no member is known yet"]}` + "\n",
		"/v2/config/local/proxy": "200 {\"endpoints\":[]}\n",
	} {
		status, body := send(t, newRequest(t, "GET", base+path, ""))
		if got := fmt.Sprint(status, " ", body); got != want {
			t.Errorf("%s: %s", path, got)
		}
	}
}

// A member that advertises the gateway's address causes an error, not a loop.
func TestLoop(t *testing.T) {
	g, base := startGateway(t, Config{})
	setEndpoints(g, base)
	if status, body := send(t, newRequest(t, "GET", base+"/v2/keys/a", "")); status != 508 || !strings.Contains(body, "--advertise-client-urls") {
		t.Errorf("%d %s", status, body)
	}
}

// The gateway's CORS setting, if it has one, overrides that of the members.
func TestCORS(t *testing.T) {
	member := startBackend(t, func(w http.ResponseWriter, r *http.Request) {
		httpserver.CORS{"*"}.Allow(w.Header(), r)
	})
	for _, tc := range []struct {
		cors         []string
		origin, want string
	}{
		{nil, "http://a", "*"},
		{[]string{"http://a"}, "http://a", "http://a"},
		{[]string{"http://a"}, "http://b", ""},
		{[]string{"*"}, "http://b", "*"},
	} {
		_, base := startGateway(t, Config{CORS: tc.cors}, member.URL)
		for _, method := range []string{"GET", "OPTIONS"} {
			req := newRequest(t, method, base+"/v2/keys/a", "")
			req.Header.Set("Origin", tc.origin)
			resp, err := clientOf(t).Do(req)
			if err != nil {
				t.Fatal(err)
			}
			_ = resp.Body.Close()
			if got := strings.Join(resp.Header["Access-Control-Allow-Origin"], "+"); resp.StatusCode != http.StatusOK || got != tc.want {
				t.Errorf("%v, %s of %s: %d %q", tc.cors, method, tc.origin, resp.StatusCode, got)
			}
		}
	}
}
