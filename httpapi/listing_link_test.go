package httpapi_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

// TestLinkBehindPathPrefix follows Link through a reverse proxy that serves witan below a path.
// Python's requests splits the header at every semicolon and at ", <", so the URL has neither.
func TestLinkBehindPathPrefix(t *testing.T) {
	t.Parallel()
	link := regexp.MustCompile(`^<([^;,<> ]+)>; rel="next"$`)
	for _, d := range memberAndGateway(t, 0) {
		for _, name := range []string{"1;a", "2, <b>", "3?c"} {
			set(d.member, "/d;x/"+name, "v;w")
			set(d.member, "/k;x", name)
		}
		proxy := httptest.NewServer(http.StripPrefix("/witan", httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: d.address})))
		t.Cleanup(proxy.Close)
		for _, target := range []string{"/v2/keys/d;x?limit=1", "/v2/search?q=v%3Bw&limit=1", "/v2/history/k;x?limit=1"} {
			pages := 0
			for next := proxy.URL + "/witan" + target; next != ""; pages++ {
				resp, err := proxy.Client().Get(next) //nolint:noctx // the proxy ends with the test
				if err != nil {
					t.Fatal(err)
				}
				_ = resp.Body.Close()
				header := resp.Header.Get("Link")
				if resp.StatusCode != http.StatusOK || header != "" && !link.MatchString(header) {
					t.Fatalf("%s: %s: %s, Link: %s", d.name, next, resp.Status, header)
				}
				if next = ""; header != "" {
					u, err := resp.Request.URL.Parse(link.FindStringSubmatch(header)[1])
					if err != nil {
						t.Fatal(err)
					}
					next = u.String()
				}
			}
			if pages < 3 {
				t.Errorf("%s: %s has %d pages", d.name, target, pages)
			}
		}
	}
}

// TestLinkHasPathWithoutProxy checks the form that clients append to the host. A gateway is no proxy.
func TestLinkHasPathWithoutProxy(t *testing.T) {
	t.Parallel()
	for _, d := range memberAndGateway(t, 0) {
		for _, name := range []string{"1", "2"} {
			set(d.member, "/d;x,y ?/"+name, "v")
			set(d.member, "/k;x", name)
		}
		for target, path := range map[string]string{
			"/v2/keys/d;x,y%20%3F?limit=1": "/v2/keys/d%3Bx%2Cy%20%3F",
			"/v2/keys?limit=1":             "/v2/keys/",
			"/v2/search?q=v&limit=1":       "/v2/search",
			"/v2/history/k;x?limit=1":      "/v2/history/k%3Bx",
		} {
			for header, want := range map[string]string{
				"Accept: */*": path, "X-Forwarded-For: 192.0.2.1": "", "Via: 1.1 squid": "", "Forwarded: for=192.0.2.1": "", "X-Forwarded-Prefix: /witan": "",
			} {
				h, _ := apitest.Expect(t, d.address, "GET "+target, "", http.StatusOK, "", header)
				link, _, _ := strings.Cut(h.Get("Link"), ">")
				if !strings.HasPrefix(link, "<"+want+"?") {
					t.Fatalf("%s: %s with %s: Link is %s, want the path %q", d.name, target, header, link, want)
				}
				if want != "" {
					apitest.Expect(t, d.address, "GET "+link[1:], "", http.StatusOK, "")
				}
			}
		}
	}
}
