//go:build e2e

package console_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// pickVersion clicks a row of the history. The newest is 0.
func (p *page) pickVersion(row int) {
	p.t.Helper()
	link := fmt.Sprintf(`document.querySelectorAll(".versions > a")[%d]`, row)
	p.waitFor(link)
	p.eval(link+".click()", nil)
	p.waitFor(link + `.ariaCurrent === "true"`)
}

func (p *page) listsVersions(count int) {
	p.t.Helper()
	p.waitFor(fmt.Sprintf(`document.querySelectorAll(".versions > a").length === %d`, count))
}

func TestE2EHistory(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		s.put("/key", "first life "+valueMarkup)
		s.delete("/key")
		for i := range 25 {
			s.put("/other", "")
			s.put("/key", fmt.Sprintf("value %d.", i), "ttl=3600")
		}
		p, panel := s.open("/key")
		changes := p.within(".value-panel .diff")
		panel.click("History")
		changes.see("value 23.", "value 24.")
		p.listsVersions(20)
		panel.click("Show older")
		p.listsVersions(27)
		s.put("/key", "value 25.", "ttl=3600")
		p.listsVersions(28)

		// Any two versions, and their address.
		p.pickVersion(27)
		var option string
		p.eval(`document.querySelector(".value-panel select").options[4].text`, &option)
		panel.choose("compared with", option)
		changes.see("value 22.", "first life "+valueMarkup)
		p.reload()
		changes.see("value 22.", "first life "+valueMarkup)

		panel.click("Restore")
		p.within("dialog").see("value 25.", "first life")
		s.put("/key", "meanwhile", "ttl=3600")
		p.within("dialog").click("Restore")
		p.within("dialog").see("Someone else has changed this key", "meanwhile")
		p.confirm("Overwrite")
		s.holds("/key", "first life "+valueMarkup)
		if ttl, _ := s.expiry("/key"); ttl == 0 {
			t.Error("the restored key does not expire")
		}

		s.delete("/key")
		panel.gone("Edit")
		p.within(".versions > a").see("Deleted")
		p.pickVersion(2)
		panel.click("Restore")
		p.confirm("Restore")
		s.holds("/key", "meanwhile")
	})
}

func TestE2EHistoryEndsAtCompaction(t *testing.T) {
	t.Parallel()
	s := valueStore{t, binaries.Start(t).URL, "v3"}
	for _, value := range []string{"two", "three", "four"} { // these are their revisions
		s.put("key", value)
	}
	s.delete("key")
	send(t, http.MethodPost, s.url+"/v3/kv/compaction", `{"revision":3}`)
	p, panel := s.open("key")
	p.expectStatus(http.StatusBadRequest)
	panel.click("See its history")
	panel.see("v3 does not record who made a change")
	if got := panel.text(); !regexp.MustCompile(`5 Deleted [-\d]{10} [:\d]{8} 4 Changed [-\d]{10} [:\d]{8} 4 B 3 Changed [-: \d]*5 B v3`).MatchString(got) {
		t.Errorf("the history is %s", got)
	}
	p.open(s.route("never") + "&tab=history")
	panel.see("No history")
}

func TestE2EHistoryTellsWhoAndWhen(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4", "--auth-guest=read")
	send(t, http.MethodPut, m.URL+"/v2/auth/users/root", `{"user":"root","password":"pw"}`)
	send(t, http.MethodPut, m.URL+"/v2/auth/users/deploy", `{"user":"deploy","password":"pw","roles":["root"]}`)
	send(t, http.MethodPut, m.URL+"/v2/auth/enable", "")
	const key, text = "/app/settings.yaml", "database:\n  host: db%d.internal\n  port: 5432\n  pool: %d\ncache:\n  ttl: 30s\n"
	for i, user := range []string{"root", "deploy", "deploy", "root"} {
		valueStore{t, strings.Replace(m.URL, "//", "//"+user+":pw@", 1), "v2"}.put(key, fmt.Sprintf(text, 1+i/2, 10+5*i))
	}
	p, panel := valueStore{t, m.URL, "v2"}.open(key)
	panel.click("History")
	p.pickVersion(1)
	if got := panel.text(); !regexp.MustCompile(`Changed deploy \d{4}-\d\d-\d\d \d\d:\d\d:\d\d .* Created root `).MatchString(got) {
		t.Errorf("the history is %s", got)
	}
	for _, action := range []string{"Edit", "Restore", "Copy key", "Move key", "Delete key", "New key"} {
		if p.offers(action) {
			t.Errorf("a guest who may only read is offered %q", action)
		}
	}

	// Signing in mounts the view again, with the actions that the user may take.
	p.signInAs("deploy", "pw")
	panel.see("Restore")
	p.shot("value-history")
	panel.click("Edit")
	panel.fill("Value", "typed")
	panel.click("Review and save")
	p.confirm("Save")
	valueStore{t, m.URL, "v2"}.holds(key, "typed")
}
