package recipe

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

const (
	// downReportInterval is the time between two reports of an instance that stays down. Its record lasts for a day.
	downReportInterval = time.Hour
	// newReasonInterval is the least time between two reports, so that alternating reasons cost few writes.
	newReasonInterval = 15 * time.Second
)

// ErrHandedOver is a cause for a registration's context that leaves the instance as it is, because another
// registration of the same address follows at once.
var ErrHandedOver = errors.New("the registration is handed over")

// DownError says why an instance is down. Everybody who may read the service can read it.
type DownError struct {
	Reason string // one line of up to 256 bytes, such as "HTTP status 503"; keep URLs and other secrets out of it
	Output string // optional; its last 1024 bytes are stored
}

func (f *DownError) Error() string { return f.Reason }

// RegisterChecked is [Registry.RegisterWith] for an instance that can be unhealthy. Send the result of each check to
// results, where nil means that it has passed. The instance is listed from a pass until the next failure, and is
// shown as down from then until the next pass. Nothing is written before the first result. A new reason is
// shown within 15 seconds.
//
// When ctx ends, the instance is removed. But if the cause of ctx is a [*DownError], it stays visible as down.
//
// Only witan's services, in /services/NAME, can be shown as down. Elsewhere, an unhealthy instance is just unlisted.
func (r Registry) RegisterChecked(ctx context.Context, address string, a Attributes, results <-chan *DownError) (Attributes, error) {
	g, err := r.registration(address, a)
	if err != nil {
		return a, err
	}
	select {
	case first := <-results:
		err = g.follow(ctx, first, results)
	case <-ctx.Done():
	}
	return g.finish(ctx, err)
}

// follow keeps the instance listed or down, as the latest result says, until ctx ends or a permanent error.
func (g *registration) follow(ctx context.Context, result *DownError, results <-chan *DownError) error {
	for ctx.Err() == nil {
		var err error
		if result, err = g.stay(ctx, result, results); err != nil {
			return err
		}
	}
	return nil
}

// stay keeps the state that a result stands for, and returns the first result of the other kind. None of its writes
// is under way when it returns, so the next state's cannot be overtaken.
func (g *registration) stay(ctx context.Context, first *DownError, results <-chan *DownError) (*DownError, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var latest atomic.Pointer[DownError]
	latest.Store(first)
	done := make(chan error, 1)
	go func() {
		if first == nil {
			done <- g.keepListed(ctx)
		} else {
			done <- g.keepDown(ctx, latest.Load)
		}
	}()
	for {
		select {
		case err := <-done:
			return nil, err
		case result, open := <-results:
			if !open {
				results = nil
			} else if (result == nil) == (first == nil) {
				latest.Store(result)
			} else {
				cancel()
				return result, <-done
			}
		}
	}
}

// keepDown reports the latest failure now, when its reason changes, and after each downReportInterval. It returns
// when ctx ends, or with a permanent error.
func (g *registration) keepDown(ctx context.Context, latest func() *DownError) error {
	for {
		reported, err := retry(ctx, func() (*DownError, error) {
			f := latest()
			return f, g.markDown(context.WithoutCancel(ctx), f)
		})
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		due := time.Now().Add(downReportInterval)
		for isCurrent := true; isCurrent; isCurrent = latest().Reason == reported.Reason && time.Now().Before(due) {
			if !ctxtime.Sleep(ctx, newReasonInterval) {
				return nil
			}
		}
	}
}

// markDown swaps the instance for a down record. If the server takes no such record, it removes the key, because an
// unhealthy instance must not stay listed.
func (g *registration) markDown(ctx context.Context, f *DownError) error {
	body := g.body()
	body["reason"] = cmp.Or(service.ShortReason(f.Reason), "failed")
	body["output"] = service.LastOutput(f.Output)
	err := g.route.call(ctx, http.MethodPut, "/down", body)
	if !errors.Is(err, errNoRoute) {
		g.written = true
		return err
	}
	if !g.written {
		return nil
	}
	if err := g.entry().Remove(ctx); !errors.Is(err, coord.ErrRemoved) {
		return err
	}
	return nil
}
