//go:build e2e

package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestE2EWaysOut covers the places in which the console cannot give a whole answer, and must say what the user can do.
func TestE2EWaysOut(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t).URL
	t.Run("large deletion", func(t *testing.T) { largeDeletion(valueStore{t, url, "v2"}) })
	t.Run("leased keys", func(t *testing.T) { undoOfLeasedKeys(valueStore{t, url, "v3"}) })
	t.Run("late warning", func(t *testing.T) { warningAfterThePreview(valueStore{t, url, "v2"}) })
	t.Run("parameters", func(t *testing.T) { errorsNameNoParameters(valueStore{t, url, "v2"}) })
	t.Run("locks", func(t *testing.T) { findALock(t, url) })
}

func largeDeletion(s valueStore) {
	for i := range 12 {
		s.put(fmt.Sprintf("/large/%02d", i), strings.Repeat("x", 900<<10))
	}
	send(s.t, http.MethodDelete, s.url+"/v2/keys/large?recursive=true", "")
	p := openPage(s.t, s.url, "#/past?api=v2&dir=/large")
	p.within(".history-row").see("At least", "deleted", "and at least")
	p.shot("history-large-deletion")
}

func undoOfLeasedKeys(s valueStore) {
	s.put("/leased/key", "value", "ttl=600")
	p := newPage(s.t, s.url)
	p.expectStatus(http.StatusNotFound, http.StatusBadRequest) // the rollback finds that the lease still exists
	p.askToDeleteDirectory(s.api, "/leased/")
	p.confirm("Delete")
	p.within(".toast").click("Undo")
	p.within("dialog").see("cannot be undone", "choose Roll back")
	p.confirm("the keys before this change")
	p.click("Roll back…")
	p.click("Include locks and other expiring keys")
	p.within("dialog").see("1 key will be created")
	p.confirm("Roll back")
	s.holds("/leased/key", "value")
}

func warningAfterThePreview(s valueStore) {
	s.put("/warned/key", "value")
	p := newPage(s.t, s.url)
	p.expectStatus(http.StatusNotFound)
	p.askToDeleteDirectory(s.api, "/warned")
	p.confirm("Delete")
	p.eval(`{
		const real = fetch, notices = [{ code: "busy", text: "Some keys are left alone.", keys: [] }];
		window.fetch = async (url, options) => {
			const response = await real(url, options);
			return /undo.*keysOnly/.test(url) ? Response.json({ ...await response.json(), notices }) : response;
		};
	}`, nil)
	p.within(".toast").click("Undo")
	p.within("dialog").see("1 key will be created")
	p.confirm("Undo")
	p.within(".toast").see("Undone. Some keys are left alone.")
}

func errorsNameNoParameters(s valueStore) {
	s.put("/settings/db", "a key")
	p := openPage(s.t, s.url, "#/past?api=v2&dir=/settings&at=999999")
	p.expectStatus(http.StatusBadRequest, http.StatusConflict)
	p.see("Index 999999 does not exist yet")
	p.open("#/keys?api=v2&dir=/settings")
	for document, want := range map[string]string{`{"db":{"host":"a"}}`: "delete it first", `{"db":`: "choose New key and then From a file"} {
		p.upload("Import a dump or JSON", []byte(document))
		p.within("dialog [role=alert]").see(want)
		p.gone("=true")
		p.confirm("Cancel")
	}
}

func findALock(t *testing.T, base string) {
	for _, key := range []string{"v2/keys/locks/ci/both/a", "v3/keys/ci/both/a", "v2/keys/locks/ci/old/a", "v3/keys/new/a"} {
		send(t, http.MethodPut, base+"/"+key+"?ttl=600", "value=holder")
	}
	p := newPage(t, base)
	p.expectStatus(http.StatusNotFound)
	for name, want := range map[string]string{
		"ci/old": "Keys in v2", "new": "Keys in v3", "none": "Nobody holds /locks/none in v2 or none in v3",
		"ci/both": "Both APIs have this name. Choose /locks/ci/both in v2 or ci/both in v3",
	} {
		p.open("#/in-use?list=locks")
		p.fill("Name or directory", name)
		p.press("Enter")
		p.see(want)
	}
}
