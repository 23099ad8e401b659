package apiclient

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

func TestDenied(t *testing.T) {
	for _, c := range []struct {
		err  error
		want bool
	}{
		{nil, false},
		{context.DeadlineExceeded, false},
		{rpctypes.ErrGRPCNoLeader, false},
		{rpctypes.ErrGRPCLeaseNotFound, false},
		{rpctypes.ErrGRPCPermissionDenied, true},
		{rpctypes.ErrGRPCInvalidAuthToken, true},
		{rpctypes.ErrGRPCUserEmpty, true},
		{fmt.Errorf("the watch was cancelled: %s", rpctypes.ErrGRPCPermissionDenied.Error()), true},
		{errors.New(`POST /v3/lock/lock: 401 Unauthorized: {"message":"etcdserver: invalid auth token"}`), true},
	} {
		if Denied(c.err) != c.want {
			t.Errorf("Denied(%v) is %v", c.err, !c.want)
		}
	}
}
