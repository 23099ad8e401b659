//go:build e2e

package console_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// moment returns a time that lies between the earlier writes and the later ones, whose times are in milliseconds.
func (p *page) moment() string {
	const tick = `{ const start = Date.now(); while (Date.now() < start + 2); }`
	p.eval(tick, nil)
	defer p.eval(tick, nil)
	return time.Now().Format(time.RFC3339Nano)
}

func TestE2EBringBack(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		kept := map[string]string{"/app/color": "blue", "/app/db/host": "db1", "/app/db_password": "hunter", "/app/_note": valueMarkup, "/app/limits": "3"}
		for key, value := range kept {
			s.put(key, value)
		}
		s.put("/app/lock", "old holder", "ttl=3600")
		p := newPage(t, s.url)
		p.expectStatus(http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusPreconditionFailed)
		then := p.moment()
		send(t, http.MethodDelete, s.url+map[string]string{"v2": "/v2/keys/app?recursive=true", "v3": "/v3/keys/%2Fapp%2F?prefix=true"}[s.api], "")

		p.open("#/keys?api=" + s.api)
		p.within("#view").click("History")
		p.fill("Time", "2999-01-01 14:02")
		p.press("Enter")
		p.see("future")
		p.fill("Time", then)
		p.fill("Directory", "/app")
		p.press("Enter")
		p.see("Showing the keys at", "blue", "db_password")
		p.gone("hunter")
		p.shot("past")
		p.click("Roll back…")
		dialog := p.within("dialog")
		dialog.see("5 keys will be created, 0 overwritten and 0 deleted. 1 expiring key will be skipped")

		// Writes after the preview are not overwritten. In v2, a key and a directory change places.
		for _, key := range []string{"/app/color", "/app/db", "/app/limits/max", "/apple"} {
			s.put(key, "new")
		}
		s.put("/app/locks/a", "new holder", "ttl=3600")
		dialog.click("Roll back")
		dialog.see("Skipped: /app", "1 overwritten and 2 deleted. 2 expiring keys")
		p.shot("past-preview")
		s.put("/app/limits/max", "newer")
		dialog.click("Roll back")
		dialog.see("Skipped: /app/limits/max", "newer")
		s.holds("/app/color", "blue")
		p.confirm("Roll back")
		kept["/apple"], kept["/app/lock"], kept["/app/locks/a"] = "new", noKey, "new holder"
		for key, value := range kept {
			s.holds(key, value)
		}

		p.open("#/past?dir=/app&api=" + s.api + "&at=" + escapeAll(then))
		p.click("Roll back…")
		dialog.see("nothing to change")
		dialog.click("Include locks")
		dialog.see("1 key will be created, 0 overwritten and 1 deleted")
		p.confirm("Roll back")
		s.holds("/app/locks/a", noKey)
		if ttl, _ := s.expiry("/app/lock"); ttl == 0 {
			t.Error("the lock no longer expires")
		}
	})
}

func TestE2ERollbackSparesAChangedDirectory(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t).URL
	put := func(keyAndQuery string) { send(t, http.MethodPut, url+"/v2/keys/app/"+keyAndQuery, "") }
	put("color?value=blue")
	p := newPage(t, url)
	p.expectStatus(http.StatusPreconditionFailed)
	then := p.moment()
	put("color?value=red")
	put("jobs?dir=true")
	p.open("#/past?dir=/app&api=v2&at=" + escapeAll(then))
	p.click("Roll back…")
	dialog := p.within("dialog")
	dialog.see("1 overwritten")
	send(t, http.MethodDelete, url+"/v2/keys/app/jobs?dir=true", "")
	put("jobs?dir=true")
	dialog.click("Roll back")
	dialog.see("Skipped: /app/jobs")
	valueStore{t, url, "v2"}.holds("/app/color", "blue")
}

func TestE2EBringBackBeyondTheHistory(t *testing.T) {
	t.Parallel()
	url := binaries.Start(t, "--event-history", "1").URL
	put := func(keyAndQuery string) { send(t, http.MethodPut, url+"/v2/keys/app/"+keyAndQuery, "") }
	put("color?value=blue")
	put("leader?value=a&ttl=3600")
	p := newPage(t, url)
	then := p.moment()
	for _, write := range []string{"color?value=red", "leader?value=b&ttl=3600", "leader?value=c", "added?value=1"} {
		put(write)
	}
	p.open("#/past?dir=/app&api=v2&at=" + escapeAll(then))
	p.see("blue", "not shown, at or below: /app/leader")
	p.click("Roll back…")
	p.within("dialog").see("skipped, at or below: /app/leader", "0 keys will be created, 1 overwritten and 1 deleted")
	p.shot("past-unknown")
}

func TestE2ETimesAreInTheBrowsersZone(t *testing.T) {
	t.Parallel()
	if *inFirefox {
		t.Skip("the harness cannot set Firefox's time zone")
	}
	p := openPage(t, binaries.Start(t).URL, "#/none")
	p.cdp("Emulation.setTimezoneOverride", params{"timezoneId": "America/St_Johns"}, nil)
	p.expectStatus(http.StatusBadRequest) // the server's error repeats the time as it has read it
	for typed, want := range map[string]string{
		"2025-01-10 9:02":       "2025-01-10T09:02:00-03:30",
		"2025-07-10T14:02:03.5": "2025-07-10T14:02:03.5-02:30",
		"2025-11-02 01:30":      "is ambiguous",
		"2025-03-09 02:30":      "does not exist",
		"2025-11-02 01:30Z":     "2025-11-02T01:30:00Z",
		"yesterday 14:02":       "T14:02:00-0",
	} {
		var got string
		if p.eval(`import("./views/past/moment.js").then((m) => m.findMoment("v2", "/", `+quote(typed)+`)).catch((e) => e.body.cause)`, &got); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", typed, got, want)
		}
	}
}
