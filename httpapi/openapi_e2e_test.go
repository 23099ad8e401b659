//go:build e2e

package httpapi_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestE2EClients runs programs that know nothing of witan but its document or its manual, against one member.
func TestE2EClients(t *testing.T) {
	m := binaries.Start(t)
	t.Run("oapi-codegen", func(t *testing.T) { testStockGenerator(t, m.URL) })
	t.Run("ogen", func(t *testing.T) { testOgen(t, m.URL) })
	t.Run("perl", func(t *testing.T) {
		binaries.Program(t, "mojo") // installed with the Debian package libopenapi-client-perl
		expectOutput(t, `setKey 201 set a&b
setKey 200 compareAndSwap 5432
getKey 200 get 5432
getKey 200 5432
setKey 200 set a=b
createInOrder 201 create first
batch 200 batch -
deleteKey 200 delete -
`, "perl", "testdata/openapi_client.pl", m.URL)
	})
	t.Run("python", func(t *testing.T) { // -I and -S leave only the standard library
		expectOutput(t, `service_discovery: ok
load_balancing: ok
publish_subscribe: ok
coordination: ok
locks: ok
queues: ok
leader_election: ok
`, binaries.Program(t, "python3"), "-I", "-S", "../scripts/examples/uses.py", m.URL)
	})
}

// testStockGenerator compiles what oapi-codegen makes of the whole document with its default settings, and runs
// the six uses with it. Our own clients do not show that, because their configurations leave out parts.
func testStockGenerator(t *testing.T, url string) {
	dir := t.TempDir()
	client, program := filepath.Join(dir, "client.go"), filepath.Join(dir, "main.go")
	source, err := os.ReadFile("testdata/generated_client.go")
	if err = errors.Join(err, os.WriteFile(program, source, 0o600)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CGO_ENABLED", "0")
	output(t, "go", "run", "github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0",
		"-generate", "types,client", "-package", "main", "-o", client, "../openapi/openapi.yaml")
	expectOutput(t, `discovery: 10.0.0.5 5432 0
balancing: 3 10.0.0.5:80 0 0
topic: web 1.4 0
barrier: [b] true true
lock: host-a 200 404
queue: welcome ada done 204
election: host-a <nil> 404
`, "go", "run", client, program, url)
}

// testOgen generates a client from the whole document as it is served, and runs testdata/ogen with it. That
// directory is a module, so that witan does not depend on ogen.
func testOgen(t *testing.T, url string) {
	dir := t.TempDir()
	_, document := apitest.Request(t, strings.TrimPrefix(url, "http://"), "GET", "/openapi.yaml", "")
	if err := errors.Join(os.CopyFS(dir, os.DirFS("testdata/ogen")), os.WriteFile(filepath.Join(dir, "openapi.yaml"), []byte(document), 0o600)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CGO_ENABLED", "0")
	output(t, "go", "-C", dir, "run", "github.com/ogen-go/ogen/cmd/ogen", "-loglevel", "error", "-package", "main", "-target", ".", "openapi.yaml")
	expectOutput(t, `v2: 100 a&b
v3: blue blue blue
discovery: 10.0.0.5
election: true host-a
queue: welcome ada
`, "go", "-C", dir, "run", "-gcflags=-N -l -dwarf=false -c=1", ".", url) // optimising its 180,000 lines takes long
}

// output runs a program that must succeed, and returns its standard output.
func output(t *testing.T, program string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

func expectOutput(t *testing.T, want, program string, args ...string) {
	t.Helper()
	if got := output(t, program, args...); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// TestE2EDocsPage sends requests from /docs/ in a browser, below a path of a reverse proxy. The proxy
// appends testdata/docs_page.js to the page's script.
func TestE2EDocsPage(t *testing.T) {
	chromium := binaries.Chromium(t)
	member, err := url.Parse(binaries.Start(t).URL)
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
	const want = `setKey,getKey,deleteKey to putRoot,deleteRoot
key,value,ttl,dir
key,wait,waitIndex,recursive
unknown: []
light: Inter in rgb(27, 35, 33) on rgb(245, 246, 244)
dark: Inter in rgb(230, 235, 233) on rgb(17, 21, 23)
/shop/color blue & 绿 stays
/shop/color blue & 绿 stays
/shop/color red stays
/example-message Hello world stays
/example-jobs/N job1 stays
/example-message typed expires
/example-message a=b&c expires
/example-message a=b&c expires
Hello world
`
	var sofar string
	for line := range strings.Lines(want) { // each step has its own time limit
		binaries.Eventually(t, "the page reports "+line, func() bool { return len(report.String()) > len(sofar) })
		sofar += line
		if got := report.String(); !strings.HasPrefix(got, sofar) {
			t.Fatalf("got\n%swant\n%s", got, want)
		}
	}
}
