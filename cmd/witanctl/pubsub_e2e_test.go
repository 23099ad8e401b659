//go:build e2e

package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestE2EPubSub uses a topic with the roles of docs/pubsub.md, through a gateway, while a member dies.
func TestE2EPubSub(t *testing.T) {
	var mu sync.Mutex
	var posted []string
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		if posted = append(posted, string(body)); len(posted) == 1 {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	t.Cleanup(func() { // the script runs in parallel, after this function
		receiver.Close()
		if want := []string{"1", "1", "2"}; !slices.Equal(posted, want) {
			t.Errorf("the receiver got %q, want %q", posted, want)
		}
	})
	cluster := binaries.StartCluster(t, 3, "--bcrypt-cost", "4")
	runClusterScript(t, "pubsub", cluster, "GATEWAY="+binaries.StartGateway(t, cluster[1]).URL, "RECEIVER="+receiver.URL)
}
