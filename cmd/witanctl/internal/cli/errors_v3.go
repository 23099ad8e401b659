package cli

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// The exit codes that the commands of etcdctl v3 have besides ExitFailure and ExitConnection.
const (
	ExitInvalidInput = 3 // a line of standard input
	ExitBadFeature   = 4 // an unknown value of a flag, or an output format that the command lacks
	ExitBadArgs      = 128
)

// BadArgsf returns an error about the arguments of a command of etcdctl v3.
func BadArgsf(format string, args ...any) error { return Failf(ExitBadArgs, format, args...) }

// exitCode returns etcdctl for a command of etcdctl v3, and own for any other.
func (a *App) exitCode(own, etcdctl int) int {
	if a.etcdctlV3 {
		return etcdctl
	}
	return own
}

// statusError is an error of gRPC that clientv3 does not know.
type statusError interface {
	error
	GRPCStatus() *status.Status
}

// V3Code returns the code of a failed call of the v3 API, or codes.OK for any other error.
func V3Code(err error) codes.Code {
	if known, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return known.Code()
	}
	if other, ok := errors.AsType[statusError](err); ok {
		return other.GRPCStatus().Code()
	}
	return codes.OK
}

// Message returns the text of an error without gRPC's "rpc error: code = … desc =".
func Message(err error) string {
	if other, ok := errors.AsType[statusError](err); ok {
		return strings.Replace(err.Error(), other.Error(), other.GRPCStatus().Message(), 1)
	}
	return err.Error()
}

// hintForV3 is hintFor for the responses of the v3 API.
func hintForV3(err error) string {
	is := func(grpcError error) bool { return strings.HasSuffix(Message(err), rpctypes.ErrorDesc(grpcError)) }
	switch {
	case is(rpctypes.ErrGRPCUserEmpty), is(rpctypes.ErrGRPCAuthFailed), is(rpctypes.ErrGRPCPermissionDenied):
		return "check --user and its roles; v3 has users of its own"
	case is(rpctypes.ErrGRPCUserNotFound):
		return "'witanctl v3 user list' shows the users of v3"
	case is(rpctypes.ErrGRPCRoleNotFound):
		return "'witanctl v3 role list' shows the roles of v3"
	case is(rpctypes.ErrGRPCCompacted):
		return "use a newer revision"
	case is(rpctypes.ErrGRPCLeaseNotFound):
		return "'witanctl lease list' shows the leases that have not expired"
	case is(rpctypes.ErrGRPCNoSpace):
		return "see 'witanctl alarm list'"
	case V3Code(err) == codes.DeadlineExceeded:
		return hintFor(nil, context.DeadlineExceeded)
	case V3Code(err) == codes.Unavailable:
		return "try 'witanctl doctor'"
	}
	return ""
}

// WhyWatchEnded returns the likely reason for the end of a watch. clientv3 drops the one that
// the member gives for a running watch, which is mostly that a read would be rejected too.
func (a *App) WhyWatchEnded(ctx context.Context, c *clientv3.Client, key string, keys clientv3.OpOption) error {
	ctx, cancel := a.Bounded(ctx)
	defer cancel()
	_, err := c.Get(ctx, key, keys, clientv3.WithLimit(1), clientv3.WithKeysOnly())
	return cmp.Or(err, errors.New("no reason was given"))
}
