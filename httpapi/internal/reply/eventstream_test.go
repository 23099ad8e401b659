package reply

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestOnlyGatewaysGetNoCharset(t *testing.T) {
	for via, want := range map[string]string{
		"":                                      "text/event-stream; charset=utf-8",
		"1.1 Caddy":                             "text/event-stream; charset=utf-8",
		"1.1 Caddy, 1.1 witan-0123456789abcdef": "text/event-stream",
	} {
		w := httptest.NewRecorder()
		if StartEventStream(w, &http.Request{Header: http.Header{"Via": {via}}}); w.Header().Get("Content-Type") != want {
			t.Errorf("via %q: %v", via, w.Header())
		}
	}
}
