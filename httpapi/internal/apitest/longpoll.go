package apitest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// BeginPoll sends a GET in simulated time and lets it arrive. The result waits for the response and checks it.
func BeginPoll(t *testing.T, address, target string, headers ...string) (expect func(status int, text string)) {
	c := OpenConn(t, address)
	fmt.Fprintf(c, "GET %s HTTP/1.1\r\n%s\r\n\r\n", target, strings.Join(append(headers, "Host: witan"), "\r\n"))
	time.Sleep(10 * time.Millisecond)
	return func(status int, text string) {
		t.Helper()
		resp, err := http.ReadResponse(c.Reader, nil)
		if err != nil {
			t.Fatalf("%s: %v", target, err)
		}
		if body, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != status || !strings.Contains(string(body), text) {
			t.Fatalf("%s: got %s %.300s (%v), want %d with %s", target, resp.Status, body, err, status, text)
		}
	}
}

// SettingsPoll reads /app, expects a text, and returns the target that waits for other settings.
func SettingsPoll(t *testing.T, address, want string, headers ...string) string {
	t.Helper()
	h, body := Expect(t, address, "GET /v2/settings/app", "", 200, want, headers...)
	var s struct{ View string }
	if err := json.Unmarshal([]byte(body), &s); err != nil || h.Get("Cache-Control") != "no-store" {
		t.Fatal(h, err)
	}
	return "/v2/settings/app?wait=true&view=" + s.View
}
