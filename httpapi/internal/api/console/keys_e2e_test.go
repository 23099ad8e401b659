//go:build e2e

package console_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EKeysBrowse(t *testing.T) {
	t.Parallel()
	forBothAPIs(t, binaries.Start(t), func(t *testing.T, k keysAPI) {
		p := openPage(t, k.base, k.route("keys", ""))
		p.see("No keys yet", "New key", k.api+" empty")
		p.shot("keys-empty-" + k.api)
		var commands []string
		p.eval(`[...document.querySelectorAll(".command pre")].map((e) => e.textContent)`, &commands)
		if len(commands) != 2 {
			t.Fatalf("the commands are %q", commands)
		}
		binaries.Program(t, "curl")
		for _, command := range commands {
			p.see("No keys yet")
			script := "PATH=" + filepath.Dir(binaries.Binary(t, "witanctl")) + ":$PATH; " + command
			if out, err := exec.CommandContext(t.Context(), "sh", "-c", script).CombinedOutput(); err != nil {
				t.Fatalf("%s: %v, %s", command, err, out)
			}
			p.keysListed(k.dirName("app"))
			k.remove("app/")
		}

		k.put("app/config", `{"debug":true,"workers":8}`, "app/db/host", "db1.internal", "app/db/port", "5432", "app/motd", "Hello", "zone", "eu")
		k.putWith("app/leader", "node-2", "ttl=36000")
		p.keysListed(k.dirName("app"), "zone")
		p.eval(`document.querySelector(".key-list").focus()`, nil)
		p.press("Home", "Enter")
		p.keysListed("config", k.dirName("db"), "leader", "motd")
		p.switchSays(k.api + " has keys")
		p.within(".key-values").see(`config {"debug":true,"workers":8} 26 B`, "motd Hello")
		k.put("app/motd", "Welcome")
		p.within(".key-values").see("motd Welcome")
		p.press("Enter")
		p.within(".key-detail").see("workers")
		p.waitFor(`document.querySelector('.key-list [aria-selected="true"]').textContent === "config"`)
		p.within(".key-list").see("9h")
		p.press("Delete")
		p.within("dialog").see("app/config")
		p.press("Escape")
		p.keysActive("config")
		p.press("ArrowDown", "ArrowRight")
		p.keysListed("host", "port")
		p.press("ArrowLeft")
		p.keysActive(k.dirName("db"))
		p.press("m")
		p.keysActive("motd")
		p.eval("history.back()", nil)
		p.keysListed("host", "port")

		p.keysJump("app/config")
		p.within(".key-detail").see("workers")
		p.keysActive("config")
		p.shot("keys-" + k.api)
		p.resizePanes()
		p.keysJump("app/db/port")
		p.within(".key-detail").see("5432")
		k.put("app/db/port", "6543")
		p.within(".key-detail").see("6543")
		p.reload()
		p.within(".key-detail").see("6543")
		p.resize(390, 800)
		p.gone("host")
		p.click("Back to the list")
		p.see("host")
		p.shot("keys-list-" + k.api)
		p.resize(1280, 800)
		p.keysJump("app")
		p.keysListed("config", k.dirName("db"), "leader", "motd")

		p.press("/")
		p.typeText("DB")
		p.press("Enter")
		found := []string{"db/host", "db/port"}
		if k.api == "v2" {
			found = append([]string{"db"}, found...)
		}
		p.keysListed(found...)
		p.choose("Search in", "Values")
		p.keysListed("db/host")
		p.click("db/host")
		p.reload()
		p.see("1 result", "db1.internal")
		p.shot("keys-search-" + k.api)
		p.click("Match case")
		p.see("Nothing found")
		p.open(k.route("keys", "q=*/p%3Frt&in=key&match=glob"))
		p.keysListed("app/db/port")
		p.click("app/db/port")
		p.within(".key-detail").see("6543")
		p.expectStatus(404) // of the key that is shown
		k.remove("app/")
		p.see("Nothing found", "deleted")
		p.click("Clear the search")
		p.keysListed("zone")
	})
}

// resizePanes moves the bar between the panes with a mouse, a finger and the keyboard.
func (p *page) resizePanes() {
	p.t.Helper()
	const middle = `((box) => box.x + box.width / 2)(document.querySelector(".key-divider").getBoundingClientRect())`
	var x float64
	p.eval("Math.round("+middle+")", &x)
	movedBy := func(pixels int) {
		p.t.Helper()
		p.waitFor(fmt.Sprintf("Math.abs(%s - %f - %d) < 2", middle, x, pixels))
	}
	for i, kind := range []string{"mousePressed", "mouseMoved", "mouseReleased"} {
		p.cdp("Input.dispatchMouseEvent", params{"type": kind, "x": x + float64(100*min(i, 1)), "y": 400, "button": "left", "clickCount": 1}, nil)
	}
	movedBy(100)
	if !*inFirefox { // firefoxTab.try has no command for touch
		for i, kind := range []string{"touchStart", "touchMove", "touchEnd"} {
			p.cdp("Input.dispatchTouchEvent", params{"type": kind, "touchPoints": []params{{"x": x + float64(100+100*min(i, 1)), "y": 400}}}, nil)
		}
		movedBy(200)
	}
	p.eval(`document.querySelector(".key-divider").focus()`, nil)
	p.press("Enter", "ArrowRight")
	movedBy(20)
}

func TestE2EKeysWithOddNames(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t)
	forBothAPIs(t, m, func(t *testing.T, k keysAPI) {
		// In the order of their bytes, which for the last two is not JavaScript's.
		names := []string{"\x01\n", " a b ", "#?&=+", "%41%", keysMarkup, "\u202etxt", "\uff5e", "😀"}
		shown := []string{`\x01\x0a`, " a b ", "#?&=+", "%41%", keysMarkup, `\u202etxt`, "\uff5e", "😀"}
		const dir = "50% off? #1/"
		k.put(dir+names[0], "value 0.")
		p := openPage(t, k.base, k.route("keys", ""))
		p.click("50% off? #1")
		p.keysListed(shown[0])
		for i, name := range names {
			k.put(dir+name, "value "+string(rune('0'+i))+".")
		}
		p.keysListed(shown...)
		for i, name := range shown {
			p.within(".key-list").click(strings.TrimSpace(name))
			p.within(".key-detail").see("value " + string(rune('0'+i)) + ".")
		}
		p.reload()
		p.keysListed(shown...)
		p.expectStatus(404) // of the key that is shown
		k.remove(dir)
		p.keysListed()
	})

	t.Run("hidden", func(t *testing.T) {
		k := keysAPI{t, m.URL, "v2"}
		k.put("h/_secret", "1", "h/plain", "1")
		p := openPage(t, k.base, k.route("keys", "key=/h")) // a link to a key that is a directory
		p.expectStatus(403, 404)
		p.keysListed("plain")
		k.put("h/_other", "1", "h/sub/_below", "1")
		p.keysListed("plain", "sub")
		p.click("Hidden keys")
		p.keysListed("_other", "_secret", "plain", "sub")
		p.open(k.route("keys", "dir=/none/yet"))
		p.see("No such directory")
		k.put("none/yet/now", "1")
		p.keysListed("now")
	})

	t.Run("slashes and bytes", func(t *testing.T) {
		k := keysAPI{t, m.URL, "v3"}
		k.put("../up", "dots", "./here", "dot", "/lead", "leading", "a", "plain", "a/", "trailing", "a//b", "doubled", "\xff/\xfe", "bytes")
		p := openPage(t, k.base, k.route("keys", ""))
		for _, tt := range []struct {
			clicks []string
			value  string
		}{
			{[]string{"../", "up"}, "dots"}, {[]string{"./", "here"}, "dot"}, {[]string{"/", "lead"}, "leading"}, {[]string{"a"}, "plain"},
			{[]string{"a/", "(the prefix itself)"}, "trailing"}, {[]string{"a/", "/", "b"}, "doubled"}, {[]string{`\xff/`, `\xfe`}, "bytes"},
		} {
			p.keysListed("../", "./", "/", "a", "a/", `\xff/`)
			for _, name := range tt.clicks {
				p.within(".key-list").click(name)
			}
			p.within(".key-detail").see(tt.value)
			p.click("All keys")
		}
	})
}

func TestE2EKeysOfANarrowRole(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t)
	keysAPI{t, m.URL, "v2"}.put("app/color", "blue", "motd", "Hello", "secret/key", "1")
	send(t, "PUT", m.URL+"/v2/auth/users/root", `{"user":"root","password":"secret"}`)
	send(t, "PUT", m.URL+"/v2/auth/roles/guest", `{"role":"guest","permissions":{"kv":{"read":["/app/*","/motd"],"write":[]}}}`)
	send(t, "PUT", m.URL+"/v2/auth/enable", "")
	p := openPage(t, m.URL, "#/keys")
	p.keysListed("/app", "/motd")
	p.click("/motd")
	p.see("Hello")
	p.shot("keys-narrow")
	p.click("/app")
	p.keysListed("color")
	p.switchSays("") // the mark is only for those who may read all keys
	p.open("#/feed")
	p.see("No changes yet")
	send(t, "PUT", strings.Replace(m.URL, "//", "//root:secret@", 1)+"/v2/keys/app/size", "value=42")
	p.see("/app/size")
	p.open("#/feed?api=v2&prefix=/secret")
	p.see("You do not have permission to read", "Watch /app")
	p.open("#/keys?api=v3")
	p.keysListed("/app/", "/motd") // the guest's patterns, in v3
	p.expectStatus(403)            // this page stays open
	send(t, "DELETE", strings.Replace(m.URL, "//", "//root:secret@", 1)+"/v2/auth/unified", "")
	p = openPage(t, m.URL, "#/keys?api=v3")
	p.see("Access to v3 keys is denied", "Authentication is enabled only in v2", "witanctl unify", "Switch to v2")
}

func TestE2EKeysOfANarrowV3Role(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	keysAPI{t, m.URL, "v3"}.put("app/color", "blue", "apple", "red", "secret", "1")
	for _, call := range [][2]string{
		{"user/add", `{"name":"root","password":"secret"}`},
		{"user/add", `{"name":"reader","password":"secret"}`},
		{"role/add", `{"name":"root"}`},
		{"role/add", `{"name":"app"}`},
		{"role/grant", `{"name":"app","perm":{"key":"YXBw","range_end":"YXBx"}}`}, // the prefix "app", without a slash
		{"user/grant", `{"user":"root","role":"root"}`},
		{"user/grant", `{"user":"reader","role":"app"}`},
		{"enable", "{}"},
	} {
		send(t, "POST", m.URL+"/v3/auth/"+call[0], call[1])
	}
	root := asUser(m.URL, "root", "secret")
	send(t, "PUT", root+"/v2/keys/plan", "value=ours")

	// Each state has a subtest, so that its page is closed before the next state makes its requests fail.
	t.Run("unified", func(t *testing.T) {
		p := openPage(t, m.URL, "#/keys?api=v2")
		p.see("Sign in to see keys")
		p.signInAs("root", "secret") // once, as a user of v3
		p.keysListed("plan")
		p.open("#/keys?api=v3")
		p.keysListed("app/", "apple", "secret")
		p.open("#/users")
		p.see("Authentication in v3")
		p.open("#/users?api=v2")
		p.see("also apply to v2 keys")
		p.shot("users-unified")
	})
	send(t, "DELETE", root+"/v2/keys/plan", "")
	send(t, "DELETE", root+"/v2/auth/unified", "")

	t.Run("not unified", func(t *testing.T) {
		p := openPage(t, m.URL, "#/in-use?list=locks")
		p.see("Access to v2 keys is denied", "--unprotected-api=v2", "Sign in to see v3 locks and elections")
		p.shot("in-use-v3-auth")
		for _, view := range []string{"#/feed", "#/keys"} {
			p.open(view + "?api=v2")
			p.see("Access to v2 keys is denied", "Switch to v3")
			p.open(view)
			p.see("Sign in to see keys")
		}
		p.signInAs("reader", "secret")
		p.keysListed("app/", "apple")
		p.click("apple")
		p.within(".key-detail").see("red")
		p.keysListed("app/", "apple")
		p.click("All keys")
		p.see("1 path that you can read")
	})

	m.Restart("--unprotected-api=v2")
	m.AwaitHealthy()
	t.Run("an API that is open and empty does not hide the other", func(t *testing.T) {
		p := openPage(t, m.URL, "")
		p.see("Sign in to see keys", "Switch to v2")
		p.signInAs("root", "secret")
		p.keysListed("app/", "apple", "secret")
		p.expectStatus(404)
		for route, missing := range map[string]string{
			"#/keys?api=v2": "No keys yet in v2", "#/keys?api=v2&dir=/app": "No such directory", "#/keys?api=v2&q=apple": "Nothing found", "#/feed?api=v2": "No changes yet",
		} {
			p.open(route)
			p.see(missing, "Switch to v3")
		}
		p.open("#/keys?api=v2&key=/apple")
		p.within(".key-detail").see("This key does not exist", "Switch to v3")
		p.shot("key-missing")
		p.within(".key-detail").click("Switch to v3")
		p.keysListed("app/", "apple", "secret")
	})

	send(t, "PUT", root+"/v2/auth/roles/guest", `{"role":"guest"}`)
	send(t, "PUT", root+"/v2/auth/users/root", `{"user":"root","password":"secret"}`)
	send(t, "PUT", root+"/v2/auth/enable", "")
	t.Run("while both ask for a sign-in, the choice waits for it", func(t *testing.T) {
		p := openPage(t, m.URL, "")
		p.see("Sign in to see keys")
		p.signInAs("root", "secret")
		p.keysListed("app/", "apple", "secret")
	})
}
