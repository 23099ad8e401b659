package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store"
)

func TestErrorResponse(t *testing.T) {
	wrap := func(err error) error { return fmt.Errorf("cluster: propose: %w", err) }
	tests := []struct {
		err  error
		want reply.V2Error
	}{
		{wrap(&store.Error{Code: 100, Cause: "/a", Index: 7}), reply.V2Error{Status: 404, Code: 100, Cause: "/a", Index: 7}},
		{wrap(cluster.ErrTimeout), reply.V2Error{Status: 500, Code: 300, Cause: "etcdserver: request timed out"}},
		{wrap(cluster.ErrTimeoutLeader), reply.V2Error{Status: 500, Code: 300, Cause: "etcdserver: request timed out, possibly due to previous leader failure"}},
		{wrap(cluster.ErrStopped), reply.V2Error{Status: 500, Code: 300, Cause: "etcdserver: server stopped"}},
		{wrap(cluster.ErrReadOnly), reply.V2Error{Status: 503, Code: 300, Cause: cluster.ErrReadOnly.Error(), RetryAfter: reply.MemoryRetry}},
		{wrap(cluster.ErrIndexTooHigh), reply.V2Error{Status: 400, Code: 203, Cause: cluster.ErrIndexTooHigh.Error()}},
		{context.Canceled, reply.V2Error{Status: 500, Code: 300, Cause: "context canceled"}},
		{errors.New("disk on fire"), reply.V2Error{Status: 500, Code: 300, Cause: "disk on fire"}},
	}
	f, r := reply.NewReporter(zerolog.Nop(), classify), httptest.NewRequest(http.MethodPut, "/v2/keys/a", nil)
	for _, tt := range tests {
		if e := f.V2(r, tt.err); *e != tt.want {
			t.Errorf("%v: got %+v, want %+v", tt.err, *e, tt.want)
		}
	}
}
