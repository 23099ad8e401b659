package render

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

func TestFollowerPausesOnlyInAnOutage(t *testing.T) {
	broken := &client.Error{Status: http.StatusBadGateway}
	for name, tc := range map[string]struct {
		reads  []error
		pauses []time.Duration // between the reads
	}{
		"a member crashes":     {[]error{broken, nil}, []time.Duration{0}},
		"another does later":   {[]error{broken, nil, broken, nil}, []time.Duration{0, time.Minute, 0}},
		"every request breaks": {[]error{broken, broken, nil}, []time.Duration{0, retryInterval}},
		"all members refuse":   {[]error{&client.Error{Status: http.StatusServiceUnavailable}, nil}, []time.Duration{retryInterval}},
		"a permission is gone": {[]error{&client.Error{Status: http.StatusUnauthorized}, nil}, []time.Duration{retryInterval}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				var pauses []time.Duration
				last := time.Now()
				f := follower[*snapshot]{interval: time.Minute, warn: func(error) {}, use: func(context.Context, *snapshot) error { return nil }}
				f.read = func(context.Context) (*snapshot, error) {
					pauses = append(pauses, time.Since(last))
					last = time.Now()
					if len(pauses) == len(tc.reads) {
						cancel()
					}
					return &snapshot{}, tc.reads[len(pauses)-1]
				}
				f.run(ctx)
				if !slices.Equal(pauses[1:], tc.pauses) {
					t.Errorf("the pauses are %v, want %v", pauses[1:], tc.pauses)
				}
			})
		})
	}
}
