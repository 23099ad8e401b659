//go:build e2e

package console_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// keysTop is the name of the first row in view, with its distance from the list's upper edge.
const keysTop = `((list = document.querySelector(".key-list")) => [...list.querySelectorAll("a")]
	.filter((row) => row.offsetTop >= list.scrollTop).map((row) => row.textContent + " at " + (row.offsetTop - list.scrollTop))[0])()`

func TestE2EKeysStayCurrent(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--event-history", "1000")
	forBothAPIs(t, m, func(t *testing.T, k keysAPI) {
		k.fill("live/k%03d", 300)
		p := openPage(t, k.base, k.route("keys", "dir=live/"))
		p.expectStatus(400, 410)
		p.see("300 items")
		p.eval(`document.querySelector(".key-list").focus()`, nil)
		p.press("PageDown", "PageDown", "PageDown", "ArrowUp")
		var top, active string
		p.eval(keysTop, &top)
		p.eval(`document.querySelector(".key-list .active").textContent`, &active)
		expectItems := func(n string) {
			t.Helper()
			p.see(n + " items")
			p.waitFor(keysTop + " === " + quote(top))
			p.keysActive(active)
		}

		k.fill("live/a%04d", 3000)
		k.fill("live/a-dir/%d", 10)
		k.remove("live/k000")
		expectItems("3,300")

		p.whileHidden(func() {
			k.put("live/b", "")
			k.forgetHistory()
		})
		expectItems("3,301")

		p.expectOutage()
		m.Kill()
		p.within(".key-browser").see("is not responding")
		m.Restart("--event-history", "1000")
		m.AwaitHealthy()
		k.put("live/c", "")
		expectItems("3,302")
		p.within(".key-browser").gone("is not responding")

		p.press("Home")
		p.keysActive(k.dirName("a-dir"))
		k.remove("live/a-dir/")
		p.keysActive("a0000")

		// No watcher hears of a renewal, and the list must show it anyway.
		k.put("ttl/stays", "")
		p.open(k.route("keys", "dir=ttl/"))
		p.keysListed("stays")
		renew := func() { send(t, "PUT", k.url("ttl/renewed")+"?refresh=true&ttl=36000", "") }
		if answer := k.putWith("ttl/renewed", "", "ttl=36000"); k.api == "v3" {
			_, lease, _ := strings.Cut(answer, `"lease":`)
			lease, _, _ = strings.Cut(lease, ",")
			renew = func() { send(t, "POST", k.base+"/v3/lease/keepalive", `{"ID":`+lease+`}`) }
		}
		const left = `document.querySelector(".key-list .countdown")`
		p.waitFor(left + `.textContent.startsWith("9h")`)
		p.eval("window.first = Number("+left+".dataset.deadline)", nil)
		binaries.Eventually(t, "the renewal is shown", func() (later bool) {
			renew()
			p.eval(left+".dataset.deadline - first > 3000", &later)
			return later
		})
		k.putWith("ttl/renewed", "", "ttl=1")
		p.keysListed("stays")
	})
}

func TestE2EKeysOfALargeDirectory(t *testing.T) {
	t.Parallel()
	forBothAPIs(t, binaries.Start(t), func(t *testing.T, k keysAPI) {
		k.fill("large/k%06d", 100_000)
		p := openPage(t, k.base, k.route("keys", ""))
		p.keysListed(k.dirName("large"))
		expectCost := func(when string, mostPages int) {
			t.Helper()
			pages, rows := 0, 0
			for _, request := range p.requested() {
				if strings.Contains(request, "/keys/large") && strings.Contains(request, "limit=") && strings.Contains(request, "keysOnly=") {
					pages++
				}
			}
			if p.eval(`document.querySelectorAll(".key-list a").length`, &rows); pages > mostPages || rows > 60 {
				t.Errorf("%s: %d pages were read, and there are %d rows", when, pages, rows)
			}
		}

		var opened float64
		p.eval(`(async (start = performance.now()) => {
			document.querySelector(".key-list a").click();
			while (document.querySelector(".key-list .clip")?.textContent !== "k000000") await new Promise(requestAnimationFrame);
			return performance.now() - start;
		})()`, &opened)
		expectCost("at first", 1)
		p.within(".key-detail").click("Next")
		p.within(".key-detail").see("Page 2", "Size k000050 1 1 B")
		p.waitFor(`document.querySelectorAll(".key-values tbody tr").length === 50`)

		p.eval(`document.querySelector(".key-list").focus()`, nil)
		p.press("End")
		p.keysActive("k099999")
		p.see("100,000 items")
		expectCost("at the end", 12)

		var frames []float64
		p.eval(`(async (list = document.querySelector(".key-list"), times = []) => {
			for (let last = await new Promise(requestAnimationFrame); times.length < 60; last += times.at(-1)) {
				list.scrollTop -= 200;
				times.push(await new Promise(requestAnimationFrame) - last);
			}
			return times.sort((a, b) => a - b);
		})()`, &frames)
		t.Logf("opened in %.0f ms; while it scrolls a frame takes %.0f ms, and %.0f ms at most", opened, frames[len(frames)/2], frames[len(frames)-1])
		expectCost("after scrolling", 12)

		p.keysJump("large/k054321")
		p.keysActive("k054321")

		// The first page of this search finds nothing.
		p.open(k.route("keys", "dir=large/&match=glob&q=****k099999"))
		p.keysListed("k099999")
		p.open(k.route("keys", "dir=large/&q=k0"))
		for n := 1; n <= 2; n++ {
			p.see(fmt.Sprintf("%d,000 results so far", n))
			p.click("Continue searching")
		}
		p.see("3,000 results so far", "Continue searching")
		p.eval(`((button = document.querySelector(".key-status button")) => { button.click(); button.click(); })()`, nil) // the second is "Stop"
		p.see("3,000 results so far", "Continue searching")
	})
}
