package httpapi_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"testing"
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
