//go:build e2e

package console_test

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EFeed(t *testing.T) {
	t.Parallel()
	forBothAPIs(t, binaries.Start(t, "--event-history", "1000"), func(t *testing.T, k keysAPI) {
		p := openPage(t, k.base, k.route("feed", ""))
		p.see("No changes yet")
		p.fill("Prefix", "app/")
		p.eval(`void (window.old = document.querySelector(".feed"))`, nil)
		p.press("Enter")
		p.waitFor(`!old.isConnected && document.activeElement.matches("input")`)
		p.see("No changes yet")
		newest := func(text string) {
			t.Helper()
			p.within(".feed-list li").see(text)
		}

		k.put("other", "1", "app/config", "{\n  \"debug\": true\n}", "app/"+keysMarkup, keysMarkup, "app/logo", "\x89PNG\xff", "app/text", strings.Repeat("é€", 500))
		k.remove("app/config")
		newest("delete")
		p.see("5 changes", `{ "debug": true }`, "app/"+keysMarkup+" "+keysMarkup, "binary, 5 B", "é€é€")
		p.shot("feed-" + k.api)

		p.click("Pause")
		k.put("app/a", "during the pause")
		p.see("Paused", "5 changes; 1 new")
		p.gone("during the pause")
		p.click("Resume")
		newest("during the pause")

		p.click("Pause")
		k.fill("app/k%03d", 600)
		p.see("6 changes; 600 new")
		p.click("Resume")
		p.see("606 changes, the oldest 106 dropped")
		newest("app/k599")
		p.waitFor(`document.querySelectorAll(".feed-list li").length === 500`)

		p.click("Clear")
		p.expectStatus(400, 410)
		p.whileHidden(func() {
			k.put("app/lost", "")
			k.forgetHistory()
		})
		newest("Changes may be missing")
		k.put("app/_hidden", "v2 hides it", "app/"+keysMarkup, "the value")
		p.see(map[string]string{"v2": "1 change", "v3": "2 changes"}[k.api], "the value")
		p.click("app/" + keysMarkup)
		p.within(".key-detail").see("the value")
	})
}
