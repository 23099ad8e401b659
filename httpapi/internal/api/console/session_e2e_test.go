//go:build e2e

package console_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// TestE2ENarrowRole expects no rejection until rights are taken away: the console must not even ask for what is not allowed.
func TestE2ENarrowRole(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	for _, key := range []string{"app/color", "secret/plan", "services/web/10.0.0.5:80", "services/db/10.0.0.6:5432", "queues/mail/jobs/1", "queues/mail/failed/2", "queues/pay/jobs/1"} {
		send(t, "PUT", m.URL+"/v2/keys/"+key, "value=")
	}
	enableAuthWithAlice(t, m.URL, "/services/web/*", "/queues/mail/*")
	root := asUser(m.URL, "root", rootSecret)

	p := openPage(t, m.URL, "#/in-use")
	p.see("Sign in to see services")
	p.signInAs("alice", aliceSecret)
	p.see("1 service", "web")
	p.click("web")
	p.see("10.0.0.5:80", "To drain an instance, sign in as a user with write permission for /services/web/*")
	if p.offers("Drain") {
		t.Error("alice is offered to drain")
	}
	p.click("Queues")
	p.see("1 queue", "mail 1 0 0 1")
	p.click("mail")
	p.see("2 jobs", "To retry or delete a job, sign in")
	if p.offers("Retry") || p.offers("Delete") {
		t.Error("alice is offered to change a job")
	}
	p.open("#/in-use?list=queues&name=pay")
	p.see("Your roles do not allow reading /queues/pay/*")
	p.click("Locks")
	p.see("No locks to show", "The v2 roles of alice do not grant read permission")
	for _, view := range [][2]string{{"#/keys", "app"}, {"#/feed?api=v2", "No changes yet"}, {"#/cluster", "m0"}} {
		p.open(view[0])
		p.within("main").see(view[1])
		p.gone("secret", "Add member", "Backup")
	}
	p.click("Users")
	p.see("alice by password", "/app/* read and write", "/services/web/* read")
	p.shot("users-narrow")
	p.within("main").click("v3")
	p.see("Authentication in v3", "alice by password", "app/* read and write")
	if p.offers("New user") || p.offers("Disable authentication") {
		t.Error("alice is offered what needs root")
	}
	p.expectNoTrace("alice", aliceSecret)

	p.expectStatus(401, 403)
	send(t, "PUT", root+"/v3/keys/secret?ttl=600", "plan")
	p.open("#/in-use?list=leases") // only the server knows whose keys the leases have
	p.see("Your roles do not allow this")
	p.open("#/users?api=v3")

	send(t, "POST", root+"/v3/auth/user/grant", `{"user":"alice","role":"root"}`)
	send(t, "PUT", root+"/v2/auth/users/alice", `{"user":"alice","password":"changed"}`)
	p.see("New user", "Disable authentication")
	p.within("main").click("v2")
	p.see("a guest")
	p.within("main").click("Sign in")
	p.fill("User", "alice")
	p.fill("Password", aliceSecret)
	p.press("Enter")
	p.see("Incorrect user name or password")
	p.shot("sign-in")
	p.fill("Password", "changed")
	p.submitDialog("Sign in")
	p.see("alice by password")
	p.open("#/keys?api=v2&key=/app/color")
	p.click("Edit")
	p.fill("Value", "draft")
	p.click("Sign out")
	p.confirm("Discard and sign out")
	p.see("Sign in")
	p.gone("Review and save") // the next person at this tab must not see the draft
	p.open("#/users?api=v2")
	p.see("a guest")
	p.gone("alice")

	// While only v3 has auth, its root stands in for v2's.
	p.signInAs("root", rootSecret)
	p.click("Disable authentication")
	p.submitDialog("Disable authentication")
	p.see("Authentication is enabled only in v3, whose users and roles also apply to v2 keys", "alice")
	p.click("Enable authentication")
	p.submitDialog("Enable authentication") // root keeps its password
	p.see("Enabled", "a guest")
	send(t, "GET", root+"/v2/keys/secret/plan", "")
}

// TestE2EClientCertificate lets a tunnel show the certificate, because headless Chromium has no dialog to choose one.
func TestE2EClientCertificate(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	enableAuthWithAlice(t, m.URL)
	ca, secure := tlstest.NewCA(t), &url.URL{Scheme: "https", Host: binaries.FreeAddr(t)}
	own := ca.Issue("member")
	m.Restart("--listen-client-urls", m.URL+","+secure.String(), "--cert-file", own.File, "--key-file", own.KeyFile, "--trusted-ca-file", ca.File, "--client-cert-auth")
	m.AwaitHealthy()
	tunnel := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite:      func(r *httputil.ProxyRequest) { r.SetURL(secure) },
		Transport:    &http.Transport{TLSClientConfig: ca.ClientConfig(ca.Issue("alice"))},
		ErrorHandler: badGateway,
	})
	t.Cleanup(tunnel.Close)

	p := openPage(t, tunnel.URL, "#/users?api=v3")
	p.see("alice by certificate", "app/* read and write")
	p.within("main").click("v2")
	p.see("alice by certificate", "/app/* read and write")
	p.signInAs("root", rootSecret)
	p.see("root by password", "New user")
	p.click("Sign out")
	p.see("alice by certificate")
}

// TestE2EPermissionSets compares the page's idea of permissions with the tables of docs/auth.md.
func TestE2EPermissionSets(t *testing.T) {
	t.Parallel()
	p := openPage(t, binaries.Start(t).URL, "#/users")
	for _, c := range [][2]string{
		{`["/app", "/app/*", "/app*"].map((p) => v2(p)).map((s) => [s.has("/app"), s.hasBelow("/app"), s.has("/app/a"), s.has("/apple")].map(Number).join(""))`, "1000,0110,1111"},
		{`[v2("/*").hasBelow("/"), v2("*").has("/a"), v2("/a*").hasBelow("/"), v2("/a*b").has("/axb")]`, "true,true,false,false"},
		{`starts(v2("/a/*", "/a/b/*", "/a/c", "/b", "/c*", "/c", "x*"))`, "/a*,/b,/c*"},
		{`starts(v2("*", "/a"))`, "/*"},
		{`[v3("app/", "app0")].flatMap((s) => [s.has("app/"), s.has("app/\u{10ffff}"), s.has("app0"), s.hasBelow("app/"), s.hasBelow("app"), s.hasBelow("")])`, "true,true,false,true,false,false"},
		{`[v3("a", "a\0").has("a"), v3("a", "a\0").hasBelow("a"), v3("\0", "\0").hasBelow(""), v3("m", "\0").has("\udcff"), v3("m", "\0").hasBelow("")]`, "true,false,true,true,false"},
		{`[starts(v3("a", "c")), starts(v3("a", "a\0")), starts(v3("\0", "\0")), starts(v3("a/", "a2"))].join(" ")`, "a*,b* a * a/*,a0*,a1*"},
		{`["a\udcff", "é", ""].map((prefix) => Object.values(r.prefixRange(prefix)).join(" "))`, "Yf8= Yg==,w6k= w6o=,AA== AA=="},
	} {
		var got string
		p.eval(`import("./core/ranges.js").then((r) => {
			const v2 = (...patterns) => r.patternSet(patterns), v3 = (key, end) => r.rangeSet([{key: btoa(key), range_end: btoa(end)}]);
			const starts = (set) => set.starts().map((s) => s.key + (s.below ? "*" : ""));
			return String(`+c[0]+`);
		})`, &got)
		if got != c[1] {
			t.Errorf("%s\ngot  %s\nwant %s", c[0], got, c[1])
		}
	}
}
