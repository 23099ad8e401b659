package otherapi

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// runGet runs a get that finds nothing, and returns standard error.
func runGet(t *testing.T, timeout time.Duration, serve http.HandlerFunc) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Errorf("%s has credentials", r.URL)
		}
		serve(w, r)
	}))
	defer server.Close()
	var stderr strings.Builder
	app := &cli.App{Stderr: &stderr, API: 2, Connection: cli.Connection{Endpoints: []string{server.URL}, Username: "ann:secret", Timeout: timeout}}
	root := &cobra.Command{Use: "witanctl"}
	root.AddCommand(&cobra.Command{Use: "get", RunE: func(cmd *cobra.Command, _ []string) error {
		Found(cmd.Context(), false)
		return nil
	}})
	Attach(app, root)
	root.SetArgs([]string{"get", "/k"})
	if err := root.ExecuteContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	return stderr.String()
}

func TestSilentServerDoesNotHoldUpCommand(t *testing.T) {
	if got := runGet(t, 200*time.Millisecond, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestLookUpHasNoCredentials(t *testing.T) {
	got := runGet(t, time.Hour, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"header":{"revision":"2"},"responses":[{"response_range":{"kvs":[{}]}},{},{},{},{}]}`)
	})
	if !strings.HasSuffix(got, "witanctl v3 get /k\n") {
		t.Errorf("got %q", got)
	}
}

func TestHintAuthNamesTheRefusal(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, map[string]string{
			"/v2/auth/whoami": `{"enabled":false,"locked":true,"permissions":{"kv":{"read":[],"write":[]}}}`,
			"/v3/auth/whoami": `{"enabled":true,"locked":false,"permissions":{"read":[],"write":[]}}`,
		}[r.URL.Path])
	}))
	defer server.Close()
	var stderr strings.Builder
	HintAuth(t.Context(), &cli.App{Stderr: &stderr, Connection: cli.Connection{Endpoints: []string{server.URL}, Timeout: time.Hour}}, true)
	if !strings.Contains(stderr.String(), "keys of the v2 API are refused") {
		t.Errorf("got %q", &stderr)
	}
}

func TestHintAuthNamesTheKeysThatGuestsGet(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, map[string]string{
			"/v2/auth/whoami": `{"enabled":false,"clusterKey":true,"guardedBy":"v3","permissions":{"kv":{"read":["/*"],"write":[]}}}`,
			"/v3/auth/whoami": `{"enabled":true,"locked":false,"permissions":{"read":[],"write":[]}}`,
		}[r.URL.Path])
	}))
	defer server.Close()
	var stderr strings.Builder
	HintAuth(t.Context(), &cli.App{Stderr: &stderr, Connection: cli.Connection{Endpoints: []string{server.URL}, Timeout: time.Hour}}, true)
	if !strings.Contains(stderr.String(), "opens keys of v2 to everybody; see witanctl -u root --api 3 role get guest") {
		t.Errorf("got %q", &stderr)
	}
}
