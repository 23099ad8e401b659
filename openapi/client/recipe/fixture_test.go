package recipe

import (
	"context"
	"errors"
	"net/http"
	"path"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// longTTL outlasts every test, so a key that is left behind makes the test fail.
const longTTL = time.Hour

// fixture is a test with a directory of its own on a shared server.
type fixture struct {
	*testing.T
	ctx           context.Context
	client        *client.Client
	endpoint, dir string
}

func newFixture(t *testing.T, endpoint string) fixture {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return fixture{T: t, ctx: ctx, endpoint: endpoint, dir: "/" + t.Name()}.through(http.DefaultTransport.RoundTrip)
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// through returns the fixture with a client whose network is send.
func (f fixture) through(send roundTripper) fixture {
	f.client = must(client.New(client.Config{Endpoints: []string{f.endpoint}, Transport: send, Timeout: time.Minute}))
	return f
}

func (f fixture) lock() Lock         { return Lock{Client: f.client, Dir: f.dir, TTL: longTTL} }
func (f fixture) queue() Queue       { return Queue{Client: f.client, Dir: f.dir, TTL: longTTL} }
func (f fixture) registry() Registry { return Registry{Client: f.client, Dir: f.dir, TTL: longTTL} }
func (f fixture) barrier() Barrier {
	return Barrier{Client: f.client, Dir: f.dir, Count: 3, TTL: longTTL}
}

func (q Queue) jobKey(id string) string   { return path.Join(q.Dir, "jobs", id) }
func (q Queue) claimKey(id string) string { return path.Join(q.Dir, "claims", id) }
func (q Queue) triesKey(id string) string { return path.Join(q.Dir, "tries", id) }

// leaseKeys returns all keys with a TTL below the directory.
func (f fixture) leaseKeys() (keys []string) {
	for n, err := range f.client.List(f.ctx, f.dir, &client.GetOptions{Recursive: true, Quorum: true}) {
		if !isGone(err) && must(n, err).Expiration != nil {
			keys = append(keys, n.Key)
		}
	}
	return keys
}

func (f fixture) awaitLeases(n int) {
	f.Helper()
	binaries.Eventually(f, "the number of leases is reached", func() bool { return len(f.leaseKeys()) == n })
}

func (f fixture) wantError(got, want error) {
	f.Helper()
	if !errors.Is(got, want) {
		f.Errorf("got error %v, want %v", got, want)
	}
}

func (f fixture) wantEqual(got, want any) {
	f.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		f.Errorf("-want +got:\n%s", diff)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func errorOf[T any](_ T, err error) error { return err }

func background[T any](f func() T) <-chan T {
	result := make(chan T, 1)
	go func() { result <- f() }()
	return result
}
