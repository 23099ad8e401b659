package failover

import (
	"context"

	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// goCaller is the Go client.
type goCaller struct{ v2Store }

func dialGo(_ context.Context, endpoints []string) (caller, error) {
	c, err := client.New(client.Config{Endpoints: endpoints})
	if err != nil {
		return nil, err
	}
	return goCaller{v2Store{c}}, nil
}

func (g goCaller) watch(ctx context.Context, key string, seen func(string)) error {
	for r, err := range g.client.Watch(ctx, key, nil) {
		if err != nil {
			return err
		}
		seen(r.Node.Value)
	}
	return nil
}

func (g goCaller) read(ctx context.Context, key string, linearizable bool, received func()) error {
	if _, err := g.client.Get(ctx, key, &client.GetOptions{Quorum: linearizable}); err != nil {
		return err
	}
	received()
	return nil
}

func (g goCaller) write(ctx context.Context, key string) error { return g.put(ctx, key, value) }

func (g goCaller) lock(ctx context.Context, name string) error {
	lease, err := recipe.Lock{Client: g.client, Dir: "/locks/" + name, TTL: ttl}.Acquire(ctx)
	if err != nil {
		return err
	}
	defer lease.Detach()
	select {
	case <-ctx.Done():
	case <-lease.Context().Done():
	}
	return lease.Err()
}

func (g goCaller) register(ctx context.Context, name string) error {
	// Otherwise, the end of a round that has failed before the kill would wait for a withheld deregistration.
	registered, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	defer cancel(nil)
	defer context.AfterFunc(ctx, func() { cancel(recipe.ErrHandedOver) })()
	return recipe.Registry{Client: g.client, Dir: "/services/" + name, TTL: ttl}.Register(registered, address)
}
