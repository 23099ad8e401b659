package render

import (
	"cmp"
	"context"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/pacer"
	"github.com/witan-kv/witan/openapi/client"
)

const (
	// defaultDelay lets a burst of changes cause one update.
	defaultDelay = 100 * time.Millisecond
	// retryInterval is the time between attempts after a failure.
	retryInterval = 5 * time.Second
)

// watchable is one or several snapshots.
type watchable interface {
	awaitChange(ctx context.Context, limit time.Duration) error
}

// follower repeats the loop of the package comment.
type follower[S watchable] struct {
	read     func(context.Context) (S, error)
	use      func(context.Context, S) error
	warn     func(error)
	delay    time.Duration // between a change and the read
	interval time.Duration // use a new snapshot at least this often; 0 for never

	reported string // the last failure, which is not reported again
}

// run retries every failure, and returns when ctx ends.
func (f *follower[S]) run(ctx context.Context) {
	var pace pacer.Pacer
	for ctx.Err() == nil {
		if err := f.round(ctx); err != nil {
			f.report(ctx, err)
			broke := client.IsTemporary(err) && !pacer.IsRefusal(err) // the client of v3 repeats such reads by itself
			ctxtime.Sleep(ctx, pace.Failed(broke, retryInterval))
		} else {
			pace.Succeeded()
		}
		ctxtime.Sleep(ctx, f.delay)
	}
}

func (f *follower[S]) round(ctx context.Context) error {
	s, err := f.read(ctx)
	if err != nil {
		return err
	}
	if err := f.use(ctx, s); err != nil {
		f.report(ctx, err)
		return s.awaitChange(ctx, min(retryInterval, cmp.Or(f.interval, retryInterval)))
	}
	f.reported = ""
	return s.awaitChange(ctx, f.interval)
}

func (f *follower[S]) report(ctx context.Context, err error) {
	if ctx.Err() == nil && err.Error() != f.reported {
		f.reported = err.Error()
		f.warn(err)
	}
}
