//go:build e2e

package httpapi_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// eventSourcePage reports what its EventSource sees, in order.
const eventSourcePage = `<!doctype html><script>
let sent = Promise.resolve();
const report = text => sent = sent.then(() => fetch("/report?" + text, {method: "POST"}));
const source = new EventSource("%s/v2/keys/app?wait=true&recursive=true");
source.addEventListener("open", () => report("open"), {once: true});
source.addEventListener("create", e => report(JSON.parse(e.data).node.value));
</script>`

// TestE2EEventSourceResumes kills the member that a browser listens to. The
// browser must get what was written meanwhile, once.
func TestE2EEventSourceResumes(t *testing.T) {
	chromium := binaries.Chromium(t)
	members := binaries.StartCluster(t, 3, "--cors", "*")
	var seen simtest.Log
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/report" {
			fmt.Fprint(&seen, r.URL.RawQuery, " ")
		}
		fmt.Fprintf(w, eventSourcePage, members[0].URL)
	}))
	t.Cleanup(site.Close)
	startBrowser(t, chromium, site.URL)
	await := func(text string) {
		binaries.Eventually(t, "the page reports "+text, func() bool { return strings.Contains(seen.String(), text) })
	}
	create := func(value string) {
		binaries.Eventually(t, "a write succeeds", func() bool {
			resp, _ := apitest.Request(t, strings.TrimPrefix(members[1].URL, "http://"), "PUT", "/v2/keys/app/"+value+"?prevExist=false", "value="+value)
			return resp.StatusCode < http.StatusInternalServerError
		})
	}
	await("open")
	create("before")
	await("before")
	members[0].Kill()
	create("meanwhile")
	members[0].Restart()
	await("meanwhile")
	create("after")
	await("after")
	if got := seen.String(); got != "open before meanwhile after " {
		t.Errorf("the page saw %q", got)
	}
}

// startBrowser shows a page until the test ends.
func startBrowser(t *testing.T, chromium, url string) {
	t.Helper()
	profile, err := os.MkdirTemp("", "chromium") //nolint:usetesting // t.TempDir fails if a dying child still writes
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(profile) })
	browser := exec.Command(chromium, "--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
		"--disable-background-networking", "--no-proxy-server", "--remote-debugging-port=0", "--user-data-dir="+profile, url)
	browser.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	launch.ForTest(t, browser)
}
