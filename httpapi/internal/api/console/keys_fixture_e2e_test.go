//go:build e2e

package console_test

// This file has what the tests of the keys and of the feed share.

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// keysMarkup would open a dialog, and so fail the test, if it were ever taken for HTML.
const keysMarkup = "<img src=x onerror=alert(1)>"

// keysAPI writes the keys of one API as another client would. Its keys are written without v2's first slash.
type keysAPI struct {
	t         *testing.T
	base, api string
}

// forBothAPIs runs a test for v2 and then for v3, on one member.
func forBothAPIs(t *testing.T, m *binaries.Member, test func(*testing.T, keysAPI)) {
	for _, api := range []string{"v2", "v3"} {
		t.Run(api, func(t *testing.T) { test(t, keysAPI{t, m.URL, api}) })
	}
}

func (k keysAPI) url(key string) string { return k.base + "/" + k.api + "/keys/" + url.PathEscape(key) }

// route returns the address of a view with further parameters, such as "dir=app/".
func (k keysAPI) route(view, query string) string { return "#/" + view + "?api=" + k.api + "&" + query }

// put writes pairs of keys and values.
func (k keysAPI) put(pairs ...string) {
	k.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		k.putWith(pair[0], pair[1], "")
	}
}

func (k keysAPI) putWith(key, value, query string) string {
	k.t.Helper()
	if k.api == "v2" {
		query += "&raw=true"
	}
	return send(k.t, "PUT", k.url(key)+"?"+query, value)
}

// remove deletes a key or, if it ends with a slash, all keys below it.
func (k keysAPI) remove(key string) {
	k.t.Helper()
	query := ""
	if strings.HasSuffix(key, "/") {
		query = map[string]string{"v2": "?recursive=true", "v3": "?prefix=true"}[k.api]
	}
	send(k.t, "DELETE", k.url(key)+query, "")
}

// fill writes n keys whose names are the format with 0, 1, ….
func (k keysAPI) fill(format string, n int) {
	k.t.Helper()
	path, list, size := "/v2/batch", "ops", 1000
	if k.api == "v3" {
		path, list, size = "/v3/kv/txn", "success", 128
	}
	var ops []params
	for i := range n {
		if key := fmt.Sprintf(format, i); k.api == "v2" {
			ops = append(ops, params{"op": "set", "key": key, "value": "1"})
		} else {
			ops = append(ops, params{"request_put": params{"key": base64.StdEncoding.EncodeToString([]byte(key)), "value": "MQ=="}})
		}
	}
	for batch := range slices.Chunk(ops, size) {
		send(k.t, "POST", k.base+path, quote(params{list: batch}))
	}
}

// forgetHistory makes the member forget all changes so far. For v2 it needs a short --event-history.
func (k keysAPI) forgetHistory() {
	k.t.Helper()
	answer := k.putWith("elsewhere/mark", "", "")
	number := func(field string) string {
		_, rest, _ := strings.Cut(answer, `"`+field+`":`)
		return rest[:strings.IndexAny(rest, ",}")]
	}
	if k.api == "v3" {
		send(k.t, "POST", k.base+"/v3/kv/compaction", `{"revision":`+number("modRevision")+`}`)
		return
	}
	binaries.Eventually(k.t, "the history is cleared", func() bool {
		k.fill("elsewhere/%d", 1000)
		resp, err := http.Get(k.base + "/v2/events?limit=1&since=" + number("modifiedIndex"))
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusBadRequest
	})
}

// whileHidden runs f while the page takes its tab for hidden, and so sends no request.
func (p *page) whileHidden(f func()) {
	p.t.Helper()
	const set = `Object.defineProperty(document, "hidden", {value: %t, configurable: true}); document.dispatchEvent(new Event("visibilitychange"))`
	p.eval(fmt.Sprintf(set, true), nil)
	f()
	p.eval(fmt.Sprintf(set, false), nil)
}

// keysListed waits until the list has exactly these rows.
func (p *page) keysListed(names ...string) {
	p.t.Helper()
	p.retry("listing", func() error {
		var got []string
		if err := p.tryEval(`[...document.querySelectorAll(".key-list .clip")].map((e) => e.textContent)`, &got); err != nil || slices.Equal(got, names) {
			return err
		}
		return fmt.Errorf("got %q, want %q", got, names)
	})
}

// keysActive waits until the list has the focus, and its active row has this name and is in view.
func (p *page) keysActive(name string) {
	p.t.Helper()
	p.waitFor(`((list, row = document.getElementById(list.getAttribute("aria-activedescendant"))) =>
		list.role === "listbox" && row.querySelector(".clip").textContent === ` + quote(name) + ` &&
		row.offsetTop >= list.scrollTop && row.offsetTop < list.scrollTop + list.clientHeight)(document.activeElement)`)
}

// keysJump types a path into the field for that.
func (p *page) keysJump(path string) {
	p.t.Helper()
	p.fill("Go to path", path)
	p.press("Enter")
}

// dirName returns a directory's name as the list shows it.
func (k keysAPI) dirName(name string) string {
	if k.api == "v3" {
		return name + "/"
	}
	return name
}
