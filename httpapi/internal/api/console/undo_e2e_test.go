//go:build e2e

package console_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// putAll sets several keys to a value in one change.
func (s valueStore) putAll(value string, keys ...string) {
	s.t.Helper()
	encode := base64.StdEncoding.EncodeToString
	var sets, puts []string
	for _, key := range keys {
		sets = append(sets, fmt.Sprintf(`{"op":"set","key":%q,"value":%q}`, key, value))
		puts = append(puts, fmt.Sprintf(`{"request_put":{"key":%q,"value":%q}}`, encode([]byte(key)), encode([]byte(value))))
	}
	if s.api == "v2" {
		send(s.t, http.MethodPost, s.url+"/v2/batch", `{"ops":[`+strings.Join(sets, ",")+`]}`)
	} else {
		send(s.t, http.MethodPost, s.url+"/v3/kv/txn", `{"success":[`+strings.Join(puts, ",")+`]}`)
	}
}

// eraseHistory erases the old values of a key, as one does after a secret has leaked.
func (s valueStore) eraseHistory(key string) {
	s.t.Helper()
	if s.api == "v2" {
		send(s.t, http.MethodPost, s.url+"/v2/forget"+key, "")
		return
	}
	var page struct{ Revision int }
	if err := json.Unmarshal([]byte(send(s.t, http.MethodGet, s.path(key)+"prefix=true", "")), &page); err != nil {
		s.t.Fatal(err)
	}
	send(s.t, http.MethodPost, s.url+"/v3/kv/compaction", fmt.Sprintf(`{"revision":%d}`, page.Revision))
}

// askToDeleteDirectory opens the dialog that deletes a directory, and waits until it has counted the keys.
func (p *page) askToDeleteDirectory(api, dir string) {
	p.t.Helper()
	p.open("#/keys?api=" + api + "&dir=" + dir)
	p.click(map[string]string{"v2": "Delete directory", "v3": "Delete prefix"}[api])
	p.within("dialog").see("will be deleted")
}

func TestE2EUndoADeletion(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		s.putAll("old", "/app/color", "/app/status")
		p := newPage(t, s.url)
		p.expectStatus(http.StatusNotFound, http.StatusConflict)
		p.askToDeleteDirectory(s.api, "/app/")
		p.confirm("Delete")
		s.put("/app/status", "running")

		p.within(".toast").click("Undo")
		dialog := p.within("dialog")
		dialog.see("cannot be reverted: /app/status", "1 key will be created, 0 overwritten and 0 deleted")
		dialog.click("Undo")
		dialog.see("Nothing was changed", "1 key will be created")
		s.holds("/app/color", noKey)
		dialog.click("Skip the changed keys")
		p.confirm("Undo")
		s.holds("/app/color", "old")
		s.holds("/app/status", "running")

		p.within("#view").click("History")
		p.see("2 added", "2 deleted", "Added")
	})
}

func TestE2EHistoryTable(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		var flags []string
		for i := range 120 {
			flags = append(flags, fmt.Sprintf("/shop/flags/f%03d", i))
		}
		s.putAll("on", flags...)
		s.putAll("first", "/shop/db/host", "/shop/status", "/shop/<b>banner")
		s.put("/shop/db/host", "db2")
		s.delete("/shop/<b>banner")
		for i := range 4 {
			s.put("/shop/status", fmt.Sprint("step ", i))
		}
		history := "#/past?dir=/shop&api=" + s.api
		p := openPage(t, s.url, history)
		p.see("Changed 4 times status", "Deleted <b>banner", "120 added", "and 117 more")
		p.click("status")
		p.waitFor(`document.querySelectorAll(".history .history .history-row").length === 4`)
		p.click("db/host")
		p.see("first", "db2")
		p.shot("history-table-" + s.api)
		p.click("Undo these 4 changes")
		dialog := p.within("dialog")
		dialog.see("1 overwritten")
		p.confirm("Undo")
		s.holds("/shop/status", "first")
		p.see("Changed 5 times")

		for _, step := range []struct{ side, effect, host string }{{"after", "is kept", "db2"}, {"before", "and all later", "first"}} {
			p.open(history)
			p.click("db/host")
			p.click("Roll back to " + step.side + " this change")
			dialog.see(step.effect, "will be created")
			p.confirm("Roll back")
			p.see("New key")
			s.holds("/shop/db/host", step.host)
			s.holds("/shop/<b>banner", "first")
		}

		// A folded row grows when the next page continues it.
		for i := range 105 {
			s.put("/counter/n", fmt.Sprint(i))
		}
		p.open("#/past?dir=/counter&api=" + s.api)
		p.click("Show hidden changes")
		p.see("Changed 100 times")
		p.click("Show more")
		p.row("Changed 104 times").click("n")
		p.click("Undo these 104 changes")
		dialog.see("1 overwritten")
		p.confirm("Undo")
		s.holds("/counter/n", "0")
	})
}

func TestE2EHistoryFolding(t *testing.T) {
	t.Parallel()
	p := openPage(t, binaries.Start(t).URL, "#/none")
	// A change is "KEYS ACTION USER MINUTES_AGO", where each letter is a key. The result lists the changes in each row.
	for changes, want := range map[string]string{
		"a change u 0,a change u 900,a add u 901":             "0,1 2",
		"a change u 0,b change u 1,a change u 2,b change u 3": "0,2 1,3",
		"a change u 0,b change u 1,a change u 60":             "0 1 2",
		"a change u 0,a change v 1,a change u 2":              "0 1 2",
		"a change u 0,ab change u 1,a change u 2":             "0 1 2",
	} {
		var got string
		p.eval(`import("./views/past/fold.js").then(({ fold }) => fold(`+quote(changes)+`.split(",").map((text, index) => {
			const [keys, action, user, age] = text.split(" ");
			return { index, user, time: new Date(-age * 60000).toISOString(), keys: [...keys].map((key) => ({ key, action })) };
		})).map((group) => group.map((change) => change.index)).join(" "))`, &got)
		if got != want {
			t.Errorf("%s: got %q, want %q", changes, got, want)
		}
	}
}

func TestE2EUndoWholeChange(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		for _, value := range []string{"good", "bad"} {
			s.putAll(value, "/shop/db/host", "/shop/db/status", "/shop/web/host")
		}
		s.put("/shop/db/status", "later")
		p := openPage(t, s.url, "#/past?dir=/shop/db&api="+s.api)
		p.click("host")
		p.click("Undo this change")
		dialog := p.within("dialog")
		dialog.see("outside this directory: /shop/web/host", "1 overwritten")
		p.shot("undo-options-" + s.api)
		dialog.click("Skip the changed keys")
		dialog.click("Undo the whole change")
		dialog.see("2 overwritten")
		p.confirm("Undo")
		s.holds("/shop/db/host", "good")
		s.holds("/shop/web/host", "good")
		s.holds("/shop/db/status", "later")
	}, "--groups=4")
}

func TestE2EUndoIsWholeOrRefused(t *testing.T) {
	t.Parallel()
	s := valueStore{t, binaries.Start(t).URL, "v2"}
	s.put("/a/motto", "precious")
	send(t, http.MethodPost, s.url+"/v2/batch", `{"ops":[{"op":"set","key":"/b/motto","value":"precious"},{"op":"delete","key":"/a/motto"}]}`)
	p := openPage(t, s.url, "#/past?dir=/b")
	p.expectStatus(http.StatusConflict)
	p.click("motto")
	p.click("Undo this change")
	dialog := p.within("dialog")
	dialog.see("would delete the only copy: /b/motto", "Delete the added keys")
	dialog.click("Undo")
	dialog.see("Nothing was changed. Undo the whole change")
	s.holds("/b/motto", "precious")
	dialog.click("Undo the whole change, including")
	dialog.see("1 key will be created")
	p.confirm("Undo")
	s.holds("/a/motto", "precious")

	s.putAll("1", "/app/host", "/app/port")
	s.putAll("2", "/app/host", "/app/port")
	s.eraseHistory("/app/host")
	p.open("#/past?dir=/app")
	p.see("port")
	p.eval(`document.querySelector(".history-row button").click()`, nil)
	p.click("Undo this change")
	dialog.see("no longer in the history", "Undo the rest")
	dialog.click("Undo")
	dialog.see("Nothing was changed. Restore the old values", "1 overwritten")
	s.holds("/app/port", "2")
	dialog.click("Undo the rest, although")
	p.confirm("Undo")
	s.holds("/app/port", "1")
}

func TestE2ERollbackRefusesHalfOfABatch(t *testing.T) {
	t.Parallel()
	s := valueStore{t, binaries.Start(t).URL, "v2"}
	s.putAll("1", "/app/host", "/app/port")
	var host struct{ Node struct{ ModifiedIndex int } }
	if err := json.Unmarshal([]byte(send(t, http.MethodGet, s.url+"/v2/keys/app/host", "")), &host); err != nil {
		t.Fatal(err)
	}
	inside := host.Node.ModifiedIndex
	p := openPage(t, s.url, fmt.Sprint("#/past?dir=/app&at=", inside))
	p.click("Roll back…")
	p.within("dialog").see(fmt.Sprintf("Enter %d for the state before the batch, or %d", inside-1, inside+1))
}

func TestE2EUndoOfUnusualDeletions(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		key := map[string]string{"v2": "/odd/a b?&%#", "v3": "/odd/\xff?&%#"}[s.api]
		s.put(key, "\x00\xfe")
		p, _ := s.open(key)
		dialog := p.within("dialog")
		toast := p.within(".toast")
		p.click("Delete key")
		p.confirm("Delete")
		p.tabTo("Undo")
		p.shot("undo-toast-" + s.api)
		toast.click("Undo")
		dialog.see("1 key will be created")
		p.confirm("Undo")
		s.holds(key, "\x00\xfe")

		for batch := range 12 {
			var keys []string
			for i := range 100 {
				keys = append(keys, fmt.Sprintf("/large/%d-%d", batch, i))
			}
			s.putAll("v", keys...)
		}
		p.askToDeleteDirectory(s.api, "/large/")
		p.confirm("Delete")
		toast.click("Undo")
		dialog.see("not atomic", "The first 200 of 1,20")
		p.confirm("Undo")
		s.holds("/large/9-99", "v")

		s.put("/leased/a", "v", "ttl=3600")
		p.open(s.route("/leased/a"))
		p.click("Delete key")
		p.confirm("Delete")
		if text := toast.text(); text != "Deleted" {
			t.Errorf("after deleting an expiring key, the message is %q", text)
		}

		if s.api == "v2" {
			send(t, http.MethodPut, s.url+"/v2/keys/workers/w1?dir=true&ttl=3600", "")
			s.put("/workers/w1/address", "v")
			p.askToDeleteDirectory(s.api, "/workers/")
			p.confirm("Delete")
			toast.click("Undo")
			dialog.see("had a TTL or a lease: /workers/w1")
			dialog.click("as permanent directories")
			dialog.see("1 key will be created")
			p.confirm("Undo")
			s.holds("/workers/w1/address", "v")
			return
		}
		// If another client deletes the keys first, Undo must not revert that client's change.
		p.askToDeleteDirectory(s.api, "/odd/")
		s.delete(key)
		p.confirm("Delete")
		if text := toast.text(); text != "Deleted" {
			t.Errorf("after deleting nothing, the message is %q", text)
		}
	}, "--groups=4")
}

func TestE2EUndoAfterForget(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		s.put("/app/motto", "leaked")
		s.put("/app/motto", "harmless")
		p := openPage(t, s.url, "#/past?dir=/app&api="+s.api)
		p.expectStatus(http.StatusGone, http.StatusConflict)
		p.click("motto")
		p.click("Undo this change")
		dialog := p.within("dialog")
		dialog.see("1 overwritten")
		s.eraseHistory("/app/motto")
		dialog.click("Undo")
		dialog.see("from a backup")
		s.holds("/app/motto", "harmless")
	})
}

func TestE2ERetriedRollbackOmitsErasedValues(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		s.put("/app/host", "db1")
		s.put("/app/motto", "leaked")
		p := newPage(t, s.url)
		p.expectStatus(http.StatusPreconditionFailed, http.StatusGone)
		then := p.moment()
		s.putAll("new", "/app/host", "/app/motto")
		p.open("#/past?dir=/app&api=" + s.api + "&at=" + escapeAll(then))
		p.click("Roll back…")
		dialog := p.within("dialog")
		dialog.see("2 overwritten")
		s.put("/app/motto", "harmless")
		dialog.click("Roll back")
		dialog.see("Stopped after 1 of 2", "1 overwritten")

		s.eraseHistory("/app/motto")
		dialog.click("Roll back")
		dialog.see(map[string]string{"v2": "no longer in the history", "v3": "compacted"}[s.api])
		s.holds("/app/motto", "harmless")
	})
}

func TestE2EUndoAsRestrictedUser(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	enableAuthWithAlice(t, m.URL)
	p := openPage(t, binaries.StartGateway(t, m).URL, "#/none")
	p.expectStatus(http.StatusNotFound)
	p.signInAs("alice", aliceSecret)
	for _, c := range []struct{ api, dir, row string }{{"v2", "/app/", "alice Deleted color"}, {"v3", "app/", "Deleted color"}} {
		s := valueStore{t, asUser(m.URL, "root", rootSecret), c.api}
		s.put(c.dir+"color", "blue")
		p.open(s.route(c.dir + "color"))
		p.click("Delete key")
		p.confirm("Delete")
		p.within(".toast").click("Undo")
		p.within("dialog").see("1 key will be created")
		p.confirm("Undo")
		s.holds(c.dir+"color", "blue")
		p.open("#/past?api=" + c.api + "&dir=" + c.dir)
		p.see(c.row)
		p.shot("history-users-" + c.api)
	}
}

func TestE2EUndoWarnsOfUnreadableKeys(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t)
	s := valueStore{t, m.URL, "v2"}
	s.put("/private/motto", "v")
	s.put("/public/other", "v")
	send(t, http.MethodPost, m.URL+"/v2/batch", `{"ops":[{"op":"set","key":"/public/motto","value":"v"},{"op":"delete","key":"/private/motto"}]}`)
	send(t, http.MethodPut, m.URL+"/v2/auth/users/root", `{"user":"root","password":"secret"}`)
	send(t, http.MethodPut, m.URL+"/v2/auth/roles/guest", `{"role":"guest","permissions":{"kv":{"read":["/public*"],"write":["/public*"]}}}`)
	send(t, http.MethodPut, m.URL+"/v2/auth/enable", "")
	p := openPage(t, m.URL, "#/past?dir=/public&api=v2")
	p.click("motto")
	p.click("Undo this change")
	dialog := p.within("dialog")
	dialog.see("keys that you may not read", "would delete the only copy: /public/motto")
	p.shot("undo-unreadable")
	if strings.Contains(dialog.text(), "Undo the whole change") {
		t.Error("the dialog offers an undo that this user may not make")
	}
}

func TestE2ERollbackRestoresSettingsBesideTopics(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t).URL
	keys := url + "/v2/keys"
	send(t, http.MethodPut, keys+"/topics/orders/partitions?value=6", "")
	send(t, http.MethodPut, keys+"/topics/removed/partitions?value=2", "")
	p := newPage(t, url)
	then := p.moment()
	send(t, http.MethodPut, keys+"/topics/orders/partitions?value=1", "")
	send(t, http.MethodDelete, keys+"/topics/removed?recursive=true", "")
	for _, dir := range []string{"/topics/added", "/topics/shared", "/queues/idle"} {
		send(t, http.MethodPut, keys+dir+"/limit?value=3", "")
	}
	send(t, http.MethodPut, keys+"/queues/idle/jobs?dir=true", "")
	send(t, http.MethodPost, keys+"/topics/shared", "value=hello")
	p.open("#/past?at=" + escapeAll(then))
	p.click("Roll back…")
	dialog := p.within("dialog")
	dialog.see("/topics/ will be left alone", "1 key will be created, 1 overwritten and 3 deleted")
	dialog.click("Roll back")
	p.see("Rolled back")
	tree := send(t, http.MethodGet, keys+"?recursive=true", "")
	for text, want := range map[string]bool{
		`"value":"6"`: true, `"value":"2"`: true, "hello": true, "/queues/idle/jobs": true, "/topics/added": false, "limit": false,
	} {
		if strings.Contains(tree, text) != want {
			t.Errorf("the presence of %s is not %t in %s", text, want, tree)
		}
	}
}

// A setting whose past is unknown must not pass for one that was added since.
func TestE2ERollbackKeepsSettingsWithoutAPast(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t, "--event-history", "10").URL
	send(t, http.MethodPut, url+"/v2/keys/color?value=blue", "")
	p := newPage(t, url)
	then := p.moment()
	for i := range 30 {
		send(t, http.MethodPut, fmt.Sprint(url, "/v2/keys/topics/orders/partitions?value=", i), "")
	}
	send(t, http.MethodPut, url+"/v2/keys/color?value=red", "")
	p.open("#/past?at=" + escapeAll(then))
	p.click("Roll back…")
	p.within("dialog").see("are skipped, at or below: /topics", "0 keys will be created, 1 overwritten and 0 deleted")
}

func TestE2ERollbackKnowsTheLayout(t *testing.T) {
	t.Parallel()
	parts := strings.Fields("name jobs claims tries delayed failed _reasons _requests _sweep _last _links _skip _subscribers _other 7 " + coord.ID(7))
	keys := []string{coord.QueuesDir, coord.TopicsDir, "/app"}
	for i := 0; strings.Count(keys[i], "/") < 4; i++ {
		for _, part := range parts {
			keys = append(keys, keys[i]+"/"+part)
		}
	}
	var fits []bool
	script := fmt.Sprintf(`import(new URL("views/past/layout.js", document.baseURI)).then((m) => %q.split(" ").map(m.fitsLayout))`, strings.Join(keys, " "))
	openPage(t, binaries.Start(t).URL, "#/none").eval(script, &fits)
	for i, key := range keys {
		if fits[i] != coord.FitsLayout(key) {
			t.Fatalf("for %s, the console says %t", key, fits[i])
		}
	}
}

func TestE2EHistoryProtectsJobsAndOnlyCopies(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t).URL
	send(t, http.MethodPut, url+"/v2/keys/old?value=v", "")
	p := newPage(t, url)
	then := p.moment()
	send(t, http.MethodPost, url+"/v2/queues/mail/jobs", "invoice")
	send(t, http.MethodPost, url+"/v2/batch", `{"ops":[{"op":"set","key":"/new","value":"v"},{"op":"delete","key":"/old"}]}`)
	p.open("#/past?at=" + escapeAll(then))
	p.click("Roll back…")
	dialog := p.within("dialog")
	dialog.see("/queues/ will be left alone", "1 key will be created, 0 overwritten and 1 deleted")
	p.shot("rollback-spares-queues")
	dialog.click("Cancel")

	send(t, http.MethodPost, url+"/v2/forget/old", "")
	p.within("#sidebar").click("History")
	p.waitFor(`document.querySelector(".history-row") !== null`)
	p.eval(`document.querySelector(".history-row button").click()`, nil)
	p.click("Undo this change")
	dialog.see("may be the only copy of values that cannot be restored: /new", "nothing to revert")
	p.shot("undo-keeps-only-copy")
	dialog.click("Delete the added keys")
	dialog.see("1 deleted")
}
