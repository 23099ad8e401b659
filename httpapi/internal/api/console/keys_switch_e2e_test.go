//go:build e2e

package console_test

import (
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// The list can receive a deletion and a write in one batch, and then never shows the state between them.
// If the switch asks the server in exactly that state, the answer must not outlast it.
func TestE2EKeysSwitchAgreesWithTheList(t *testing.T) {
	t.Parallel()
	forBothAPIs(t, binaries.Start(t), func(t *testing.T, k keysAPI) {
		other := keysAPI{t, k.base, map[string]string{"v2": "v3", "v3": "v2"}[k.api]}
		other.put("other", "")
		k.put("first", "")
		p := openPage(t, k.base, other.route("keys", ""))
		p.keysListed("other")
		p.holdSwitchRequests()
		answerBetween := func(before, after func()) {
			t.Helper()
			p.whileHidden(func() {
				before()
				p.eval("releaseRequests()", nil)
				after()
			})
		}

		// The user switches between two APIs that have keys.
		p.open(k.route("keys", ""))
		p.keysListed("first")
		answerBetween(func() { k.remove("first") }, func() { k.put("second", "") })
		p.keysListed("second")
		p.switchSays(k.api + " has keys")

		// The list loses its last row.
		k.remove("second")
		p.keysListed()
		answerBetween(func() { k.put("brief", "") }, func() { k.remove("brief") })
		p.switchSays(k.api + " has no keys")

		// The list gets its first row.
		k.put("third", "")
		p.keysListed("third")
		answerBetween(func() { k.remove("third") }, func() { k.put("fourth", "") })
		p.keysListed("fourth")
		p.switchSays(k.api + " has keys")
		k.remove("fourth")
		other.remove("other")
	})
}

// An empty directory or search does not show whether there are keys elsewhere, so the switch must ask the server.
func TestE2EKeysSwitchLooksBeyondTheList(t *testing.T) {
	t.Parallel()
	forBothAPIs(t, binaries.Start(t), func(t *testing.T, k keysAPI) {
		k.put("app/color", "")
		p := openPage(t, k.base, k.route("keys", ""))
		p.expectStatus(404) // of v2's missing directories
		for _, nothing := range []struct{ query, message string }{{"dir=none/", "0 items"}, {"q=none", "The search covers"}} {
			p.open(k.route("keys", ""))
			p.keysListed(k.dirName("app"))
			p.open(k.route("keys", nothing.query))
			p.see(nothing.message)
			p.switchSays(k.api + " has keys")
		}

		p.open(k.route("keys", "dir=app/"))
		p.keysListed("color")
		k.remove("app/")
		p.switchSays(k.api + " has no keys")
	})
}

// switchSays waits until the current API's link in the switch has this title.
func (p *page) switchSays(title string) {
	p.t.Helper()
	p.waitFor(`document.querySelector('.key-header [aria-current="true"]').title === ` + quote(title))
}

// holdSwitchRequests delays each request for a single key until the page's releaseRequests() is called.
// That function returns when the server has answered them.
func (p *page) holdSwitchRequests() {
	p.t.Helper()
	p.eval(`{
		const real = fetch, held = [];
		window.fetch = (url, options) => {
			if (!/[?&]limit=1(&|$)/.test(url)) return real(url, options);
			return new Promise((resolve) => held.push(async () => {
				const response = await real(url, options);
				await response.clone().text();
				resolve(response);
			}));
		};
		window.releaseRequests = () => Promise.all(held.splice(0).map((send) => send()));
	}`, nil)
}
