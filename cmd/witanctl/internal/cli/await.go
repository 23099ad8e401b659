package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/tlserror"
	"github.com/witan-kv/witan/openapi/client"
)

// connectInterval is the time between two attempts of AwaitMembers.
const connectInterval = time.Second

// AwaitMembers repeats connect while no member can be reached, and says so once. It is for commands that keep
// running, because at boot they may start before the members. In etcdctl's place, it tries once.
func AwaitMembers[T any](ctx context.Context, app *App, connect func(context.Context) (T, error)) (connected T, err error) {
	app.KeepRunning()
	if err := app.RememberPassword(ctx); err != nil {
		return connected, err
	}
	for first := true; ; first = false {
		connected, err = connect(ctx)
		if !IsUnreachable(err) || app.IsEtcdctl() || ctx.Err() != nil {
			return connected, err
		}
		if first {
			app.Warnf("Waiting for the cluster: %s", Message(err))
		}
		if !ctxtime.Sleep(ctx, connectInterval) {
			return connected, ctx.Err()
		}
	}
}

// IsUnreachable reports whether err may end when members or the network come up. An error of TLS does not.
func IsUnreachable(err error) bool {
	if errors.As(err, new(*tlserror.RefusedError)) || errors.As(err, new(tls.RecordHeaderError)) {
		return false
	}
	if errors.As(err, new(*net.DNSError)) || errors.As(err, new(unreachableError)) || errors.As(err, new(notServingError)) {
		return true
	}
	code := V3Code(err)
	return client.IsTemporary(err) || errors.Is(err, context.DeadlineExceeded) || code == codes.Unavailable || code == codes.DeadlineExceeded
}

// notServingError is about an endpoint that accepts connections, but does not serve the v3 API, perhaps not yet.
type notServingError struct{ error }

// UnlessInterrupted returns err, or nil after an interrupt, which is the normal end of a command that follows changes.
func UnlessInterrupted(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}
