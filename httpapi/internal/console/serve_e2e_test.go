//go:build e2e

package console_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/openapi/client/witantest"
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

// TestE2EEveryView logs the list of requests. The harness fails it if one leaves the server's URL, or the console has an error.
func TestE2EEveryView(t *testing.T) {
	t.Parallel()
	m := witantest.Start(t)
	send(t, "PUT", m.URL+"/v2/keys/greeting", "value=hello")

	t.Run("member", func(t *testing.T) {
		p := newPage(t, m.URL)
		p.visitEveryView()
		requests := slices.Compact(slices.Sorted(slices.Values(p.requested())))
		t.Logf("%d different requests:\n%s", len(requests), strings.ReplaceAll(strings.Join(requests, "\n"), m.URL, ""))
	})
	t.Run("below a path", func(t *testing.T) {
		member, err := url.Parse(m.URL)
		if err != nil {
			t.Fatal(err)
		}
		proxy := httputil.NewSingleHostReverseProxy(member)
		proxy.ErrorHandler = badGateway
		site := httptest.NewServer(http.StripPrefix("/tools/kv", proxy))
		t.Cleanup(site.Close)
		p := newPage(t, site.URL+"/tools/kv")
		p.visitEveryView()
		p.click("API docs")
		p.click("← Console")
		p.see("greeting")
	})
	t.Run("gateway", func(t *testing.T) {
		p := newPage(t, witantest.StartGateway(t, m).URL)
		p.visitEveryView()
		m.Kill()
		p.expectOutage()
		p.reload()
		p.within("#banner").see("No service")
		m.Restart()
		p.see("No users yet")
		p.gone("No service")
	})
}

// TestE2EConsoleOff gives the flag to the real program, as a member and as a gateway.
func TestE2EConsoleOff(t *testing.T) {
	t.Parallel()
	m := witantest.Start(t, "--console=false")
	with := witantest.StartGateway(t, m)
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
	m := witantest.Start(t, "--bcrypt-cost=4")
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
