//go:build e2e

package console_test

import (
	"net/http"
	"strings"
	"testing"
)

const (
	valueMarkup = `<img src=x onerror=alert(1)>`
	valueConfig = `{"service":"checkout","replicas":3,"id":12345678901234567890,"database":{"host":"db1.internal","port":5432,"pool":1.50},"features":["wallet","gift-cards"],"debug":false}`
)

func TestE2EValueIsShown(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		s.put("/app/config", valueConfig, "ttl=7200")
		p, panel := s.open("/app/config")
		panel.see(`"id": 12345678901234567890`, `"pool": 1.50`, "Expires in ")
		if s.api == "v3" {
			p.shot("value-json")
		}
		panel.click("Text")
		panel.see(valueConfig)
		panel.click("Hex")
		panel.see("000000 7b 22 73 65")

		panel.click("Edit")
		formatted := panel.value("Value")
		panel.fill("Value", strings.Replace(formatted, `"replicas": 3,`, `"replicas": 4`, 1))
		panel.see("Line 4, column 3: expected a comma")
		panel.click("Go to the error")
		p.press("ArrowLeft")
		p.typeText(",")
		panel.click("Review and save")
		p.confirm("Save")
		s.holds("/app/config", strings.Replace(valueConfig, `"replicas":3`, `"replicas":4`, 1))

		s.put("/app/config", "k8s\x00\n\t\n\x02v1\x12\x03Pod\x12\x07\x12\x05\n\x03web")
		panel.click("Protobuf")
		panel.see(`apiVersion: v1 kind: Pod 2: 1: "web"`)

		s.put("/"+valueMarkup, valueMarkup+"\u202e")
		p.open(s.route("/" + valueMarkup))
		panel.see("/"+valueMarkup, valueMarkup+`\u202e`)
		s.put("/"+valueMarkup, "changed by another")
		panel.see("changed by another")
		s.delete("/" + valueMarkup)
		panel.see("This key was deleted")
		panel.click("See its history")
		panel.see("Deleted", "changed by another")

		// The largest value that the API takes goes in and out byte for byte.
		large := make([]byte, map[string]int{"v2": 1 << 20, "v3": 3<<19 - 200}[s.api])
		for i := range large {
			large[i] = byte(i * i >> 3)
		}
		s.put("/app/logo.png", "none")
		p.open(s.route("/app/logo.png"))
		panel.upload("Upload", large)
		p.confirm("Replace")
		s.holds("/app/logo.png", string(large))
		panel.see("Show more")
		if name, content := panel.download("Download"); name != "logo.png" || string(content) != string(large) {
			t.Errorf("downloaded %s with %d bytes", name, len(content))
		}
		if panel.offers("Edit") {
			t.Error("bytes that are not UTF-8 can be edited as text")
		}
		p.waitFor(`document.querySelector(".value-box").textContent.length < 50000`)

		// In v2 it fits no batch, so it moves in two steps.
		p.expectStatus(http.StatusRequestEntityTooLarge)
		panel.click("Move key")
		p.fill("To", "/app/moved")
		p.confirm("Move")
		s.holds("/app/moved", string(large))
		s.holds("/app/logo.png", noKey)
	})
}

func TestE2EValueExpires(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		s.put("/worker", "alive", "ttl=600")
		p, panel := s.open("/worker")
		panel.see("alive", "Expires in ")
		if s.api == "v2" { // no watcher hears of this
			send(t, http.MethodPut, s.url+"/v2/keys/worker", "refresh=true&prevExist=true&ttl=200000")
			panel.see("Expires in 2d")
			panel.click("Edit")
			panel.fill("Value", "edited")
			panel.click("Review and save")
			p.see("The key keeps its time to live")
			send(t, http.MethodPut, s.url+"/v2/keys/worker", "refresh=true&prevExist=true&ttl=400000")
			p.confirm("Save") // a new index with the same value is no conflict
			if ttl, _ := s.expiry("/worker"); ttl < 390000 {
				t.Errorf("the TTL is %d", ttl)
			}
		}
		s.put("/worker", "dying", "ttl=1")
		panel.see("This key has expired")
	})
}

func TestE2EValueEdit(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		s.put("/ini", "\ufeffa=1\r\nb=2\nc=3\r\nd=4", "ttl=3600")
		_, lease := s.expiry("/ini")
		p, panel := s.open("/ini")
		panel.click("Edit")
		p.press("ArrowDown", "ArrowDown", "End", "0", "Enter", "x")

		// The draft outlives a change of key, of view and of tab.
		p.open(s.route("/other"))
		panel.see("This key does not exist")
		p.open("#/feed")
		p.gone("This key does not exist")
		p.open(s.route("/ini"))
		panel.click("History")
		panel.click("Value (editing)")
		warns := `!dispatchEvent(new Event("beforeunload", {cancelable: true}))`
		p.waitFor(warns)
		panel.click("Review and save")
		p.within("dialog").see("c=30", "1 line removed, 2 lines added")
		p.confirm("Save")
		s.holds("/ini", "\ufeffa=1\r\nb=2\nc=30\r\nx\r\nd=4")
		if ttl, after := s.expiry("/ini"); ttl < 3000 || ttl > 3601 || after != lease {
			t.Errorf("the TTL is %d and the lease %q, which was %q", ttl, after, lease)
		}
		p.waitFor("!" + warns)

		panel.click("Edit")
		panel.choose("Expiry", "Expires in…")
		panel.fill("Time to live", "soon")
		panel.click("Review and save")
		panel.see("The TTL must be")
		panel.choose("Expiry", "Never expires")
		panel.click("Review and save")
		p.confirm("Save")
		if ttl, _ := s.expiry("/ini"); ttl != 0 {
			t.Errorf("the TTL is %d", ttl)
		}

		// A rejection keeps the text. So does a lost answer, and the second attempt finds the first applied.
		p.expectStatus(http.StatusRequestEntityTooLarge)
		panel.click("Edit")
		panel.fill("Value", strings.Repeat("long ", 1000))
		panel.click("Review and save")
		p.within("dialog").click("Save")
		p.within("dialog [role=alert]").see(map[string]string{"v2": "--max-value-bytes", "v3": "too large"}[s.api])
		p.confirm("Cancel")
		if got := panel.value("Value"); len(got) != 5000 {
			t.Errorf("the editor holds %.50q", got)
		}
		panel.fill("Value", "short")
		panel.click("Review and save")
		p.beforeWrite(`await real(url, options); throw new TypeError("lost")`)
		p.within("dialog").click("Save")
		p.see("The change may or may not have been applied")
		p.confirm("Save")
		panel.gone("Value (editing)")
		s.holds("/ini", "\ufeffshort")
	}, "--max-value-bytes=4096", "--max-request-bytes=4096")
}

func TestE2EValueTwoBrowsers(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		const key, text = "/app/settings.yaml", "database:\n  host: db1.internal\n  port: 5432\n  pool: 10\ncache:\n  ttl: 30s\n"
		edited := func(old, with string) string { return strings.Replace(text, old, with, 1) }
		s.put(key, text)
		ann, annPanel := s.open(key)
		bob, bobPanel := s.open(key)
		bob.expectStatus(http.StatusPreconditionFailed)
		annPanel.click("Edit")
		annPanel.fill("Value", edited("db1", "db2"))
		bobPanel.click("Edit")
		bobPanel.fill("Value", edited("10", "25"))
		annPanel.click("Review and save")
		if s.api == "v2" {
			ann.shot("value-save")
		}
		ann.confirm("Save")

		bobPanel.see("Someone else has changed this key", "db2.internal")
		if s.api == "v2" {
			bob.shot("value-edit")
		}
		bobPanel.click("Review and save")
		bob.within("dialog").see("On the server database: host: db2.internal", "Your version database: host: db1.internal port: 5432 pool: 25")
		if s.api == "v2" {
			bob.shot("value-conflict")
		}

		// A change between the last read and the write is caught by the server.
		bob.beforeWrite(s.putScript(key, "a third version"))
		bob.click("Overwrite")
		bob.within("dialog").see("On the server a third version", "pool: 25")
		s.holds(key, "a third version")
		s.delete(key)
		bob.click("Overwrite")
		bob.within("dialog").see("This key was deleted or has expired", "pool: 25")
		s.holds(key, noKey)
		bob.confirm("Create again")
		s.holds(key, edited("10", "25"))
		annPanel.see("pool: 25")
	})
}
