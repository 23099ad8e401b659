package failover

import (
	"context"
	"path/filepath"

	"github.com/witan-kv/witan/scripts/internal/drivers"
)

// subject is a row of the table.
type subject struct {
	name string
	api  api
	dial func(context.Context, *front) (caller, error)
}

// caller is a connected client. All its methods may run concurrently.
type caller interface {
	// watch passes on a text that ends with each new value, until ctx ends.
	watch(ctx context.Context, key string, seen func(text string)) error
	// read calls received as soon as it has the value.
	read(ctx context.Context, key string, linearizable bool, received func()) error
	write(ctx context.Context, key string) error
	// lock and register start something that is renewed until ctx ends or the caller is closed. They may block
	// until then. In v3, register keeps the lease of that name alive.
	lock(ctx context.Context, name string) error
	register(ctx context.Context, name string) error
	close() error
}

// What the callers write and register.
const (
	value   = "v"
	address = "192.0.2.1:80"
)

// startSubjects returns all rows. The caller must call stop, also after an error.
func startSubjects(c Config) (all []subject, stop func(), _ error) {
	all = []subject{
		{"witanctl, v2", v2, direct(dialWitanctl(c.Witanctl, v2))},
		{"witanctl, v3", v3, direct(dialWitanctl(c.Witanctl, v3))},
		{"gateway, v2", v2, throughGateway(c, dialGo)},
		{"gateway, v3", v3, throughGateway(c, dialWitanctl(c.Witanctl, v3))},
		{"go", v2, direct(dialGo)},
	}
	var started []*drivers.Driver
	stop = func() {
		for _, d := range started {
			d.Kill()
		}
	}
	for _, l := range languages() {
		d, err := drivers.Start(l, ".", filepath.Join(c.Dir, l.Name+".log"))
		if err != nil {
			return nil, stop, err
		}
		started = append(started, d)
		all = append(all, subject{l.Name, v2, direct(dialLibrary(d))})
	}
	return all, stop, nil
}

// languages returns the libraries, of which Python's has two clients.
func languages() (all []drivers.Language) {
	for _, l := range drivers.Languages() {
		switch l.Name {
		case "python":
			all = append(all, l, drivers.Asyncio())
		case l.Library:
			all = append(all, l)
		}
	}
	return all
}

// dialer connects a client to endpoints.
type dialer func(ctx context.Context, endpoints []string) (caller, error)

func direct(dial dialer) func(context.Context, *front) (caller, error) {
	return func(ctx context.Context, f *front) (caller, error) { return dial(ctx, f.endpoints()) }
}
