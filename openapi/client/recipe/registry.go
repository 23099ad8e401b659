package recipe

import (
	"context"
	"errors"
	"iter"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// Registry lists the instances of one service. An instance is a key in Dir
// whose value is its address.
//
// An instance that is paused for longer than TTL leaves the list and comes back
// when it runs again. One that has died stays until its TTL is over, so a
// listed address may not answer.
type Registry struct {
	Client *client.Client
	Dir    string
	TTL    time.Duration
}

// Register keeps an address in the list until ctx ends, then removes it and
// returns nil. It returns earlier only with a permanent error.
func (r Registry) Register(ctx context.Context, address string) error {
	// The key follows from the address, so a restarted instance is not listed
	// twice. A leading "_" would hide it, and ".." is no name.
	name := strings.TrimLeft(url.PathEscape(address), "_.")
	if name == "" {
		return errors.New("an address is needed, such as 10.0.0.5:8080")
	}
	instance := entry{client: r.Client, key: path.Join("/", r.Dir, name), value: address, ttl: r.TTL, shared: true}
	for {
		lease, err := retry(ctx, func() (*Lease, error) { return instance.create(ctx) })
		if err != nil && ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		select {
		case <-lease.ctx.Done():
			lease.Detach()
		case <-ctx.Done():
			lease.abort(ctx)
			return nil
		}
	}
}

// Addresses returns the addresses of the instances, sorted.
func (r Registry) Addresses(ctx context.Context) ([]string, error) {
	l, err := list(ctx, r.Client, r.Dir)
	return addressesOf(l), err
}

// Watch yields the addresses at first and after each change, until an error.
// Changes that follow each other closely may be reported together.
func (r Registry) Watch(ctx context.Context) iter.Seq2[[]string, error] {
	return follow(ctx, r.Client, r.Dir, addressesOf, slices.Equal, func(listing) string { return r.Dir })
}

func addressesOf(l listing) []string {
	addresses := make([]string, len(l.nodes))
	for i, n := range l.nodes {
		addresses[i] = n.Value
	}
	slices.Sort(addresses)
	return addresses
}
