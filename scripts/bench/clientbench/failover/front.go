package failover

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// front has the relays through which one client reaches the members.
//
// At first only the leader's relay serves, and connections to the others wait in their listen queues. That also makes
// the leader the own member of a gRPC client, which would otherwise use all members in turn.
type front struct {
	relays []*relay // the leader's is first

	mu    sync.Mutex
	traps []*trap
}

// trap withholds the leader's responses to the requests of one operation.
type trap struct {
	from     time.Time // earlier requests pass
	matches  func(request) bool
	withheld *moment
	repeated *moment // a survivor has served such a request
}

// listen creates the relays. The caller must call close, also after an error.
func (f *front) listen(leader *procs.Member, survivors []*procs.Member) error {
	for _, m := range append([]*procs.Member{leader}, survivors...) {
		r, err := newRelay(f, m.Client, m == leader)
		if err != nil {
			return err
		}
		f.relays = append(f.relays, r)
	}
	f.relays[0].open()
	return nil
}

// endpoints returns the URLs for the client, with the leader's first.
func (f *front) endpoints() (urls []string) {
	for _, r := range f.relays {
		urls = append(urls, r.url())
	}
	return urls
}

func (f *front) openSurvivors() {
	for _, r := range f.relays[1:] {
		r.open()
	}
}

func (f *front) close() {
	for _, r := range f.relays {
		r.close()
	}
}

func (f *front) addTrap(from time.Time, matches func(request) bool, repeated *moment) *trap {
	t := &trap{from: from, matches: matches, withheld: newMoment(), repeated: repeated}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.traps = append(f.traps, t)
	return t
}

// trapFor returns nil for a request that is of no interest.
func (f *front) trapFor(r request) *trap {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, t := range f.traps {
		if time.Now().After(t.from) && t.matches(r) {
			return t
		}
	}
	return nil
}

func awaitTraps(ctx context.Context, traps ...*trap) error {
	for i, t := range traps {
		if _, err := t.withheld.await(ctx); err != nil {
			return fmt.Errorf("request %d of %d has not reached the leader: %w", i+1, len(traps), err)
		}
	}
	return nil
}
