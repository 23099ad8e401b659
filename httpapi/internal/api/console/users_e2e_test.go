//go:build e2e

package console_test

import (
	"encoding/base64"
	"net/url"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

const (
	rootSecret  = "röot: secret"
	aliceSecret = "alice-secret"
	markupName  = `<img src=x onerror=alert(1)>`
)

// asUser returns base with credentials, for send.
func asUser(base, user, password string) string {
	return strings.Replace(base, "://", "://"+url.UserPassword(user, password).String()+"@", 1)
}

// enableAuthWithAlice enables auth in both APIs. alice may read and write below app, and in v2 read what patterns name.
func enableAuthWithAlice(t *testing.T, base string, patterns ...string) {
	t.Helper()
	for _, step := range [][2]string{
		{"user/add", `{"name":"root","password":` + quote(rootSecret) + `}`}, {"user/grant", `{"user":"root","role":"root"}`},
		{"user/add", `{"name":"alice","password":` + quote(aliceSecret) + `}`}, {"role/add", `{"name":"app"}`}, {"user/grant", `{"user":"alice","role":"app"}`},
		{"role/grant", `{"name":"app","perm":{"permType":"READWRITE","key":"YXBwLw==","range_end":"YXBwMA=="}}`},
	} {
		send(t, "POST", base+"/v3/auth/"+step[0], step[1])
	}
	send(t, "PUT", base+"/v2/auth/roles/guest", `{"role":"guest"}`)
	send(t, "PUT", base+"/v2/auth/roles/app", `{"role":"app","permissions":{"kv":{"read":`+quote(append(patterns, "/app/*"))+`,"write":["/app/*"]}}}`)
	send(t, "PUT", base+"/v2/auth/users/root", `{"user":"root","password":`+quote(rootSecret)+`}`)
	send(t, "PUT", base+"/v2/auth/users/alice", `{"user":"alice","password":`+quote(aliceSecret)+`,"roles":["app"]}`)
	send(t, "PUT", base+"/v2/auth/enable", "")
	send(t, "POST", asUser(base, "root", rootSecret)+"/v3/auth/enable", "{}")
}

// signInAs signs in to all APIs that have auth enabled.
func (p *page) signInAs(user, password string) {
	p.t.Helper()
	p.within("#sidebar").click("Sign in")
	p.fill("User", user)
	p.fill("Password", password)
	p.submitDialog("Sign in")
}

// submitDialog clicks a button of the open dialog, and waits until that has closed.
func (p *page) submitDialog(action string) {
	p.t.Helper()
	p.within("dialog").click(action)
	p.waitFor(`!document.querySelector("dialog")`)
}

func (p *page) fillNewPassword(label, password string) {
	p.t.Helper()
	p.fill(label, password)
	p.fill("Repeat the password", password)
}

// expectNoTrace fails if a password is in storage, a URL, the document, or one of the texts.
func (p *page) expectNoTrace(user, password string, texts ...string) {
	p.t.Helper()
	var kept string
	p.eval(`(async () => JSON.stringify([{...localStorage}, {...sessionStorage}, document.cookie, history.state, window.name,
		await indexedDB.databases(), await caches.keys(), navigation.entries().map((e) => e.url), document.documentElement.outerHTML]))()`, &kept)
	if !strings.HasPrefix(kept, `[{},{},"",null,"",[],[],`) {
		p.t.Errorf("the page has stored something: %.200s", kept)
	}
	for _, text := range append(append(texts, kept), p.requested()...) {
		for _, form := range []string{password, url.PathEscape(password), url.QueryEscape(password), base64.StdEncoding.EncodeToString([]byte(user + ":" + password))} {
			if strings.Contains(text, form) {
				p.t.Errorf("the password of %s is in %.200s", user, text)
			}
		}
	}
}

// TestE2EManageUsers takes a new cluster to auth in both APIs and back, with nothing but the console.
func TestE2EManageUsers(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	p := openPage(t, m.URL, "#/users")
	p.expectStatus(400, 401, 403, 412) // of polls that cross a change
	p.see("Disabled", "No users yet")
	p.shot("users-open")

	for _, api := range []struct{ name, keys, url, body string }{{"v2", "/app/*", "/v2/keys/app/a", "value=1"}, {"v3", "app/*", "/v3/keys/app/a", "1"}} {
		p.within("main").click(api.name)
		p.see("Authentication in " + api.name)
		p.click("New role")
		p.fill("Name", "app")
		p.submitDialog("Add role")
		p.click("Grant to app")
		p.fill("Keys", api.keys)
		p.choose("Access", "Read and write")
		p.submitDialog("Grant")
		p.see(api.keys + " read and write")

		p.click("New user")
		p.fill("Name", markupName)
		p.fill("Password", aliceSecret)
		p.fill("Repeat the password", "another")
		p.click("app")
		p.click("Add user")
		p.see("The passwords do not match")
		p.fill("Repeat the password", aliceSecret)
		line := p.copied("Copy as curl")
		p.submitDialog("Add user")
		p.row(markupName).see("app")
		if p.expectNoTrace(markupName, aliceSecret, line); !strings.Contains(line, `"password":"PASSWORD"`) {
			t.Errorf("copied %s", line)
		}

		p.click("Enable authentication")
		p.see("without a password or certificate will lose access", map[string]string{"v2": "also apply to v3 keys", "v3": "v2 root user will no longer"}[api.name])
		p.fillNewPassword("Password for root", rootSecret)
		p.shot("users-enable-" + api.name)
		p.submitDialog("Enable authentication")
		p.see("Enabled", "root by password", markupName)
		send(t, "PUT", asUser(m.URL, markupName, aliceSecret)+api.url, api.body)
	}
	if guest := send(t, "GET", m.URL+"/v2/auth/whoami", ""); !strings.Contains(guest, `"read":[],"write":[]`) {
		t.Errorf("guests were to be refused: %s", guest)
	}
	p.shot("users-root")

	for _, api := range []struct{ name, keys string }{{"v3", "app/*"}, {"v2", "/app/*"}} {
		p.open("#/users?api=" + api.name)
		p.see("Authentication in " + api.name)
		whoami := asUser(m.URL, markupName, "changed") + "/" + api.name + "/auth/whoami"
		for _, rejected := range [][2]string{{markupName, "already exists"}, {"a:b", "cannot contain a colon"}} {
			p.click("New user")
			p.fill("Name", rejected[0])
			p.fillNewPassword("Password", "other")
			p.click("Add user")
			p.see(rejected[1])
			p.submitDialog("Cancel")
		}
		p.click("Password of " + markupName)
		p.fillNewPassword("New password", "changed")
		p.submitDialog("Change password")
		p.click("Password of root") // the session goes on with the new one
		p.fillNewPassword("New password", rootSecret+"2")
		p.submitDialog("Change password")
		p.click("Revoke " + api.keys + " from app")
		p.see("1 user will lose")
		p.submitDialog("Revoke")
		p.click("Roles of " + markupName)
		p.click("app")
		p.click("root")
		p.submitDialog("Save")
		if got := send(t, "GET", whoami, ""); !strings.Contains(got, `"roles":["root"]`) {
			t.Errorf("after the change of roles: %s", got)
		}
		p.gone(api.keys)
		p.click("Delete the role app")
		p.submitDialog("Delete")
		p.click("Delete the user " + markupName)
		p.submitDialog("Delete")
		p.gone(markupName, "app")
		p.expectNoTrace("root", rootSecret+"2")
		p.click("Disable authentication")
		p.see(map[string]string{"v3": "access to those keys will be denied", "v2": "will be able to read and write all keys"}[api.name])
		p.submitDialog("Disable authentication")
		p.see("Disabled")
	}
	p.click("New role")
	p.fill("Name", "../enable")
	p.click("Add role")
	p.see("cannot contain a slash")
	send(t, "PUT", m.URL+"/v2/keys/open", "value=again")
}
