package httpapi_test

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

const browserAccept = "Accept: text/html,*/*;q=0.8"

func TestConsole(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "audit.log")
	trail, err := audit.Open(file, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	m, slow := newMember(t), admission.Limits{Rate: 1}
	on, off := apitest.Serve(t, m, httpapi.Config{Admission: slow, Audit: trail}), apitest.Serve(t, m, httpapi.Config{NoConsole: true})
	nowhere := gateway.Open(gateway.Config{})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = nowhere.Serve(l) }()
	defer func() { _ = nowhere.Close(t.Context()) }()
	for _, server := range []struct {
		name, address string
		serves        bool
		welcome       string // where a browser is sent from /
	}{
		{"member", on, true, "ui/"},
		{"member without", off, false, "docs/"},
		{"starting member", apitest.Run(t, httpapi.NewStartingServer(httpapi.Config{})), true, "ui/"},
		{"gateway to a member without", apitest.ServeGatewayWith(t, gateway.Config{Admission: slow}, "http://"+off), true, "ui/"},
		{"gateway that knows no member", l.Addr().String(), true, "ui/"},
		{"gateway without", apitest.ServeGatewayWith(t, gateway.Config{NoConsole: true}, "http://"+apitest.Serve(t, m, httpapi.Config{})), false, "docs/"},
	} {
		t.Run(server.name, func(t *testing.T) {
			if resp, _ := apitest.Request(t, server.address, "GET", "/", "", browserAccept); resp.Header.Get("Location") != server.welcome {
				t.Errorf("a browser at /: %s, %v", resp.Status, resp.Header)
			}
			if server.serves {
				expectConsole(t, server.address)
				return
			}
			for _, path := range []string{"/ui", "/ui/", "/ui/favicon.svg"} {
				if resp, _ := apitest.Request(t, server.address, "GET", path, ""); resp.StatusCode != http.StatusNotFound {
					t.Errorf("%s: %s", path, resp.Status)
				}
			}
		})
	}
	if _, index := apitest.Request(t, off, "GET", "/", ""); strings.Contains(index, "console") {
		t.Errorf("the console is off, but / has %s", index)
	}
	trail.Close()
	if entries, err := os.ReadFile(file); err != nil || len(entries) > 0 {
		t.Errorf("the audit log has %q, %v", entries, err)
	}
}

func expectConsole(t *testing.T, address string) {
	t.Helper()
	if resp, _ := apitest.Request(t, address, "GET", "/ui", ""); resp.Header.Get("Location") != "ui/" {
		t.Errorf("/ui: %s, %v", resp.Status, resp.Header)
	}
	for range 10 { // more than the rate allows
		resp, _ := apitest.Request(t, address, "GET", "/ui/core/dom.js", "")
		if h := resp.Header; resp.StatusCode != http.StatusOK || h.Get("Content-Type") != "text/javascript; charset=utf-8" || h.Get("X-Content-Type-Options") != "nosniff" ||
			h.Get("Referrer-Policy") != "no-referrer" || !strings.HasPrefix(h.Get("Content-Security-Policy"), "default-src 'none'; script-src 'self';") {
			t.Fatalf("a file: %s, %v", resp.Status, h)
		}
	}
	for _, path := range []string{"/ui/other.js", "/ui/core/", "/ui/../ui/console.go"} {
		if resp, _ := apitest.Request(t, address, "GET", path, ""); resp.StatusCode != http.StatusNotFound {
			t.Errorf("%s: %s", path, resp.Status)
		}
	}
	if resp, _ := apitest.Request(t, address, "PUT", "/ui/", ""); resp.StatusCode != http.StatusMethodNotAllowed {
		t.Errorf("a PUT: %s", resp.Status)
	}
}
