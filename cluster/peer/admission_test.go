package peer

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestOlderMemberBehindAProxy(t *testing.T) {
	const refusal = "this is for raft connections with Upgrade: witan-raft/3, not %q; the two releases have no peer protocol in common"
	for received, proxied := range map[string]bool{"": true, "witan-raft/4": false} {
		w := httptest.NewRecorder()
		http.Error(w, fmt.Sprintf(refusal, received), http.StatusPreconditionFailed)
		resp := w.Result()
		if err := rejection(resp); errors.Is(err, ErrProxied) != proxied {
			t.Errorf("Upgrade %q: %v", received, err)
		}
		resp.Body.Close()
	}
}
