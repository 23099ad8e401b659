package httpapi_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// frontend is an address at which a member is reached, directly or through a gateway.
type frontend struct {
	name    string
	address string
	member  *member
}

// memberAndGateway returns one member's own port, and a gateway in front of a second,
// identical member.
func memberAndGateway(t *testing.T, grace time.Duration) []frontend {
	t.Helper()
	direct, behind := newMember(t), newMember(t)
	c := httpapi.Config{BodyGrace: grace, CORS: []string{"http://page"}}
	return []frontend{
		{"member", apitest.Serve(t, direct, c), direct},
		{"gateway", apitest.ServeGatewayWith(t, gateway.Config{BodyGrace: grace}, "http://"+apitest.Serve(t, behind, c)), behind},
	}
}

// sendRaw sends text, half-closes the connection, and returns the whole response.
func sendRaw(t *testing.T, address, text string) string {
	t.Helper()
	c := apitest.OpenConn(t, address)
	defer c.HangUp()
	if _, err := io.WriteString(c, text); err != nil {
		t.Fatal(err)
	}
	if err := c.Conn.(interface{ CloseWrite() error }).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	answer, err := io.ReadAll(c.Reader)
	if err != nil {
		t.Errorf("%q: %v", text, err)
	}
	return string(answer)
}

// varyingHeaders returns the headers that may differ between two responses for one path. A report has
// the time and the memory in use.
func varyingHeaders(path string) []string {
	if path == "/v2/cluster" {
		return []string{"Date", "Content-Length"}
	}
	return []string{"Date"}
}

// sortHead sorts the headers of a response and drops those that vary, so that responses can be compared.
func sortHead(path, answer string) string {
	head, body, _ := strings.Cut(answer, "\r\n\r\n")
	lines := strings.Split(head, "\r\n")
	for _, name := range varyingHeaders(path) {
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, name+": ") })
	}
	slices.Sort(lines[1:])
	return strings.Join(lines, "\n") + "\n\n" + body
}

// TestGatewayAnswersLikeMember sends the same requests to a member and to a gateway, and expects
// identical responses. The client half-closes after each request.
func TestGatewayAnswersLikeMember(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const form = "Content-Type: application/x-www-form-urlencoded\r\n"
		heads := []string{
			"PUT /v2/keys/a HTTP/1.1\r\n" + form + "Content-Length: 7\r\nHost: x\r\n\r\nvalue=1",
			"PUT /v2/keys/a HTTP/1.1\r\n" + form + "Transfer-Encoding: chunked\r\nHost: x\r\n\r\n7\r\nvalue=2\r\n0\r\n\r\n",
			"PUT /v2/keys/a HTTP/1.1\r\n" + form + "Content-Length: 99\r\nHost: x\r\n\r\nvalue=3",
			"PUT /v2/keys/a HTTP/1.1\r\n" + form + "Transfer-Encoding: chunked\r\nHost: x\r\n\r\n7\r\nvalue=4\r\n",
			"PUT /v2/keys/a HTTP/1.1\r\n" + form + "Transfer-Encoding: chunked\r\nHost: x\r\n\r\nzz\r\nvalue=5\r\n",
			"PUT /v2/keys/a HTTP/1.1\r\n" + form + "Content-Length: 7\r\nTransfer-Encoding: chunked\r\nHost: x\r\n\r\n7\r\nvalue=5\r\n0\r\n\r\n",
			"PUT /v2/keys/a HTTP/1.1\r\nContent-Type: application/json\r\nContent-Length: 2\r\nHost: x\r\n\r\n{}",
			"PUT /v2/keys/a HTTP/1.0\r\n" + form + "Content-Length: 7\r\n\r\nvalue=6",
			"PUT /v2/keys/b?value=Server=db1;Database=app HTTP/1.1\r\nHost: x\r\n\r\n",
			"PUT /v2/keys/b HTTP/1.1\r\n" + form + "Content-Length: 29\r\nHost: x\r\n\r\nvalue=Server=db1;Database=app",
			"PUT /v2/keys/b?value=%zz HTTP/1.1\r\nHost: x\r\n\r\n",
			"POST /v2/keys/q HTTP/1.1\r\n" + form + "Content-Length: 7\r\nHost: x\r\n\r\nvalue=1",
			"GET /v2/keys/a HTTP/1.1\r\nHost: x\r\nOrigin: http://page\r\n\r\n",
			"GET /v2/keys/a HTTP/1.1\r\nHost: x\r\n" + form + "Content-Length: 7\r\n\r\nvalue=1",
			"GET /v2/keys/?recursive=true HTTP/1.1\r\nHost: x\r\n\r\n",
			"GET /v2/keys/a?wait=true&waitIndex=4 HTTP/1.1\r\nHost: x\r\n\r\n",
			"GET /v2/keys/a?wait=true&waitIndex=1;2 HTTP/1.1\r\nHost: x\r\n\r\n",
			"GET /v2/keys/a?wait=maybe HTTP/1.1\r\nHost: x\r\n\r\n",
			"GET /v2/keys/a HTTP/1.1\r\n\r\n",
			"GET /v2/keys/%zz HTTP/1.1\r\nHost: x\r\n\r\n",
			"GET /v2/nothing HTTP/1.1\r\nHost: x\r\n\r\n",
			"DELETE /v2/keys/a HTTP/1.1\r\nHost: x\r\n" + form + "Content-Length: 11\r\n\r\nprevValue=x",
			"DELETE /v2/keys/a HTTP/1.1\r\nHost: x\r\n\r\n",
			"OPTIONS /v2/keys/a HTTP/1.1\r\nHost: x\r\nOrigin: http://page\r\n\r\n",
			"PATCH /v2/keys/a HTTP/1.1\r\nHost: x\r\n\r\n",
			"POST /v2/members HTTP/1.1\r\nHost: x\r\nContent-Type: text/plain\r\nContent-Length: 2\r\n\r\n{}",
		}
		for _, path := range routes(t) {
			if path == "/v2/traffic" {
				path += "?duration=100ms" // after a second, a half-close counts as a disconnect
			}
			heads = append(heads, "HEAD "+path+" HTTP/1.1\r\nHost: x\r\n\r\n", "PATCH "+path+" HTTP/1.1\r\nHost: x\r\n\r\n")
		}
		frontends := memberAndGateway(t, 0)
		for _, text := range heads {
			want, got := sendRaw(t, frontends[0].address, text), sendRaw(t, frontends[1].address, text)
			path := strings.Fields(text)[1]
			if diff := cmp.Diff(sortHead(path, want), sortHead(path, got)); diff != "" || want == "" {
				t.Errorf("%q: (-member +gateway)\n%s", text, diff)
			}
		}
	})
}

// routes lists paths, one at least for each of the server's routes.
func routes(t *testing.T) (paths []string) {
	t.Helper()
	for _, r := range newServer(t, newMember(t), httpapi.Config{}).Routes().Routes() {
		paths = append(paths, strings.Replace(r.Pattern, "*", "leader", 1))
	}
	return append(paths, "/v2/keys/a", "/v2/nothing")
}

// someRoutes is routes, reduced under -short to one path of each kind.
func someRoutes(t *testing.T) []string {
	t.Helper()
	if testing.Short() {
		return []string{"/v2/keys/a", "/v2/batch", "/v2/members", "/readyz", "/v2/nothing", "/v3/kv/put"}
	}
	// The many paths of v3's users are served alike.
	return slices.DeleteFunc(routes(t), func(path string) bool { return strings.HasPrefix(path, "/v3/auth/") && path != "/v3/auth/status" })
}

// unfinished are bodies that end too early, with their headers.
var unfinished = map[string]string{
	"short":       "Content-Length: 123\r\n\r\nvalue=1",
	"none":        "Content-Length: 123\r\n\r\n",
	"chunked":     "Transfer-Encoding: chunked\r\n\r\n7\r\nvalue=1\r\n",
	"half a size": "Transfer-Encoding: chunked\r\n\r\n7",
}

// TestTruncatedBody sends truncated bodies with every route, method and media type. Each request
// must be rejected without effect.
func TestTruncatedBody(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for _, d := range memberAndGateway(t, 0) {
		set(d.member, "/a", "kept")
		_, before, _ := d.member.st.Digest()
		for _, path := range someRoutes(t) {
			for _, method := range []string{"GET", "PUT", "POST", "DELETE", "PATCH", "OPTIONS"} {
				for name, rest := range unfinished {
					if strings.Contains(rest, "chunked") && route.Of(httptest.NewRequest(method, path, nil)).Streams {
						continue // the requests of a stream are served as they come
					}
					for _, contentType := range []string{"", "Content-Type: application/json\r\n", "Content-Type: application/x-www-form-urlencoded\r\n"} {
						answer := sendRaw(t, d.address, method+" "+path+" HTTP/1.1\r\nHost: x\r\n"+contentType+rest)
						expectRejection(t, answer, 400, "the body of the request did not arrive", d.name, method, path, name, contentType)
					}
				}
			}
		}
		if _, after, _ := d.member.st.Digest(); after != before {
			t.Errorf("%s: something was done: the index went from %d to %d", d.name, before, after)
		}
	}
}

// TestSlowBody stalls in the middle of a body until the server gives up.
func TestSlowBody(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		for _, d := range memberAndGateway(t, 20*time.Millisecond) {
			for _, path := range someRoutes(t) {
				for _, method := range []string{"GET", "POST", "PATCH"} {
					c := apitest.OpenConn(t, d.address)
					if _, err := io.WriteString(c, method+" "+path+" HTTP/1.1\r\nHost: x\r\n"+unfinished["short"]); err != nil {
						t.Fatal(err)
					}
					answer, err := io.ReadAll(c.Reader) // to the connection's end
					if err != nil {
						t.Errorf("%s: %s %s: %v", d.name, method, path, err)
					}
					expectRejection(t, string(answer), 408, "the body of the request took too long", d.name, method, path)
				}
			}
		}
	})
}

// expectRejection expects an error of v2 or, below /v3, of v3, with "Connection: close".
func expectRejection(t *testing.T, answer string, status int, cause string, what ...string) {
	t.Helper()
	head, body, _ := strings.Cut(answer, "\r\n\r\n")
	var e struct {
		ErrorCode int
		Cause     string
		Message   string
		Code      int
	}
	err := json.Unmarshal([]byte(body), &e)
	explained := e.ErrorCode == 209 && strings.HasPrefix(e.Cause, cause)
	if slices.ContainsFunc(what, func(s string) bool { return strings.HasPrefix(s, "/v3") }) {
		explained = e.Code != 0 && strings.HasPrefix(e.Message, cause)
	}
	if err != nil || !strings.HasPrefix(head, fmt.Sprintf("HTTP/1.1 %d ", status)) ||
		!strings.Contains(head, "\r\nConnection: close") || !explained {
		t.Errorf("%q: got %q", what, answer)
	}
}

// TestHead checks that HEAD returns the same headers as GET on every route.
func TestHead(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for _, d := range memberAndGateway(t, 0) {
		set(d.member, "/a", "1")
		for _, path := range append(routes(t), "/v2/keys/a?quorum=true", "/v2/members") {
			get, _ := apitest.Request(t, d.address, "GET", path, "")
			head, body := apitest.Request(t, d.address, "HEAD", path, "")
			for _, name := range varyingHeaders(path) {
				get.Header.Del(name)
				head.Header.Del(name)
			}
			if path == "/v2/backup" { // net/http adds the length to a short backup
				get.Header.Del("Content-Length")
				head.Header.Del("Content-Length")
			}
			if diff := cmp.Diff(get.Header, head.Header); diff != "" || get.StatusCode != head.StatusCode || body != "" {
				t.Errorf("%s: %s: GET %s, HEAD %s %q (-GET +HEAD)\n%s", d.name, path, get.Status, head.Status, body, diff)
			}
		}
	}
}
