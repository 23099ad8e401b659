//go:build e2e

package console_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// exchangeDumps passes a dump from the console to the real witanctl, and one back. The member must take
// fewer than 20 writes of 500 bytes in one request, so that the import has to split them.
func (s valueStore) exchangeDumps(p *page) {
	s.t.Helper()
	witanctl := "witanctl " + map[string]string{"v3": "v3 "}[s.api]
	odd := "/d/sub/" + map[string]string{"v2": "é <&>", "v3": "\xff"}[s.api]
	s.put("/d/_hidden", "\xff\x00", "ttl=3600")
	s.put("/d/config", `{"a":1,"b":"\u0085"}`)
	s.put(odd, "")
	for i := range 20 {
		s.put(fmt.Sprintf("/d/many/%02d", i), strings.Repeat("x", 500))
	}
	if s.api == "v2" {
		send(s.t, http.MethodPut, s.url+"/v2/keys/d/empty", "dir=true&ttl=3600")
	}
	// dump returns what witanctl finds, without the numbers that change by themselves.
	steady := regexp.MustCompile(`("ttl":3)\d{3}\b|("index":|"revision":)\d+`)
	dump := func() string { return s.runShell(witanctl + "dump /d/") }
	original := dump()
	expectOriginal := func(what, got string) {
		s.t.Helper()
		if steady.ReplaceAllString(got, "$1$2") != steady.ReplaceAllString(original, "$1$2") {
			s.t.Fatalf("%s is\n%s\nbut witanctl has dumped\n%s", what, got, original)
		}
	}
	erase := func() {
		if _, lease := s.expiry("/d/_hidden"); lease != "" {
			send(s.t, http.MethodPost, s.url+"/v3/lease/revoke", `{"ID":`+lease+`}`)
		}
		keysAPI{s.t, s.url, s.api}.remove("/d/")
	}

	p.open(s.dirRoute("/d"))
	p.within(".key-list").see("many")
	p.click("Export as a dump")
	dialog := p.within("dialog")
	_, exported := dialog.download("Export")
	expectOriginal("the export", string(exported))
	erase()
	s.runShell(witanctl + "load - <<'END'\n" + string(exported) + "END")
	expectOriginal("what witanctl has loaded", dump())

	erase()
	s.put("/d/config", `{"a":2,"b":"\u0085"}`)
	p.upload("Import a dump", []byte(original[:len(original)-3]))
	dialog.see("but the text ends", "Nothing was changed")
	p.confirm("Close")
	p.upload("Import a dump", []byte(original))
	dialog.see("22 keys will be created and 1 overwritten")
	dialog.click("Changed")
	dialog.see(`"a": 2`, `"a": 1`)
	s.put("/d/config", "meanwhile")
	dialog.click("Import")
	dialog.see("Someone else has changed a key", "Skipped: /d/config", "0 keys will be created")
	s.holds("/d/config", "meanwhile")
	p.confirm("Import")
	expectOriginal("the import", dump())

	p.upload("Import a dump", []byte(original))
	dialog.see("0 keys will be created")
	p.fill("Into", "/e")
	dialog.see("23 keys will be created")
	p.confirm("Import")
	s.holds("/e/_hidden", "\xff\x00")
}
