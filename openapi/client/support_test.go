package client_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/witan-kv/witan/openapi/client"
)

// etcd responds to a route that it lacks as net/http does.
func TestUsesNeedWitan(t *testing.T) {
	for path, want := range map[string]bool{
		"/v2/locks/a": true, "/v2/elections": true, "/v2/barriers/a": true, "/v2/queues/a/jobs": true, "/v2/topics/a": true, "/v2/members/a": false,
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodPost, path, nil)
		http.NotFound(w, r)
		resp := w.Result()
		resp.Request = r
		if err := client.CheckResponse(resp); errors.Is(err, client.ErrNeedsWitan) != want {
			t.Errorf("%s: %v", path, err)
		}
	}
}
