//go:build e2e

package console_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/contender"
	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EConsoleKnowsContenders(t *testing.T) {
	t.Parallel()
	type node struct {
		Key   string `json:"key"`
		TTL   int64  `json:"ttl"`
		Lease int64  `json:"lease,string,omitempty"`
	}
	random := strings.Repeat("K", 26)
	var nodes []node
	for _, start := range []string{"", "/a/", "/a-b/" + random[1:], "/a/" + random, random, "/a/b-" + random} {
		for _, end := range []string{"", "-15s", "-0s", "-s", "-15s.limit-2", "-15s/k", "-x15s", "1a", "-1a", "1a0", "/_cooldown", "_cooldown", ".cooldown"} {
			nodes = append(nodes, node{start + end, 0, 0}, node{start + end, 9, 0}, node{start + end, 9, 0x1a}, node{start + end, 9, -0x1a})
		}
	}
	list, err := json.Marshal(nodes)
	if err != nil {
		t.Fatal(err)
	}
	var got []bool
	script := fmt.Sprintf(`import(new URL("views/value/contender.js", document.baseURI)).then((m) => %s.map(m.isContender))`, list)
	openPage(t, binaries.Start(t).URL, "#/none").eval(script, &got)
	for i, n := range nodes {
		if got[i] != contender.Is(n.Key, n.TTL, n.Lease) {
			t.Errorf("for %+v, the console says %t", n, got[i])
		}
	}
}

func TestE2EImportAndMoveLeaveLocks(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		witanctl := "witanctl --api " + s.api
		s.put("/d/rate", "1")
		dump := s.runShell(witanctl + " lock --ttl 1h /d/lock -- " + witanctl + " dump /d/")
		s.put("/d/rate", "2")
		p := openPage(t, s.url, s.dirRoute("/d"))
		p.within(".key-list").see("rate")
		p.upload("Import a dump", []byte(dump))
		dialog := p.within("dialog")
		dialog.see("are not imported", "0 keys will be created and 1 overwritten")
		p.confirm("Import")
		s.holds("/d/rate", "1")
		s.runShell(witanctl + " lock --wait 0 /d/lock -- witanctl version")

		if s.api == "v2" {
			s.put("/d/lock/"+strings.Repeat("K", 26)+"-3600s", "holder", "ttl=3600")
		} else {
			send(t, http.MethodPost, s.url+"/v3/lease/grant", `{"ID":26,"TTL":3600}`)
			s.put("/d/lock/1a", "holder", "lease=26")
		}
		noun := map[string]string{"v2": " directory", "v3": " prefix"}[s.api]
		p.click("Move" + noun)
		p.fill("To", "/e")
		dialog.click("Move")
		dialog.see("belongs to a lock or an election that is in use")
		dialog.click("Cancel")
		p.click("Copy" + noun)
		p.fill("To", "/e")
		p.confirm("Copy")
		s.holds("/e/rate", "1")
		s.runShell(witanctl + " lock --wait 0 /e/lock -- witanctl version")
	})
}

func TestE2EImportRefusesMessagesFromAnOlderCluster(t *testing.T) {
	t.Parallel()
	s := valueStore{t, binaries.Start(t).URL, "v2"}
	p := openPage(t, s.url, s.dirRoute("/"))
	p.expectStatus(http.StatusNotFound)
	dump := func(id int) []byte {
		return fmt.Appendf(nil, `{"format":"witan-dump/1","root":"/topics/t","nodes":[{"key":"/topics/t/%020d","value":"m"}],"index":900}`, id)
	}
	p.upload("Import a dump", dump(900))
	dialog := p.within("dialog")
	dialog.see("witanctl load --renumber")
	dialog.click("Cancel")
	p.upload("Import a dump", dump(1))
	dialog.see("1 key will be created")
}
