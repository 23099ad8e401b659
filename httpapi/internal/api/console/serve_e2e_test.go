//go:build e2e

package console_test

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// badGateway is the ErrorHandler of a proxy that does not log the requests that a page has given up.
func badGateway(w http.ResponseWriter, _ *http.Request, _ error) {
	w.WriteHeader(http.StatusBadGateway)
}

// visitEveryView opens the server's root as a user would, and goes through the sidebar.
func (p *page) visitEveryView() {
	p.t.Helper()
	p.navigate(p.base + "/")
	for _, view := range [][2]string{{"Keys", "greeting"}, {"Live feed", "Pause"}, {"In use", "No service is registered"}, {"Cluster", "m0"}, {"Users", "No users yet"}} {
		p.within("#sidebar nav").click(view[0])
		p.within("main").see(view[1])
		p.audit()
	}
}

// checkAuditLog repeats requests as an open tab does. Of reads, only the first may get a line at once.
func (p *page) checkAuditLog(file string) {
	p.t.Helper()
	p.eval(`import("./core/api.js").then(async ({ send }) => {
		const calls = [
			{ path: "v2/keys/greeting", query: { quorum: true } }, { path: "v3/keys/w", query: { wait: true, revision: 1 } },
			{ path: "v3/lease/leases", method: "POST", json: {} }, { path: "v3/kv/put", method: "POST", json: { key: "dw==" } },
		];
		for (let i = 0; i < 3; i++) for (const call of calls.toReversed()) await send(call);
		await send({ path: "v3/keys/w", method: "DELETE" });
	})`, nil)
	p.retry("reading the audit log", func() error {
		text, err := os.ReadFile(file)
		count := func(part string) int { return bytes.Count(text, []byte(part)) }
		if err != nil || count(`"DELETE"`) != 1 || count(`"/v3/kv/put"`) != 3 || count(`"/v3/lease/leases"`) != 1 ||
			count(`"GET","path":"/v2/keys","key":"/greeting"`) != 1 || count(`"GET","path":"/v3/keys","key":"w"`) > 2 ||
			count(`"/v2/auth/whoami"`) != 1 {
			return errors.Join(err, fmt.Errorf("it has:\n%s", text))
		}
		return nil
	})
}

// TestE2EEveryView logs the list of requests. The harness fails it if one leaves the server's URL, or the console has an error.
func TestE2EEveryView(t *testing.T) {
	t.Parallel()
	auditLog := filepath.Join(t.TempDir(), "audit.log")
	m := binaries.Start(t, "--audit-log", auditLog)
	send(t, "PUT", m.URL+"/v2/keys/greeting", "value=hello")

	t.Run("member", func(t *testing.T) {
		p := newPage(t, m.URL)
		p.visitEveryView()
		requests := slices.Compact(slices.Sorted(slices.Values(p.requested())))
		t.Logf("%d different requests:\n%s", len(requests), strings.ReplaceAll(strings.Join(requests, "\n"), m.URL, ""))
		p.checkAuditLog(auditLog)
	})
	t.Run("below a path", func(t *testing.T) {
		member, err := url.Parse(m.URL)
		if err != nil {
			t.Fatal(err)
		}
		proxy := httputil.NewSingleHostReverseProxy(member)
		proxy.ErrorHandler = badGateway
		var lost atomic.Value // the name of a file
		site := httptest.NewServer(http.StripPrefix("/tools/kv", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if lost.Load() == r.URL.Path {
				badGateway(w, r, nil)
			} else {
				proxy.ServeHTTP(w, r)
			}
		})))
		t.Cleanup(site.Close)
		p := newPage(t, site.URL+"/tools/kv")
		p.visitEveryView()
		p.click("API docs")
		p.see("witan "+buildinfo.Version, "curl "+p.base+"/v2/keys/example/color")
		p.waitFor(`document.body.scrollHeight < 3000`)
		p.gone("The directory is not empty")
		p.click("Conventions and error codes")
		p.within("details table").see("The directory is not empty")
		p.click("← Console")
		p.see("greeting")

		p.expectOutage()
		for _, file := range []string{"core/dom.js", "views/keys/list.js", "style/keys.css"} {
			lost.Store("/ui/" + file)
			p.reload()
			p.see("The console has not loaded all of its files")
		}
		lost.Store("")
		p.click("Try again")
		p.gone("has not loaded")
		p.see("greeting")
	})
	t.Run("gateway", func(t *testing.T) {
		p := newPage(t, binaries.StartGateway(t, m).URL)
		p.visitEveryView()
		m.Kill()
		p.expectOutage()
		p.reload()
		p.within("#banner").see("Service unavailable")
		m.Restart()
		p.see("No users yet")
		p.gone("Service unavailable")
	})
}

// TestE2EConsoleOff gives the flag to the real program, as a member and as a gateway.
func TestE2EConsoleOff(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--console=false")
	with := binaries.StartGateway(t, m)
	send(t, "GET", with.URL+"/ui/", "")
	with.Restart("--console=false")
	with.AwaitHealthy()
	for _, server := range []string{m.URL, with.URL} {
		resp, err := (&http.Client{Timeout: patience}).Get(server + "/ui/")
		if err != nil || resp.Body.Close() != nil || resp.StatusCode != http.StatusNotFound {
			t.Errorf("%s/ui/: %v, %v", server, resp, err)
		}
	}
}

// TestE2EKeyboard signs in, adds a role and changes the theme without a mouse.
func TestE2EKeyboard(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	enableAuthWithAlice(t, m.URL)
	p := openPage(t, m.URL, "#/in-use")
	use := func(name string) {
		t.Helper()
		p.tabTo(name)
		p.waitFor(`getComputedStyle(document.activeElement).outlineStyle === "solid"`)
		p.press("Enter")
	}
	p.see("Sign in to see")
	use("Skip to content")
	p.press("Tab")
	p.waitFor(`document.activeElement.textContent === "Services"`)
	p.within("main").tabTo("Sign in")
	p.press("Enter")
	p.within("dialog").see("Sign in")
	p.typeText("root")
	p.press("Tab")
	p.typeText(rootSecret)
	p.press("Enter")
	p.see("No service is registered")
	p.waitFor(`!document.querySelector("dialog")`)
	use("Users")
	use("New role")
	p.typeText("typed")
	p.press("Enter")
	p.waitFor(`!document.querySelector("dialog") && document.activeElement.textContent === "New role"`)
	use("Delete the role typed")
	p.waitFor(`document.activeElement.textContent === "Cancel"`)
	p.press("Escape")
	p.waitFor(`document.activeElement.title === "Delete the role typed"`)
	use("Dark theme")
	p.reload()
	p.waitFor(`getComputedStyle(document.documentElement).colorScheme === "dark"`)
}
