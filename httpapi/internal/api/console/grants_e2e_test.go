//go:build e2e

package console_test

import (
	"net/http"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// startGrant fills in the dialog that grants access to the role shop.
func (p *page) startGrant(keys, access string) {
	p.t.Helper()
	p.click("Grant to shop")
	p.fill("Keys", keys)
	p.choose("Access", access)
}

func TestE2EGrantsOnlyAdd(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		s.put("/shop/color", "blue")
		p := openPage(t, s.url, "#/users?api="+s.api)
		p.click("New role")
		p.fill("Name", "shop")
		p.submitDialog("Add role")
		role := p.row("shop")

		p.startGrant("/shop", "Read")
		p.within("dialog").click("Grant")
		p.see("/shop is a directory")
		p.shot("grant-directory")
		p.click("Use /shop/*")
		p.submitDialog("Grant")
		role.see("/shop/* read")
		for _, access := range []string{"Write", "Read"} {
			p.startGrant("/shop/*", access)
			p.submitDialog("Grant")
			role.see("/shop/* read and write")
		}

		p.click("Revoke /shop/* from shop")
		p.choose("Access", "Read")
		p.see("permission to read /shop/*")
		p.shot("revoke")
		p.submitDialog("Revoke")
		role.see("/shop/* write")

		// In v3 these two ranges begin with the same key.
		p.startGrant("/shop/", "Read and write")
		p.within("dialog").click("Grant")
		p.see("/shop/ is a directory")
		p.submitDialog("Grant")
		p.click("Revoke /shop/ from shop")
		p.choose("Access", "Write")
		p.submitDialog("Revoke")
		role.see("/shop/* write", "/shop/ read")
		role.gone("read and write")
	})
}

func TestE2ENamesWithOuterSpaces(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	send(t, http.MethodPut, m.URL+"/v2/auth/roles/shop", `{"role":"shop","permissions":{"kv":{"read":["/sp/* "]}}}`)
	send(t, http.MethodPut, m.URL+"/v2/auth/users/sam%20", `{"user":"sam ","password":"pw"}`)
	send(t, http.MethodPost, m.URL+"/v3/auth/role/add", `{"name":"shop"}`)
	send(t, http.MethodPost, m.URL+"/v3/auth/role/grant", `{"name":"shop","perm":{"key":"L3NwLyog"}}`)
	send(t, http.MethodPost, m.URL+"/v3/auth/user/add", `{"name":"sam ","password":"pw"}`)
	p := newPage(t, m.URL)
	refuses := func(action string) {
		t.Helper()
		p.within("dialog").click(action)
		p.see("cannot begin or end with a space")
		p.submitDialog("Cancel")
	}
	for _, api := range []string{"v2", "v3"} {
		p.open("#/users?api=" + api)
		p.see("Authentication in "+api, "sam")
		p.waitFor(`document.querySelector(".name .outer-space") && document.querySelector(".grant .outer-space")`)
		p.shot("users-spaces")
		p.startGrant("/other/* ", "Read")
		refuses("Grant")
		p.click("New role")
		p.fill("Name", " shop")
		refuses("Add role")
		p.click("New user")
		p.fill("Name", "kim ")
		p.fillNewPassword("Password", "pw")
		refuses("Add user")
		p.click("Delete the user sam")
		p.see(`Delete the user "sam " from`)
		p.submitDialog("Delete")
	}
}
