//go:build e2e

package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2ETextIsSavedAsTyped(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		p := newPage(t, s.url)
		panel, dialog := p.within(".value-panel"), p.within("dialog")
		for _, c := range []struct{ key, old, typed, want, endings string }{
			{"/yaml", "{}", "a: 1\nb:\n  c: 2", "a: 1\nb:\n  c: 2", ""},
			{"/json", `{"a":1}`, "{\n  \"a\": 2\n}", `{"a":2}`, ""},
			{"/cr", "blue\r", "red\ngreen", "red\ngreen", ""},
			{"/crlf", "blue\r\n", "red\ngreen", "red\r\ngreen", "Lines end with CRLF."},
		} {
			s.put(c.key, c.old)
			p.open(s.route(c.key))
			panel.see(c.key)
			panel.click("Edit")
			panel.fill("Value", c.typed)
			panel.click("Review and save")
			dialog.see("The key will not expire. " + c.endings)
			if c.endings == "" {
				dialog.gone("Lines end")
			}
			p.confirm("Save")
			s.holds(c.key, c.want)
		}
	})
}

func TestE2EDraftKeepsItsPlace(t *testing.T) {
	t.Parallel()
	const area = `document.querySelector(".editor textarea")`
	s := valueStore{t, binaries.Start(t).URL, "v2"}
	s.put("/long", strings.Repeat("line\n", 500))
	s.put("/other", "neighbour")
	p, panel := s.open("/long")
	list := p.within(".key-list")
	panel.click("Edit")
	list.see("long draft")
	p.eval(area+`.setSelectionRange(1000, 1002); `+area+`.scrollTop = 4000`, nil)
	p.showsLine(205)
	panel.click("History")
	p.listsVersions(1)
	panel.click("Value (editing)")
	p.showsLine(205)
	list.click("other")
	panel.see("neighbour")
	list.click("long")
	p.showsLine(205)
	p.waitFor(area + `.selectionStart === 1000`)
	p.shot("draft")
	panel.click("Discard")
	list.gone("draft")
}

func TestE2ENewKeyDialog(t *testing.T) {
	t.Parallel()
	s := valueStore{t, binaries.Start(t).URL, "v2"}
	s.put("/a/k", "1")
	s.put("/n/k", "1")
	p := openPage(t, s.url, "#/keys?api=v2&dir=/a")
	dialog := p.within("dialog")
	openEmpty := func() {
		t.Helper()
		p.click("New key")
		if got := dialog.value("Value"); got != "" {
			t.Errorf("the dialog opens with %q", got)
		}
	}
	openEmpty()
	dialog.fill("Value", "secret")
	p.confirm("Cancel")
	openEmpty()
	dialog.fill("Value", "secret")
	p.press("Escape")
	p.open("#/keys?api=v2&dir=/n")
	openEmpty()

	dialog.fill("Key", `/n/C:\xampp\xdebug`)
	dialog.click("Create")
	dialog.see(`v2 cannot show this name, because \xde`)
	p.shot("new-key-refused")
	dialog.fill("Key", `/n/C:\xampp\x5cxdebug`)
	p.confirm("Create")
	s.holds(`/n/C:\xampp\xdebug`, "")

	p.expectStatus(http.StatusBadRequest)
	p.upload("Upload", make([]byte, 12<<20))
	dialog.click("Replace")
	dialog.see("The request is larger than the server's --max-body-bytes 10485760")
	dialog.gone("POST")
}

func TestE2EHistoryNamesWhatItCompares(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		const namesTheRowBelow = `document.querySelector(".value-panel select").value ===
			document.querySelector(".versions > [aria-current=true] + a > .number").textContent`
		for i := range 5 {
			s.put("/key", fmt.Sprintf("value %d.", i+1))
		}
		p, panel := s.open("/key")
		panel.click("History")
		p.pickVersion(2)
		p.waitFor(namesTheRowBelow)
		panel.click("Restore")
		p.confirm("Restore")
		p.listsVersions(6)
		p.within(".diff").see("value 2.", "value 3.")
		p.waitFor(namesTheRowBelow)

		s.delete("/key")
		p.open(s.route("/key") + "&tab=history")
		p.within(".versions > [aria-current=true]").see("Deleted")
		panel.click("Restore")
		p.confirm("Restore")
		s.holds("/key", "value 3.")
	})
}

func TestE2ESearchRunsAgain(t *testing.T) {
	t.Parallel()
	forBothAPIs(t, binaries.Start(t), func(t *testing.T, k keysAPI) {
		k.put("other", "1")
		p := openPage(t, k.base, k.route("keys", ""))
		p.keysListed("other")
		p.fill("Search this directory", "needle")
		p.press("Enter")
		p.see("Nothing found", "0 results")
		if k.api == "v2" {
			p.see("unless you select Hidden keys")
		}
		k.put("needle", "1")
		p.press("Enter")
		p.keysListed("needle")
	})
}

func TestE2EHistoryListsADeletionBelowServices(t *testing.T) {
	t.Parallel()
	s := valueStore{t, binaries.Start(t).URL, "v2"}
	s.put("/services/shop/port", "80")
	s.put("/services/web/1", "10.0.0.1:80", "ttl=600")
	send(t, http.MethodPost, s.url+"/v2/queues/mail/jobs", "value=hello")
	for _, dir := range []string{"/services/shop", "/services/web", "/queues/mail"} {
		send(t, http.MethodDelete, s.url+"/v2/keys"+dir+"?recursive=true", "")
	}
	p := openPage(t, s.url, "#/past?api=v2&dir=/")
	p.see("services/shop")
	p.gone("services/web", "queues/mail")
	p.click("services/shop")
	p.click("Undo this change")
	p.within("dialog").see("1 key will be created")
	p.confirm("Undo")
	s.holds("/services/shop/port", "80")
}
