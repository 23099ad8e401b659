//go:build e2e

package console_test

import (
	"encoding/binary"
	"net/http"
	"testing"
	"unicode/utf16"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

const importLabel = "Import a dump or JSON"

func TestE2EInvalidJSONNeedsConsent(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		const warning = "The new value is not valid JSON"
		p := newPage(t, s.url)
		p.expectStatus(http.StatusNotFound)
		panel, dialog := p.within(".value-panel"), p.within("dialog")
		for _, c := range []struct {
			key, old, value string
			warns           bool
		}{
			{"/app/a.json", "1", "true", false},
			{"/app/b.json", "1", "pool: 9", true},
			{"/app/c.json", "1", "\xff\xfe{\x00}\x00", true},
			{"/app/config", `{"a":1}`, `{"a":1,}`, true},
			{"/app/note", "text", "{", false},
		} {
			s.put(c.key, c.old)
			p.open(s.route(c.key))
			panel.see(c.key)
			panel.upload("Upload", []byte(c.value))
			dialog.see("Replace " + c.key)
			if c.warns {
				dialog.see(warning)
			} else {
				dialog.gone(warning)
			}
			p.confirm("Replace")
			s.holds(c.key, c.value)
		}

		p.click("New key")
		p.fill("Key", "/app/new.JSON")
		dialog.fill("Value", "{'a':1}")
		dialog.click("Create")
		p.see(warning, "Line 1, column 2")
		p.shot("new-invalid-json")
		p.click("Cancel")
		p.gone(warning)
		s.holds("/app/new.JSON", noKey)
		dialog.click("Create")
		p.click("Create anyway")
		p.waitFor(`!document.querySelector("dialog")`)
		s.holds("/app/new.JSON", "{'a':1}")
	})
}

func TestE2EImportDocument(t *testing.T) {
	t.Parallel()
	s := valueStore{t, binaries.Start(t).URL, "v2"}
	for key, value := range map[string]string{"users/0/name": "ann", "users/0/admin": "true", "db/host": "db1", "other": "stays"} {
		s.put("/shop/"+key, value)
	}
	p := openPage(t, s.url, s.dirRoute("/shop"))
	p.expectStatus(http.StatusBadRequest, http.StatusPreconditionFailed)
	dialog := p.within("dialog")

	p.upload(importLabel, []byte(`{"db":{"host":"db2","v":1.10},"users":[{"name":"bob"}],"/`+valueMarkup+`/":{"format":"witan-dump/1"}}`))
	dialog.see("2 keys will be created, 2 overwritten and 1 deleted", "/shop/users/0/admin", "/"+valueMarkup+"/ becomes /shop/"+valueMarkup)
	p.shot("import-document")
	s.holds("/shop/db/host", "db1")
	s.put("/shop/db/host", "meanwhile")
	dialog.click("Import")
	dialog.see("Someone else has changed", "2 overwritten")
	s.holds("/shop/db/host", "meanwhile")
	p.confirm("Import")
	for key, value := range map[string]string{"users/0/name": "bob", "users/0/admin": noKey, "db/host": "db2", "db/v": "1.10", "other": "stays"} {
		s.holds("/shop/"+key, value)
	}

	const fromWindows = "\ufeff{\r\n\"name\": \"é\"\r\n}\r\n"
	little, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(fromWindows)))
	big, _ := binary.Append(nil, binary.BigEndian, utf16.Encode([]rune(fromWindows)))
	for _, file := range [][]byte{[]byte(fromWindows), little, big} {
		p.upload(importLabel, file)
		dialog.see("1 key will be created")
		p.confirm("Import")
		s.holds("/shop/name", "é")
		s.delete("/shop/name")
	}

	p.upload(importLabel, []byte("{\n\"a\":1,\n}"))
	dialog.see("line 3: not JSON")
	p.confirm("Cancel")

	// The route refuses the root, so the file's name is proposed.
	p.open(s.dirRoute("/"))
	p.within(".key-list").see("shop")
	p.upload(importLabel, []byte(`{"a":1}`))
	dialog.see("/upload/a")
	p.fill("Into", "/a b?")
	dialog.see("/a b?/a")
	p.confirm("Import")
	s.holds("/a b?/a", "1")

	p.open("#/keys?api=v3")
	p.see("No keys yet in v3")
	p.upload(importLabel, []byte(`{"a":1}`))
	dialog.see("only into v2", "Nothing was changed")
}

// It expects no rejection, so the console must not even ask for the history of the root.
func TestE2ELimitedUserImportsAndSeesHistory(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	send(t, "PUT", m.URL+"/v2/keys/app/color", "value=blue")
	enableAuthWithAlice(t, m.URL)
	p := openPage(t, m.URL, "#/keys?api=v2")
	p.signInAs("alice", aliceSecret)
	p.within(".key-list").see("color")
	p.upload(importLabel, []byte(`{"pool":9}`))
	p.within("dialog").see("/app/pool")
	p.confirm("Import")

	p.within("#sidebar").click("History")
	p.within("#view").see("Back to the keys", "color", "pool")
	p.shot("past-limited")
	p.within("#view").click("v3")
	p.waitFor(`document.querySelector(".past-form input").value === "app/"`)
	p.click("Back to the keys")
	p.gone("Back to the keys")
	p.within("#sidebar").click("History")
	p.waitFor(`document.querySelector(".past-form input")?.value === "app/"`)

	// Keys lists several directories at the root, and so does History.
	send(t, "PUT", asUser(m.URL, "root", rootSecret)+"/v2/auth/roles/app", `{"role":"app","grant":{"kv":{"read":["/web/*"]}}}`)
	p.open("#/past?api=v2")
	p.see("You do not have permission", "/web")
	p.shot("past-limited-several")
	p.within(".empty").click("/app")
	p.see("color", "pool")
}
