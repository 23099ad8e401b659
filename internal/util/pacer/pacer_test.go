package pacer

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"syscall"
	"testing"
)

type statusError int

func (e statusError) Error() string   { return http.StatusText(int(e)) }
func (e statusError) StatusCode() int { return int(e) }

func TestIsRefusal(t *testing.T) {
	reset := &net.OpError{Op: "read", Err: syscall.ECONNRESET}
	refused := &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	for _, tc := range []struct {
		err  error
		want bool
	}{
		{reset, false},
		{statusError(http.StatusBadGateway), false},
		{errors.Join(reset, reset), false},
		{fmt.Errorf("wrapped: %w", refused), true},
		{errors.Join(reset, refused), true},
		{statusError(http.StatusServiceUnavailable), true},
		{statusError(http.StatusTooManyRequests), true},
	} {
		if got := IsRefusal(tc.err); got != tc.want {
			t.Errorf("IsRefusal(%q) = %t", tc.err, got)
		}
	}
}
