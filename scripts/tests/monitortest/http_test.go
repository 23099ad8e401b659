package monitortest

import (
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// begin sends a request on a new connection and returns when the head of the
// answer is there. Headers are written "Name: value".
func begin(t *testing.T, method, url, body string, headers ...string) *http.Response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	must(t, err)
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Set(name, value)
	}
	transport := new(http.Transport)
	t.Cleanup(transport.CloseIdleConnections)
	resp, err := transport.RoundTrip(req)
	must(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() })
	return resp
}

// get returns the body at a URL, whatever the status, or "" without an answer.
func get(url string) string {
	resp, err := http.Get(url)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	return string(body)
}

// awaitMetrics waits until /metrics has each of the lines.
func awaitMetrics(t *testing.T, base string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		binaries.Eventually(t, "/metrics has "+line, func() bool { return strings.Contains(get(base+"/metrics"), "\n"+line+"\n") })
	}
}

func awaitLog(t *testing.T, m *binaries.Member, text string) {
	t.Helper()
	binaries.Eventually(t, m.Name+" logs "+text, func() bool { return strings.Contains(m.Log(), text) })
}

// readFile returns a file of the repository.
func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile("../../../" + path)
	must(t, err)
	return string(text)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
