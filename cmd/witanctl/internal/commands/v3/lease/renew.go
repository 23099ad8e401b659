package lease

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// retryPause is the time between a failed renewal and the next.
const retryPause = 500 * time.Millisecond

// renew prints each renewal, and returns nil when a member says that the lease is gone.
// clientv3's own loop ends in the same way when it is rejected or gets no response, and a
// lease that outlives an election or an outage would then be called expired.
func (l *commands) renew(ctx context.Context, c *clientv3.Client, id clientv3.LeaseID) error {
	warned := false // since the last renewal
	for pause := time.Duration(0); ctxtime.Sleep(ctx, pause); {
		attempt, cancel := l.app.Bounded(ctx)
		r, err := c.KeepAliveOnce(attempt, id)
		cancel()
		switch {
		case err == nil:
			pause, warned = time.Duration(r.TTL)*time.Second/3, false
			if err := output.Print(ctx, l.app, renewed(r)); err != nil {
				return err
			}
		case errors.Is(err, rpctypes.ErrLeaseNotFound):
			return nil
		case kvclient.IsTemporary(err):
			if !warned {
				l.app.WarnOfFailure("Retrying: %s", cli.Message(err))
			}
			pause, warned = retryPause, true
		default:
			return failed(err)
		}
	}
	return ctx.Err()
}
