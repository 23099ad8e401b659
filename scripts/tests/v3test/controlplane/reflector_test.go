package controlplane

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// reflector keeps a copy of a resource as Kubernetes' controllers do: it lists, watches from the list's version, resumes a watch
// that has ended, and lists again if its version has expired. It fails the test if an event is skipped, repeated or out of order.
type reflector struct {
	t        *testing.T
	resource resource
	version  int64 // of the copy; only the goroutine that follows uses it

	mu      sync.Mutex
	objects map[string]object
	lists   int
}

// startReflector follows a resource until the test ends.
func startReflector(t *testing.T, of resource) *reflector {
	r := &reflector{t: t, resource: of}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ctx := t.Context(); ctx.Err() == nil; {
			_ = poll.For(servers.Patience, func() error { return r.follow(ctx) }) // for its pauses; a copy that stays behind fails the test
		}
	})
	return r
}

// follow lists, and watches until the version has expired or ctx ends.
func (r *reflector) follow(ctx context.Context) error {
	objects, version, err := r.resource.list(ctx)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		return err
	}
	if version < r.version {
		r.t.Errorf("%s: a list has version %d, after a watch reached %d", r.resource.url, version, r.version)
	}
	r.mu.Lock()
	r.objects, r.version = objects, version
	r.lists++
	r.mu.Unlock()
	return poll.For(servers.Patience, func() error {
		if err := r.resource.watch(ctx, r.version, r.apply); ctx.Err() == nil && !hasCode(err, http.StatusGone) {
			return err
		}
		return nil
	})
}

func (r *reflector) apply(kind string, o object) {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.objects[o.Name]
	var follows bool
	switch kind {
	case "BOOKMARK":
		follows = o.Version >= r.version
	case "DELETED":
		follows = o.Version > r.version && o.Writes == old.Writes
		delete(r.objects, o.Name)
	default:
		follows = o.Version > r.version && o.Writes == old.Writes+1
		r.objects[o.Name] = o
	}
	if !follows {
		r.t.Errorf("%s: %s %+v does not follow %+v at version %d", r.resource.url, kind, o, old, r.version)
	}
	r.version = o.Version
}

// await waits until the copy equals want, and returns how often the reflector has listed.
func (r *reflector) await(t *testing.T, want map[string]object) (lists int) {
	t.Helper()
	servers.Eventually(t, func() error {
		r.mu.Lock()
		defer r.mu.Unlock()
		lists = r.lists
		return compare("the reflector of "+r.resource.url, r.objects, want)
	})
	return lists
}

// compare returns an error that names a difference, if there is one.
func compare[V comparable](what string, got, want map[string]V) error {
	for _, side := range []map[string]V{got, want} {
		for name := range side {
			if got[name] != want[name] {
				return fmt.Errorf("%s has %s as %+v, want %+v", what, name, got[name], want[name])
			}
		}
	}
	return nil
}
