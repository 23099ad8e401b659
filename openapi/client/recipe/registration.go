package recipe

import (
	"context"
	"errors"
	"path"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/openapi/client"
)

// registration keeps the key of one instance alive. It is no Lease, because it owns the key and not
// the value: others may change the attributes, and a renewal must not undo that.
type registration struct {
	client  *client.Client
	key     string
	ttl     time.Duration
	address string

	// The last value of the key that stood for address, and what it says.
	value      string
	attributes Attributes

	spoiled bool // the key has another value now; the next renewal replaces it
}

// run writes the key, renews it until ctx ends or a permanent error, and removes it.
func (g *registration) run(ctx context.Context) error {
	written := false
	r, err := retry(ctx, func() (*client.Response, error) {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		r, err := g.write(ctx, nil)
		written = written || err == nil || errors.Is(err, client.ErrOutcomeUnknown)
		return r, err
	})
	if err == nil {
		err = g.keep(ctx, r.Node.ModifiedIndex)
	}
	if written {
		g.entry().CleanUp(ctx)
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// write sets the value. It is awaited even if ctx ends, or it could be applied after the removal.
func (g *registration) write(ctx context.Context, prevExist *bool) (*client.Response, error) {
	return g.client.Set(context.WithoutCancel(ctx), g.key, g.value, &client.SetOptions{TTL: g.ttl, PrevExist: prevExist})
}

// keep renews the key four times per TTL, and follows its changes after index.
func (g *registration) keep(ctx context.Context, index uint64) error {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	changes := make(chan *client.Response)
	watching.Go(func() { g.watch(ctx, index, changes) })

	interval := g.ttl / 4
	due := time.NewTimer(interval)
	defer due.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case r := <-changes:
			if g.note(r) {
				due.Reset(0)
			}
		case <-due.C:
			due.Reset(interval)
			switch err := g.renew(ctx, interval); {
			case err == nil:
			case client.IsTemporary(err), errors.Is(err, context.DeadlineExceeded), errors.Is(err, client.ErrKeyExists):
				due.Reset(min(interval/8, coord.MaxBackoff))
			default:
				return err
			}
		}
	}
}

// watch sends the changes of the key. If it fails, renewals still notice a removal.
func (g *registration) watch(ctx context.Context, index uint64, changes chan<- *client.Response) {
	for r, err := range g.client.Watch(ctx, g.key, &client.WatchOptions{Since: index + 1, Snapshot: true}) {
		if err != nil {
			return
		}
		select {
		case changes <- r:
		case <-ctx.Done():
		}
	}
}

// note records a change, and reports whether the key needs a renewal at once: it is gone, or would
// outlive the instance.
func (g *registration) note(r *client.Response) (urgent bool) {
	if g.spoiled = false; r.Node == nil || r.IsRemoval() {
		return true
	}
	if in, err := service.Parse(path.Base(g.key), r.Node.Value); err == nil && in.Address == g.address {
		g.value, g.attributes = r.Node.Value, Attributes{Weight: &in.Weight, Tags: in.Tags, Meta: in.Meta}
	}
	g.spoiled = r.Node.Value != g.value
	return r.Node.Expiration == nil
}

// renew restarts the TTL, or puts the value back. One attempt is short, so that a member that hangs
// leaves time for another.
func (g *registration) renew(ctx context.Context, timeout time.Duration) error {
	if g.spoiled {
		_, err := g.write(ctx, nil)
		g.spoiled = err != nil
		return err
	}
	attempt, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, err := g.entry().Refresh(attempt)
	if errors.Is(err, ErrLost) {
		_, err = g.write(ctx, new(false))
	}
	return err
}

// entry stands for the key, whichever value it has.
func (g *registration) entry() coord.Entry {
	return coord.Entry{Store: storeOf(g.client, g.key), Key: g.key, TTL: g.ttl}
}
