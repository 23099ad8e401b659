package recipe

import (
	"context"
	"fmt"
	"iter"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

func testAttributes(f fixture) {
	r, key := f.registry(), f.dir+"/a:1"
	next, stop := iter.Pull2(r.WatchInstances(f.ctx, "BLUE"))
	defer stop()
	wantListed := func(want string) {
		f.Helper()
		got, err, _ := next()
		f.wantEqual(fmt.Sprint(must(got, err)), want)
	}
	wantListed("[]")
	f.wantError(r.SetWeight(f.ctx, "a:1", 0), ErrNotListed)

	ctx, leave := context.WithCancel(f.ctx)
	last := background(func() Attributes {
		return must(r.RegisterWith(ctx, "a:1", Attributes{Tags: []string{"blue"}, Meta: map[string]string{"k": "v"}}))
	})
	wantListed("[{a:1 a:1 a 1 1 [blue] map[k:v] }]") // the last field, API, is empty outside /services
	f.wantError(r.SetWeight(f.ctx, "a:1", 0), nil)
	wantListed("[{a:1 a:1 a 1 0 [blue] map[k:v] }]")
	f.wantEqual(f.leaseKeys(), []string{key})
	f.wantEqual(must(r.Addresses(f.ctx)), []string{})

	// A value that somebody else writes gets a TTL, and comes back after a removal.
	const changed = `{"weight":7}`
	must(f.client.Set(f.ctx, key, changed, nil))
	f.awaitLeases(1)
	must(f.client.Delete(f.ctx, key, nil))
	f.awaitLeases(1)
	f.wantEqual(must(f.client.Get(f.ctx, key, &client.GetOptions{Quorum: true})).Node.Value, changed)

	// An invalid one is replaced.
	must(f.client.Set(f.ctx, key, `{"weight":700}`, nil))
	binaries.Eventually(f, "the instance is listed again", func() bool { return fmt.Sprint(must(r.Addresses(f.ctx))) == "[a:1]" })

	leave()
	f.wantEqual(*(<-last).Weight, 7)
	f.wantEqual(len(f.leaseKeys()), 0)
}

func TestAddressesOfEntries(t *testing.T) {
	var l coord.Listing
	for i, value := range []string{"c:1", `{"address":"b:1"}`, "", `{"host":"d"}`, `{"weight":0}`, `{"address":`} {
		l.Nodes = append(l.Nodes, coord.Node{Key: fmt.Sprint("/web/a:", i), Value: value})
	}
	const own = `{"address":"e:1","tags":["x"]}` // passed to Register as the address
	l.Nodes = append(l.Nodes, coord.Node{Key: "/web/" + instanceID(own), Value: own})
	if got, want := fmt.Sprint(registered{keys: l}.addresses()), `[a:2 b:1 c:1 {"address": `+own+` {"host":"d"}]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRegistryRejectsBeforeItWrites(t *testing.T) {
	_, weight := Registry{}.RegisterWith(t.Context(), "a:1", Attributes{Weight: new(256)})
	for i, err := range []error{weight, Registry{TTL: time.Millisecond}.Register(t.Context(), "a:1"), Registry{}.SetWeight(t.Context(), "a:1", -1)} {
		if err == nil {
			t.Errorf("call %d was accepted", i)
		}
	}
}
