//go:build e2e

package httpapi_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"testing"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/simtest"
	"github.com/witan-kv/witan/openapi/client/witantest"
)

// TestE2EPerlClient needs the Debian package libopenapi-client-perl.
func TestE2EPerlClient(t *testing.T) {
	witantest.Program(t, "mojo") // installed with that package
	m := witantest.Start(t)
	out, err := exec.CommandContext(t.Context(), "perl", "testdata/openapi_client.pl", m.URL).CombinedOutput()
	const want = `setKey 201 set a&b
setKey 200 compareAndSwap 5432
getKey 200 get 5432
getKey 200 5432
setKey 200 set a=b
createInOrder 201 create first
batch 200 batch -
deleteKey 200 delete -
`
	if err != nil || string(out) != want {
		t.Errorf("%v; got\n%swant\n%s", err, out, want)
	}
}

// TestE2EDocsPage sends writes from /docs/ in a browser, below a path of a reverse proxy. The proxy
// appends testdata/docs_page.js to the page's script.
func TestE2EDocsPage(t *testing.T) {
	chromium := witantest.Program(t, "chromium")
	member, err := url.Parse(witantest.Start(t).URL)
	if err != nil {
		t.Fatal(err)
	}
	driver, err := os.ReadFile("testdata/docs_page.js")
	if err != nil {
		t.Fatal(err)
	}
	_, script := apitest.Request(t, member.Host, "GET", "/docs/start.js", "")
	var report simtest.Log
	mux := http.NewServeMux()
	mux.Handle("/witan/", http.StripPrefix("/witan", httputil.NewSingleHostReverseProxy(member)))
	mux.HandleFunc("/witan/docs/start.js", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/javascript")
		_, _ = io.WriteString(w, script+string(driver))
	})
	mux.HandleFunc("/report", func(_ http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body)
		_, _ = report.Write(text)
	})
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)
	startBrowser(t, chromium, site.URL+"/witan/docs")
	witantest.Eventually(t, "the page reports", func() bool { return report.String() != "" })
	const want = `/message Hello world stays
/jobs/N job1 stays
/message typed expires
/message a=b&c expires
/message a=b&c expires
`
	if got := report.String(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
