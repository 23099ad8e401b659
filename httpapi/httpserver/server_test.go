package httpserver

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/rs/zerolog"
)

// A program that was written against a release expects that its handler gets only HTTP/1.
func TestWhoAnswersHTTP2(t *testing.T) {
	for name, tt := range map[string]struct {
		new     func(http.Handler, context.Context, Limits, zerolog.Logger) *http.Server
		handler bool
	}{"New": {New, false}, "NewWithHTTP2": {NewWithHTTP2, true}} {
		called := false
		s := tt.new(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { called = true }), t.Context(), Limits{}.WithDefaults(), zerolog.Nop())
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/etcdserverpb.KV/Put", nil)
		r.ProtoMajor, r.ProtoMinor = 2, 0
		r.Header.Set("Content-Type", "application/grpc")
		if s.Handler.ServeHTTP(httptest.NewRecorder(), r); called != tt.handler {
			t.Errorf("%s: the handler was called: %t, want %t", name, called, tt.handler)
		}
	}
}
