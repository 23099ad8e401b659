package recipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/pacer"
	"github.com/witan-kv/witan/openapi/client"
)

// registration keeps the key of one instance alive. It is no Lease, because it owns the key and not
// the value: others may change the attributes, and a renewal must not undo that.
type registration struct {
	client  *client.Client
	route   instanceRoute
	key     string
	ttl     time.Duration
	address string

	// The last value of the key that stood for address, and what it says.
	value      string
	attributes Attributes

	// ownWeight is the weight for writes through the route: the given one, or the last above 0 that the key has had.
	// The members remember a drain and its end, and a 0 that is repeated from here would outlast both.
	ownWeight int
	direct    bool // the last write had no route, so only this registration remembers a drain

	spoiled bool // the key has another value now; the next renewal replaces it
	written bool // the key or a down record may exist
}

// cleanupTimeout bounds the last request of a registration. If that fails, the key expires.
const cleanupTimeout = 20 * time.Second

// keepListed writes the key, and renews it until ctx ends or a permanent error.
func (g *registration) keepListed(ctx context.Context) error {
	n, err := retry(ctx, func() (*client.Node, error) {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return g.takeOver(ctx)
	})
	if err == nil {
		err = g.keep(ctx, n.ModifiedIndex)
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// takeOver makes the first write. The key of an earlier run may still exist, and the route keeps its weight. That is
// right only for a drain.
func (g *registration) takeOver(ctx context.Context) (*client.Node, error) {
	wanted := g.ownWeight
	n, err := g.write(ctx, nil)
	if err != nil {
		return nil, err
	}
	if existed := n.CreatedIndex != n.ModifiedIndex; existed && g.weight() != wanted && g.weight() != 0 {
		g.attributes.Weight, g.ownWeight = &wanted, wanted
		err = g.route.call(context.WithoutCancel(ctx), http.MethodPatch, "", map[string]int{"weight": wanted})
	}
	return n, err
}

// finish removes the instance, or marks it as down if a DownError has ended ctx. It returns the last attributes and err.
func (g *registration) finish(ctx context.Context, err error) (Attributes, error) {
	if errors.Is(context.Cause(ctx), ErrHandedOver) {
		return g.lastAttributes(), err
	}
	failure, failed := errors.AsType[*DownError](context.Cause(ctx))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), min(g.ttl, cleanupTimeout))
	defer cancel()
	_, _ = retry(ctx, func() (none struct{}, err error) {
		switch {
		case failed:
			err = g.markDown(ctx, failure)
		case g.written:
			err = g.route.call(ctx, http.MethodDelete, "", nil)
		}
		if errors.Is(err, errNoRoute) {
			err = g.entry().Remove(ctx)
		}
		return none, err
	})
	return g.lastAttributes(), err
}

// lastAttributes returns the attributes with which the next registration continues this one.
func (g *registration) lastAttributes() Attributes {
	a := g.attributes
	if !g.direct && g.weight() == 0 {
		a.Weight = new(g.ownWeight)
	}
	return a
}

// write lists the instance, and returns its node. It is awaited even if ctx ends, or it could be applied after the removal.
func (g *registration) write(ctx context.Context, prevExist *bool) (*client.Node, error) {
	awaited := context.WithoutCancel(ctx)
	var r *client.Response
	err := g.route.call(awaited, http.MethodPut, fmt.Sprint("?ttl=", coord.Seconds(g.ttl)), g.body())
	g.direct = errors.Is(err, errNoRoute)
	if g.direct {
		r, err = g.client.Set(awaited, g.key, g.value, &client.SetOptions{TTL: g.ttl, PrevExist: prevExist})
	}
	g.written = g.written || err == nil || errors.Is(err, client.ErrOutcomeUnknown)
	if err == nil && r == nil { // the route may have chosen another weight
		r, err = g.client.Get(ctx, g.key, &client.GetOptions{Quorum: true})
	}
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == client.ErrKeyNotFound {
		return &client.Node{CreatedIndex: e.Index, ModifiedIndex: e.Index}, nil // the next renewal writes it again
	}
	if err != nil {
		return nil, err
	}
	g.note(r)
	return r.Node, nil
}

// body returns the instance for the route. It names empty tags and metadata too, to replace those of an earlier run.
func (g *registration) body() map[string]any {
	meta := map[string]string{}
	maps.Copy(meta, g.attributes.Meta)
	return map[string]any{"address": g.address, "weight": g.ownWeight, "tags": append([]string{}, g.attributes.Tags...), "meta": meta}
}

func (g *registration) weight() int { return *cmp.Or(g.attributes.Weight, new(service.DefaultWeight)) }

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
	var pace pacer.Pacer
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
				pace.Succeeded()
			case client.IsTemporary(err), errors.Is(err, context.DeadlineExceeded), errors.Is(err, client.ErrKeyExists):
				due.Reset(pace.Failed(errors.Is(err, client.ErrOutcomeUnknown), min(interval/8, coord.MaxBackoff)))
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
		g.ownWeight = cmp.Or(in.Weight, g.ownWeight)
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
