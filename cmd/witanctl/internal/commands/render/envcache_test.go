package render

import (
	"io"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/internal/util/tlserror"
	"github.com/witan-kv/witan/openapi/client"
)

func TestDenialIsNoOutage(t *testing.T) {
	noEndpoint := func(last error) error { return &client.UnavailableError{Errors: []error{io.EOF, last}} }
	for _, err := range []error{noEndpoint(io.EOF), &client.Error{Status: 500, Code: client.ErrRaftInternal}, rpctypes.ErrNoLeader} {
		if !isOutage(err) {
			t.Errorf("no outage: %v", err)
		}
	}
	for _, err := range []error{
		nil, &client.Error{Status: 401, Code: client.ErrUnauthorized}, noEndpoint(&client.Error{Status: 429, Code: client.ErrUnauthorized}),
		noEndpoint(&tlserror.RefusedError{Err: io.EOF, Remote: true}), rpctypes.ErrAuthFailed, rpctypes.ErrPermissionDenied,
	} {
		if isOutage(err) {
			t.Errorf("an outage: %v", err)
		}
	}
}

func TestProxyWithoutBackEndIsAnOutage(t *testing.T) {
	for err, want := range map[error]bool{
		&client.Error{Status: 404}: true, &client.Error{Status: 302}: true, io.ErrUnexpectedEOF: true,
		&client.Error{Status: 401}: false, &client.Error{Status: 403}: false, rpctypes.ErrUserEmpty: false, rpctypes.ErrInvalidAuthToken: false,
	} {
		if isOutage(err) != want {
			t.Errorf("isOutage(%v) is not %v", err, want)
		}
	}
}
