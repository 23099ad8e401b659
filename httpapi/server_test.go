package httpapi_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/goleak"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// blockingMember is a member whose writes block until release is closed.
type blockingMember struct {
	*member
	entered, release chan struct{}
}

func (g *blockingMember) Do(ctx context.Context, c store.Command, seen uint64) (cluster.Answer, error) {
	g.entered <- struct{}{}
	select {
	case <-g.release:
		return g.member.Do(ctx, c, seen)
	case <-ctx.Done():
		return cluster.Answer{}, fmt.Errorf("%w: %w", cluster.ErrStopped, ctx.Err())
	}
}

// startBlockedWrite starts a server with one write in progress, whose response will
// come on the channel.
func startBlockedWrite(t *testing.T, m *member) (g *blockingMember, s *httpapi.Server, address string, answer chan string) {
	t.Helper()
	g = &blockingMember{m, make(chan struct{}), make(chan struct{})}
	s = httpapi.NewServer(g, httpapi.Config{Logger: zerolog.Nop()})
	l, err := net.Listen("tcp", freeport.Address(t)) // stays reserved after Close
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		if err := s.Serve(l); err != nil {
			t.Errorf("serve: %v", err)
		}
	})
	answer = make(chan string, 1)
	wg.Go(func() {
		c, err := apitest.Dial(t, l.Addr().String())
		if err != nil {
			t.Error(err)
			return
		}
		defer c.HangUp()
		resp, err := c.Do("PUT", "/v2/keys/a", "value=1", nil)
		if err != nil {
			answer <- "cut off"
			return
		}
		answer <- resp.Status
	})
	t.Cleanup(wg.Wait)
	<-g.entered
	return g, s, l.Addr().String(), answer
}

// Close ends the watches at once and lets writes finish.
func TestCloseDrains(t *testing.T) {
	m := newMember(t)
	before := goleak.IgnoreCurrent()
	defer poll.Until(t, "no goroutine is left", func() bool { return goleak.Find(before) == nil })
	g, s, address, answer := startBlockedWrite(t, m)
	c, err := apitest.Dial(t, address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.HangUp()
	watch, err := c.Do("GET", "/v2/keys/a?wait=true", "", nil)
	if err != nil {
		t.Fatal(err)
	}

	closed := make(chan error, 1)
	go func() { closed <- s.Close(context.Background()) }()
	if text, err := io.ReadAll(watch.Body); err != nil || len(text) > 0 {
		t.Errorf("the watch ended with %q, %v; want an empty body", text, err)
	}
	select {
	case err := <-closed:
		t.Errorf("closed before the write was through: %v", err)
	default:
	}
	close(g.release)
	if got := <-answer; got != "201 Created" {
		t.Errorf("the write in progress got %s", got)
	}
	if err := <-closed; err != nil {
		t.Errorf("close: %v", err)
	}
	if _, err := apitest.Dial(t, address); err == nil {
		t.Error("the server still accepts connections")
	}
}

// Close aborts the remaining requests when its context ends.
func TestCloseCutsOff(t *testing.T) {
	_, s, _, answer := startBlockedWrite(t, newMember(t))
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := s.Close(ctx); err == nil {
		t.Error("close does not say that it cut off a request")
	}
	if got := <-answer; got == "201 Created" {
		t.Error("the write went through")
	}
}

// A panic fails only its own request.
func TestPanic(t *testing.T) {
	var out simtest.Log
	m := newMember(t)
	address := apitest.Serve(t, m, httpapi.Config{Logger: zerolog.New(&out)})
	m.setPanics(true)
	resp, body := apitest.Request(t, address, "PUT", "/v2/keys/a", "value=secret")
	if resp.StatusCode != http.StatusInternalServerError || !strings.HasPrefix(body, `{"errorCode":300,`) {
		t.Errorf("got %s %s", resp.Status, body)
	}
	m.setPanics(false)
	if resp, _ := apitest.Request(t, address, "GET", "/v2/keys/", ""); resp.StatusCode != http.StatusOK {
		t.Errorf("afterwards: %s", resp.Status)
	}
	if log := out.String(); !strings.Contains(log, "told to panic") || !strings.Contains(log, "fixture_test.go") || strings.Contains(log, "secret") {
		t.Errorf("the log says %s", log)
	}
}

// The access log exists at debug level only and shows no parameters.
func TestAccessLog(t *testing.T) {
	for level, want := range map[zerolog.Level]bool{zerolog.DebugLevel: true, zerolog.InfoLevel: false} {
		var out simtest.Log
		address := apitest.Serve(t, newMember(t), httpapi.Config{Logger: zerolog.New(&out).Level(level)})
		apitest.Request(t, address, "PUT", "/v2/keys/a%0ab?prevExist=true", "value=secret")
		if want {
			poll.Until(t, "a line in the log", func() bool { return strings.Contains(out.String(), `"path":"/v2/keys/a\nb"`) })
		}
		log := out.String()
		if strings.Contains(log, "secret") || strings.Contains(log, "prevExist") || strings.Contains(log, `"status":404`) != want {
			t.Errorf("at level %v the log says %q", level, log)
		}
		// Streams pass through the recorder.
		c, err := apitest.Dial(t, address)
		if err != nil {
			t.Fatal(err)
		}
		if resp, err := c.Do("GET", "/v2/keys/a?wait=true&stream=true", "", nil); err != nil || resp.StatusCode != http.StatusOK {
			t.Errorf("a watch at level %v: %v", level, err)
		}
		c.HangUp()
	}
}

func TestCORS(t *testing.T) {
	const (
		methods = "POST, GET, OPTIONS, PUT, DELETE, PATCH"
		headers = "accept, content-type, authorization, if-match, if-none-match, last-event-id, x-etcd-index, x-request-id, traceparent, " +
			"grpc-metadata-hasleader, grpc-timeout, idempotency-key"
	)
	tests := []struct {
		allowed      []string
		origin, want string
	}{
		{nil, "http://a", ""},
		{[]string{"http://a"}, "http://a", "http://a"},
		{[]string{"http://a"}, "http://a.evil", ""},
		{[]string{"http://a"}, "", ""},
		{[]string{"http://b", "*"}, "http://a", "*"},
		{[]string{"*"}, "", "*"},
	}
	for _, tt := range tests {
		address := apitest.Serve(t, newMember(t), httpapi.Config{CORS: tt.allowed})
		for _, method := range []string{"GET", "OPTIONS", "PATCH"} {
			var given []string
			if tt.origin != "" {
				given = []string{"Origin: " + tt.origin}
			}
			resp, _ := apitest.Request(t, address, method, "/v2/keys/", "", given...)
			wantMethods, wantHeaders := methods, headers
			if tt.want == "" {
				wantMethods, wantHeaders = "", ""
			}
			h := resp.Header
			if h.Get("Access-Control-Allow-Origin") != tt.want || h.Get("Access-Control-Allow-Methods") != wantMethods ||
				h.Get("Access-Control-Allow-Headers") != wantHeaders {
				t.Errorf("%v, %s from %q: got %v", tt.allowed, method, tt.origin, h)
			}
		}
	}
}

// One server can serve several listeners.
func TestTwoListeners(t *testing.T) {
	s := httpapi.NewServer(newMember(t), httpapi.Config{})
	var wg sync.WaitGroup
	defer wg.Wait()
	defer func() { _ = s.Close(context.Background()) }()
	for range 2 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		wg.Go(func() {
			if err := s.Serve(l); err != nil {
				t.Errorf("serve: %v", err)
			}
		})
		if _, body := apitest.Request(t, l.Addr().String(), "GET", "/version", ""); body != `{"etcdserver":"2.3.8","etcdcluster":"2.3.0"}` {
			t.Errorf("got %s", body)
		}
	}
}

// Serve returns the error of a broken listener.
func TestBrokenListener(t *testing.T) {
	s := httpapi.NewServer(newMember(t), httpapi.Config{})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = l.Close()
	if err := s.Serve(l); err == nil {
		t.Error("no error")
	}
}

func TestLimits(t *testing.T) {
	address := apitest.Serve(t, newMember(t), httpapi.Config{})
	resp, body := apitest.Request(t, address, "PUT", "/v2/keys/a", "value="+strings.Repeat("x", 10<<20))
	want := `{"errorCode":210,"message":"Invalid POST form","cause":"http: POST too large","index":0}` + "\n"
	if resp.StatusCode != http.StatusBadRequest || body != want {
		t.Errorf("a form of more than 10 MiB: %s %s", resp.Status, body)
	}
	if resp, body := apitest.Request(t, address, "PUT", "/v2/keys/a", "value="+strings.Repeat("x", 1<<20+1)); resp.StatusCode != http.StatusRequestEntityTooLarge {
		t.Errorf("a value of more than 1 MiB: %s %s", resp.Status, body)
	}
	if resp, body := apitest.Request(t, address, "PUT", "/v2/keys/a", "value="+strings.Repeat("%78", 1<<20)); resp.StatusCode != http.StatusCreated ||
		len(body) < 1<<20 || resp.ContentLength != int64(len(body)) {
		t.Errorf("a value of 1 MiB: %s, %d bytes, length %d", resp.Status, len(body), resp.ContentLength)
	}
	if resp, _ := apitest.Request(t, address, "GET", "/v2/keys/a", "", "X-Long: "+strings.Repeat("x", 1<<20+16<<10)); resp.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
		t.Errorf("more than 1 MiB of headers: %s", resp.Status)
	}
}

// A malformed request gets exactly one error response and has no effect.
func TestMalformedRequests(t *testing.T) {
	m := newMember(t)
	address := apitest.Serve(t, m, httpapi.Config{})
	for name, text := range map[string]string{
		"two lengths":     "PUT /v2/keys/a HTTP/1.1\r\nHost: x\r\nContent-Length: 7\r\nContent-Length: 8\r\n\r\nvalue=1",
		"negative length": "PUT /v2/keys/a HTTP/1.1\r\nHost: x\r\nContent-Length: -7\r\n\r\nvalue=1",
		"length and encoding": "PUT /v2/keys/a HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 4\r\n" +
			"Transfer-Encoding: chunked\r\n\r\n7\r\nvalue=1\r\n0\r\n\r\nPUT /v2/keys/b?value=1 HTTP/1.1\r\nHost: x\r\n\r\n",
		"space before colon":  "GET /v2/keys/a HTTP/1.1\r\nHost: x\r\nX-Etcd-Index : 1\r\n\r\n",
		"folded header":       "GET /v2/keys/a HTTP/1.1\r\nHost: x\r\n X: y\r\n\r\n",
		"no host":             "GET /v2/keys/a HTTP/1.1\r\n\r\n",
		"broken path escape":  "GET /v2/keys/%zz HTTP/1.1\r\nHost: x\r\n\r\n",
		"unknown encoding":    "PUT /v2/keys/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: xyz\r\n\r\n",
		"control in the path": "GET /v2/keys/a\x01b HTTP/1.1\r\nHost: x\r\n\r\n",
	} {
		c, err := apitest.Dial(t, address)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(c, text); err != nil {
			t.Fatal(err)
		}
		answer, err := io.ReadAll(c.Reader)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if n := bytes.Count(answer, []byte("HTTP/1.1 ")); n != 1 || !bytes.Contains(answer, []byte("HTTP/1.1 4")) && !bytes.Contains(answer, []byte("HTTP/1.1 501")) {
			t.Errorf("%s: answered with %q", name, answer)
		}
		c.HangUp()
	}
	if at := m.st.Frontier(); at != 3 {
		t.Errorf("something was written: index %d", at)
	}
}

// /v2/stats/groups reports the member's status.
func TestGroupStats(t *testing.T) {
	m := newMember(t)
	address := apitest.Serve(t, m, httpapi.Config{})
	apitest.Request(t, address, "PUT", "/v2/keys/a", "value=1")
	raftIndex, index, hash := m.st.Digest()
	want := fmt.Sprintf(`{"closedIndex":%d,"groups":[{"group":0,"leader":"8e9e05c52164694d","term":2,"raftIndex":%d,"index":%d,"hash":"%x",`+
		`"voters":["8e9e05c52164694d"],"skippedEntries":0,"storeBytes":0}],"meta":{"leader":"8e9e05c52164694d","term":3,"voters":[]}}`,
		index, raftIndex, index, hash)
	if _, body := apitest.Request(t, address, "GET", "/v2/stats/groups", ""); body != want {
		t.Errorf("got  %s\nwant %s", body, want)
	}
}

// Every route has been asked for by a script, or is named here with its test.
func TestEveryRouteIsTested(t *testing.T) {
	elsewhere := map[string]string{
		"/v2/stats/groups": "TestGroupStats",
		"/docs":            "TestDocsPage", "/docs/": "TestDocsPage", "/docs/{file}": "TestDocsPage",

		"/openapi-app.json": "TestDocumentIsServed",

		"/ui":            "TestConsole",
		"/ui/*":          "TestConsole",
		"/openapi.yaml":  "TestDocumentIsServed",
		"/openapi.json":  "TestDocumentIsServed",
		"/v2/members/*":  "cluster.txt, by a member's id",
		"/v2/cluster":    "TestClusterReport",
		"/v2/usage":      "TestUsage",
		"/v2/traffic":    "TestTrafficOfAnotherMember",
		"/v2/services":   "TestServices",
		"/v2/services/*": "TestServices",
		"/v2/settings/*": "TestSettings",
		"/v2/changes/*":  "TestChangesAndForget",
		"/v2/changes":    "TestChangesCatchUp",
		"/v2/undo":       "TestUndo",
		"/v2/undo/*":     "TestUndo",
		"/v2/forget/*":   "TestChangesAndForget",

		"/v2/services/{name}/{id}":      "TestServiceWrites",
		"/v2/services/{name}/{id}/down": "TestDownInstances",
		"/v2/drains/{host}":             "TestDrainedHosts",
		"/v2/auth/unified":              "TestAccessMatrix",
		"/v2/backup":                    "TestBackup",
		"/v2/history/*":                 "TestPermissionsOnKeys",
		"/metrics":                      "TestAccessTable",
		"/livez/{check}":                "cluster.txt",
		"/readyz/{check}":               "cluster.txt",
		"/config/local/log":             "TestAccessTable",
		"/v2/auth/users/*":              "auth.txt",
		"/v2/auth/roles/*":              "auth.txt",
	}
	var asked strings.Builder
	for _, file := range scripts(t) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		asked.Write(text)
	}
	routes := httpapi.NewServer(newMember(t), httpapi.Config{})
	for _, route := range routes.Routes().Routes() {
		if strings.HasPrefix(route.Pattern, "/v3/") {
			continue // TestV3Scripts, TestV3OverHTTP
		}
		if slices.ContainsFunc(useDirs, func(dir string) bool { return strings.HasPrefix(route.Pattern+"/", "/v2"+dir) }) {
			continue // coordapi's TestUses; TestAccessTable asks for each
		}
		if elsewhere[route.Pattern] == "" && !strings.Contains(asked.String(), "\nGET "+route.Pattern+"\n") {
			t.Errorf("nobody asks for %s", route.Pattern)
		}
	}
}

func TestServicesLongPollIsAWatchAndEndsWithTheServer(t *testing.T) {
	t.Parallel()
	server := httpapi.NewServer(newMember(t), httpapi.Config{Admission: admission.Limits{Watches: 1}})
	statuses := make(chan int, 2)
	for range 2 {
		go func() { statuses <- direct(server.Handler(), "GET", "/v2/services/web?wait=true", "").Code }()
	}
	expect := func(want int) {
		t.Helper()
		select {
		case got := <-statuses:
			if got != want {
				t.Errorf("status %d, want %d", got, want)
			}
		case <-time.After(time.Minute):
			t.Fatalf("no status %d", want)
		}
	}
	expect(http.StatusServiceUnavailable)
	if err := server.Close(t.Context()); err != nil {
		t.Error(err)
	}
	expect(http.StatusOK)
}
