package httpapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

// A cache must not show a ttl that has run on. The value alone can be revalidated.
func TestRevalidationWithTTL(t *testing.T) {
	t.Parallel()
	for _, d := range memberAndGateway(t, 0) {
		apitest.Request(t, d.address, "PUT", "/v2/keys/a", "value=1&ttl=100")
		first, _ := apitest.Request(t, d.address, "GET", "/v2/keys/a", "")
		known := "If-None-Match: " + first.Header.Get("ETag")
		d.member.advance(5 * time.Second)
		for _, query := range []string{"", "?keysOnly=true", "?encoding=base64"} {
			resp, body := apitest.Request(t, d.address, "GET", "/v2/keys/a"+query, "", known)
			if !strings.Contains(body, `"ttl":95`) || resp.Header.Get("Cache-Control") != "no-store" || resp.Header.Get("ETag") != first.Header.Get("ETag") {
				t.Errorf("%s: %s: %s %v %s", d.name, query, resp.Status, resp.Header, body)
			}
		}
		if resp, _ := apitest.Request(t, d.address, "GET", "/v2/keys/a?raw=true", "", known); resp.StatusCode != http.StatusNotModified {
			t.Errorf("%s: raw: %s", d.name, resp.Status)
		}
	}
}

// The tag that a compressing proxy has made of an ETag names the same version.
func TestETagsOfProxies(t *testing.T) {
	t.Parallel()
	for _, d := range memberAndGateway(t, 0) {
		for _, format := range []string{`"%s"`, `W/"%s"`, `"%s-gzip"`, `W/"%s-br"`} {
			set(d.member, "/a", "1")
			read, _ := apitest.Request(t, d.address, "GET", "/v2/keys/a", "")
			tag := fmt.Sprintf(format, strings.Trim(read.Header.Get("ETag"), `"`))
			for _, step := range []struct {
				method, body, header string
				status               int
			}{
				{"GET", "", "If-None-Match", http.StatusNotModified},
				{"PUT", "value=2", "If-Match", http.StatusOK},
				{"PUT", "value=3", "If-Match", http.StatusPreconditionFailed},
				{"DELETE", "", "If-Match", http.StatusPreconditionFailed},
				{"GET", "", "If-None-Match", http.StatusOK},
			} {
				if resp, body := apitest.Request(t, d.address, step.method, "/v2/keys/a", step.body, step.header+": "+tag); resp.StatusCode != step.status {
					t.Errorf("%s: %v with %s: %s %s", d.name, step, tag, resp.Status, body)
				}
			}
		}
	}
}
