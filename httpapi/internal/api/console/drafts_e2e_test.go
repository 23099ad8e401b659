//go:build e2e

package console_test

import (
	"net/http"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EDraftsBelongToTheirUser(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	send(t, "PUT", m.URL+"/v2/keys/app/color", "value=blue")
	enableAuthWithAlice(t, m.URL)
	root := asUser(m.URL, "root", rootSecret)
	p := openPage(t, m.URL, "#/keys?api=v2&key=/app/color")
	p.expectStatus(http.StatusUnauthorized)
	edit := func(text string) {
		t.Helper()
		p.click("Edit")
		p.fill("Value", text)
	}
	seesNoDraft := func() {
		t.Helper()
		p.within(".value-panel").see("blue")
		p.gone("Review and save", "draft")
	}

	p.signInAs("alice", aliceSecret)
	edit("private")
	p.click("Sign out")
	p.within("dialog").see("will be discarded", "/app/color in v2")
	p.shot("sign-out")
	p.confirm("Cancel")
	p.click("Sign out")
	p.confirm("Discard and sign out")
	p.signInAs("alice", aliceSecret)
	seesNoDraft()

	// Her session expires while the review shows the draft.
	edit("private")
	p.click("Review and save")
	p.within("dialog").see("private")
	p.whileHidden(func() {
		send(t, "PUT", root+"/v2/auth/users/alice", `{"user":"alice","password":"changed"}`)
		send(t, "POST", root+"/v3/auth/user/changepw", `{"name":"alice","password":"changed"}`)
	})
	p.see("Sign in to see")
	p.gone("private", "draft")
	p.signInAs("root", rootSecret)
	seesNoDraft()
	p.click("Sign out")
	p.signInAs("alice", "changed")
	if got := p.within(".value-panel").value("Value"); got != "private" {
		t.Errorf("alice has got back %q", got)
	}
}

func TestE2EDrafts(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t, "--bcrypt-cost=4").URL
	t.Run("new key", func(t *testing.T) { newKeyKeepsAllFields(valueStore{t, url, "v2"}) })
	t.Run("moved in v2", func(t *testing.T) { draftFollowsItsKey(valueStore{t, url, "v2"}, "Move directory") })
	t.Run("moved in v3", func(t *testing.T) { draftFollowsItsKey(valueStore{t, url, "v3"}, "Move prefix") })
	t.Run("guest", func(t *testing.T) { guestSignsInToSave(valueStore{t, url, "v2"}) }) // last, because it enables auth
}

func newKeyKeepsAllFields(s valueStore) {
	s.put("/fields/other", "1")
	p := openPage(s.t, s.url, "#/keys?api=v2&dir=/fields")
	reopen := func() {
		s.t.Helper()
		p.press("Escape")
		p.waitFor(`!document.querySelector("dialog")`)
		p.click("New key")
	}
	p.click("New key")
	p.fill("Key", "/fields/token")
	p.fill("Value", "text")
	p.fill("Time to live", "1h")
	reopen()
	p.confirm("Create")
	s.holds("/fields/token", "text")
	if ttl, _ := s.expiry("/fields/token"); ttl == 0 {
		s.t.Error("the key is permanent")
	}

	p.click("New key")
	p.upload("From a file", []byte("bytes"))
	p.see("Type instead")
	reopen()
	p.confirm("Create")
	s.holds("/fields/upload", "bytes")

	p.click("New key")
	p.fill("Key", "/fields/dir")
	p.click("A directory")
	reopen()
	p.confirm("Create")
	p.waitFor(`location.hash.endsWith("dir=/fields/dir")`)
	p.gone("draft")
}

func draftFollowsItsKey(s valueStore, move string) {
	s.put("/old/key", `{"a":1}`)
	p, panel := s.open("/old/key")
	const isTicked = `document.querySelector(".editor [type=checkbox]").checked`
	panel.click("Edit")
	panel.fill("Value", "a: 2")
	p.waitFor("!" + isTicked)
	panel.fill("Value", `{ "a": 2 }`)
	p.waitFor(isTicked)

	p.click(move)
	p.fill("To", "/new")
	p.confirm("Move")
	p.click("Cluster")
	p.click("1 draft")
	p.within("dialog").see("/new/key in " + s.api)
	p.shot("drafts")
	p.confirm("/new/key")
	p.within(".key-list").see("draft")
	panel.click("Review and save")
	p.confirm("Save")
	s.holds("/new/key", `{"a":2}`)
	p.gone("draft")
}

func guestSignsInToSave(s valueStore) {
	s.put("/app/color", "blue")
	p, panel := s.open("/app/color")
	p.expectStatus(http.StatusUnauthorized, http.StatusBadRequest)
	panel.click("Edit")
	panel.fill("Value", "green")
	p.whileHidden(func() { enableAuthWithAlice(s.t, s.url) })
	p.signInAs("alice", aliceSecret)
	p.within("#sidebar").see("alice")
	if got := panel.value("Value"); got != "green" {
		s.t.Errorf("the editor holds %q", got)
	}
}
