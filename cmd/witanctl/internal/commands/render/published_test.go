package render

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// v3's own keys may be less guarded than the list, so they must not stand in for a list that is only unavailable.
func TestV3FallsBackOnlyWithoutTheRoute(t *testing.T) {
	for _, tt := range []struct {
		status    int
		body      string
		fallsBack bool
	}{
		{http.StatusNotFound, "404 page not found", true},
		{http.StatusBadGateway, "a proxy for gRPC alone", true},
		{http.StatusServiceUnavailable, `{"errorCode":300,"message":"Raft Internal Error"}`, false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(tt.status)
			_, _ = io.WriteString(w, tt.body)
		}))
		r := registry{app: &cli.App{API: 3}, client: func() (*client.Client, error) {
			return client.New(client.Config{Endpoints: []string{server.URL}})
		}}
		if _, err := r.get(t.Context(), "web"); (err == nil) != tt.fallsBack {
			t.Errorf("status %d: %v", tt.status, err)
		}
		server.Close()
	}
}
