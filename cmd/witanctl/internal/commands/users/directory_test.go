package users

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// A rejected whoami says nothing about the cluster, so a change must not go to v2's users on a guess.
func TestDirectoryAfterFailedWhoAmI(t *testing.T) {
	for status, wantV2 := range map[int]bool{401: true, 403: true, 404: true, 408: false, 429: false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(server.Close)
		c, err := client.New(client.Config{Endpoints: []string{server.URL}})
		if err != nil {
			t.Fatal(err)
		}
		if d, err := directoryOf(t.Context(), &cli.App{}, c, nil); isV2(d) != wantV2 || (err == nil) != wantV2 {
			t.Errorf("status %d: got %T, %v", status, d, err)
		}
	}
}
