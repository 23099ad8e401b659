//go:build e2e

package console_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// dirRoute returns the route of a directory of v2, or of the prefix with its name and a slash.
func (s valueStore) dirRoute(dir string) string {
	return "#/keys?api=" + s.api + "&dir=" + dir + map[string]string{"v3": "/"}[s.api]
}

// runShell runs what the console has copied, and returns its output. It finds witanctl, which talks to the server.
func (s valueStore) runShell(command string) string {
	s.t.Helper()
	binaries.Program(s.t, "curl")
	sh := exec.CommandContext(s.t.Context(), "sh")
	sh.Dir, sh.Stdin = s.t.TempDir(), strings.NewReader(command+"\n")
	sh.Env = []string{"PATH=" + os.Getenv("PATH"), "WITANCTL_ENDPOINTS=" + s.url}
	if strings.HasPrefix(command, "witanctl") {
		sh.Env[0] = "PATH=" + filepath.Dir(binaries.Binary(s.t, "witanctl"))
	}
	var stderr strings.Builder
	sh.Stderr = &stderr
	out, err := sh.Output()
	if err != nil {
		s.t.Fatalf("%.300s: %v: %s", command, err, &stderr)
	}
	return string(out)
}

func TestE2EValueNewKey(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		s.put("/app/taken", "first")
		p, panel := s.open("/app/taken")
		p.expectStatus(http.StatusPreconditionFailed)
		p.click("New key")
		p.fill("Value", "second")
		p.press("Escape")
		p.click("New key")
		p.fill("Key", "/app/taken")
		p.fill("Time to live", "1h 30m")
		p.click("Create")
		p.see("already exists")
		if s.api == "v2" {
			p.shot("value-new")
		}
		s.holds("/app/taken", "first")
		p.fill("Key", "/app/free")
		p.confirm("Create")
		panel.see("/app/free", "second", "Expires in 1h")

		p.click("New key")
		p.upload("From a file", []byte("\xff\x00\r\n"))
		p.see("4 B")
		p.confirm("Create")
		s.holds("/app/upload", "\xff\x00\r\n")

		if s.api == "v2" {
			p.click("New key")
			p.fill("Key", "/../members/../made")
			p.click("A directory")
			p.confirm("Create")
			if got := send(t, http.MethodGet, s.url+"/v2/keys/made", ""); !strings.Contains(got, `"dir":true`) {
				t.Errorf("made %s", got)
			}
		}
	})
}

func TestE2EValueOddKeys(t *testing.T) {
	t.Parallel()
	s := valueStore{t, binaries.Start(t).URL, "v3"}
	s.put("b", "neighbour")
	p, panel := s.open("b")
	for _, key := range [][2]string{{".", "."}, {"..", ".."}, {"a//../b", "a//../b"}, {`\xff\x0a%2F`, "\xff\n%2F"}} {
		p.click("New key")
		p.fill("Key", key[0])
		p.fill("Value", "one")
		p.fill("Time to live", "3600")
		p.confirm("Create")
		panel.see(key[0] + " Edit")
		panel.click("Edit")
		panel.fill("Value", "two")
		p.press("Control+Enter")
		p.confirm("Save")
		s.holds(key[1], "two")
		if ttl, _ := s.expiry(key[1]); ttl == 0 {
			t.Errorf("%q has lost its lease", key[1])
		}
		panel.click("Delete key")
		p.confirm("Delete")
		s.holds(key[1], noKey)
		panel.click("See its history")
		panel.see("Deleted", "Changed", "Created")
	}
	s.holds("b", "neighbour")
}

func TestE2EValueCopyMoveDelete(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		noun := map[string]string{"v2": " directory", "v3": " prefix"}[s.api]
		s.put("/t/a/_hidden", "\xff", "ttl=3600")
		s.put("/t/a/sub/key", "")
		s.put("/t/ab", "beside")
		s.put("/t/taken/key", "taken")
		p := openPage(t, s.url, s.dirRoute("/t/a"))
		p.expectStatus(http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusPreconditionFailed, http.StatusRequestEntityTooLarge)
		dialog := p.within("dialog")
		relocate := func(action, to string) {
			p.click(action)
			p.fill("To", to)
			dialog.click(strings.Fields(action)[0])
		}
		rejected := func(reason string) {
			t.Helper()
			dialog.see(reason)
			p.confirm("Cancel")
		}

		relocate("Copy"+noun, "/t/taken")
		rejected("already exists")
		relocate("Move"+noun, "/t/a/sub/in")
		rejected("inside the source directory")
		for _, key := range []string{"/t/a/sub/key", "/t/a/new"} {
			p.beforeWrite(s.putScript(key, "meanwhile"))
			relocate("Move"+noun, "/t/b")
			rejected("Nothing was changed")
			s.holds(key, "meanwhile")
			s.holds("/t/b/_hidden", noKey)
		}
		relocate("Move"+noun, "/t/b")
		p.waitFor(`location.hash.includes("/t/b")`)
		s.holds("/t/a/_hidden", noKey)
		s.holds("/t/b/_hidden", "\xff")
		s.holds("/t/ab", "beside")
		if ttl, _ := s.expiry("/t/b/_hidden"); ttl == 0 {
			t.Error("the moved key does not expire")
		}
		relocate("Copy"+noun, "/t/c")
		p.waitFor(`location.hash.includes("/t/c")`)
		s.holds("/t/c/sub/key", "meanwhile")

		p.click("Delete" + noun)
		dialog.see("from "+s.api, "3 keys will be deleted")
		if s.api == "v2" {
			p.shot("value-delete")
		}
		s.put("/t/c/late", "")
		dialog.click("Delete")
		dialog.see("4 keys will be deleted", "Nothing was deleted")
		p.confirm("Delete")
		s.holds("/t/c/_hidden", noKey)
		s.holds("/t/b/_hidden", "\xff")

		// Too much for one request: the command that the dialog names does it.
		for i := range 20 {
			s.put(fmt.Sprint("/t/big/", i), strings.Repeat("x", 500))
		}
		p.open(s.dirRoute("/t/big"))
		p.within(".crumbs").see("big")
		relocate("Move"+noun, "/t/it's")
		dialog.see("too large for one request")
		s.holds("/t/it's/0", noKey)
		s.runShell(p.within("dialog .command").copied("Copy"))
		s.holds("/t/it's/19", strings.Repeat("x", 500))
		s.holds("/t/big/19", noKey)
		p.confirm("Cancel")

		s.put("/t/one", "yyy")
		p.open(s.route("/t/one"))
		relocate("Move key", "/t/ab")
		rejected("already exists")
		relocate("Move key", "/t/moved")
		p.within(".value-panel").see("/t/moved", "yyy")
		s.holds("/t/one", noKey)
		p.click("Delete key")
		dialog.see("Delete /t/moved from "+s.api, "1 key will be deleted")
		s.put("/t/moved", "newer")
		dialog.click("Delete")
		dialog.see("so it was not deleted", "newer")
		p.confirm("Delete")
		s.holds("/t/moved", noKey)

		s.exchangeDumps(p)
	}, "--max-batch-bytes=8192", "--max-txn-ops=16")
}

func TestE2EValueMovesBetweenGroups(t *testing.T) {
	t.Parallel()
	s := valueStore{t, binaries.Start(t, "--groups=2").URL, "v2"}
	s.put("/a/key", "first")
	p := openPage(t, s.url, s.dirRoute("/a"))
	p.expectStatus(http.StatusBadRequest, http.StatusNotFound, http.StatusPreconditionFailed)
	p.click("Move directory")
	var other string // a directory in the other group
	p.eval(`(async () => {
		for (let i = 0; ; i++) {
			const ops = [{op: "check", key: "/a", prevExist: true}, {op: "check", key: "/b" + i, prevExist: false}];
			if (!(await fetch("../v2/batch", {method: "POST", body: JSON.stringify({ops})})).ok) return "/b" + i;
		}
	})()`, &other)
	p.fill("To", other)
	// The change comes after the keys were read. The batch is rejected for its groups, the copy succeeds, and the removal must not.
	p.beforeWrite(s.putScript("/a/key", "second"))
	p.click("Move")
	p.see("The copy was created, but the original was not deleted because someone has changed it")
	s.holds("/a/key", "second")
	s.holds(other+"/key", "first")
	send(t, http.MethodDelete, s.url+"/v2/keys"+other+"?recursive=true", "")
	p.confirm("Move")
	s.holds("/a/key", noKey)
	s.holds(other+"/key", "second")

	// No batch spans two groups, so an import splits it.
	p.upload("Import a dump", []byte(`{"format":"witan-dump/1","nodes":[{"key":"/a/key","value":"1"},{"key":"`+other+`/key","value":"2"}],"index":1}`))
	p.fill("Into", "/")
	p.see("1 key will be created and 1 overwritten")
	p.confirm("Import")
	s.holds("/a/key", "1")
	s.holds(other+"/key", "2")
}

func TestE2EValueCurl(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		const key = "/it's $(a) `b` [1-2]{c,d}?#%41 é"
		s.put(key, "start")
		p, panel := s.open(key)
		run := func() {
			t.Helper()
			s.runShell(p.within("dialog").copied("Copy as curl"))
			p.confirm("Cancel")
		}
		for i, value := range []string{"", "@file", "-o x'; echo \"$HOME\" `id` !! \\n &a=b\n\n", "\x00\xff\x1b[2J\r\n", strings.Repeat("é", 100_000)} {
			panel.see(map[string]string{"v2": "Modified", "v3": fmt.Sprint("Version ", i+1)}[s.api])
			before := panel.text()
			panel.upload("Upload", []byte(value))
			run()
			s.holds(key, value)
			panel.gone(before)
			if got := s.runShell(panel.copied("Copy as curl")); got != value {
				t.Errorf("curl read %.100q, want %.100q", got, value)
			}
		}
		value := s.get(key)
		for _, step := range [][2]string{{"Copy key", "/copy"}, {"Move key", "/moved"}} {
			panel.click(step[0])
			p.fill("To", step[1])
			run()
			s.holds(step[1], value)
		}
		s.holds(key, noKey)
		p.open(s.route("/moved"))
		panel.see("/moved Edit")
		panel.click("Delete key")
		run()
		s.holds("/moved", noKey)

		created := map[string]string{"v2": "/new", "v3": ".."}[s.api]
		p.click("New key")
		p.fill("Key", created)
		p.fill("Time to live", "1h")
		run()
		if ttl, _ := s.expiry(created); ttl == 0 {
			t.Error("the new key does not expire")
		}
	})
}
