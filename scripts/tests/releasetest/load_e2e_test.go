//go:build e2e

package releasetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	witan "github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// load writes new keys and reads them back through clients that fail over. Any error fails the test,
// except that a write is sent again if its connection broke: no client can know its outcome.
type load struct {
	clients  []*witan.Client
	flat     *v3Load        // nil if the release has no v3 API
	written  []atomic.Int64 // by client
	repeated atomic.Int64
	gate     sync.RWMutex // held by pause
	stop     func()
}

// startLoad starts one client for each member, which begins with that member.
func startLoad(t *testing.T, members []*procs.Member, v3 bool) *load {
	l := &load{written: make([]atomic.Int64, len(members))}
	var endpoints []string
	for _, m := range members {
		endpoints = append(endpoints, m.Client)
	}
	if v3 {
		l.flat = newV3Load(t, endpoints)
	}
	var stopped atomic.Bool
	var running sync.WaitGroup
	l.stop = func() { stopped.Store(true); running.Wait() }
	t.Cleanup(l.stop)
	for i := range members {
		order := slices.Concat(endpoints[i:], endpoints[:i])
		c, err := witan.New(witan.Config{Endpoints: order, Username: "root", Password: "pw"})
		must(t, err)
		l.clients = append(l.clients, c)
		running.Go(func() {
			for !stopped.Load() {
				// The client would stay with the member to which it has failed over.
				err := errors.Join(c.SetEndpoints(order), l.writeAndRead(c, fmt.Sprintf("/_load%d/%d", i, l.written[i].Load())))
				if err != nil {
					t.Errorf("a request has failed: %v", err)
					return
				}
				l.written[i].Add(1)
			}
		})
	}
	return l
}

func (l *load) writeAndRead(c *witan.Client, key string) error {
	l.gate.RLock()
	defer l.gate.RUnlock()
	ctx := context.Background() // the client has time-outs
	_, err := c.Set(ctx, key, key, nil)
	if errors.Is(err, witan.ErrOutcomeUnknown) {
		l.repeated.Add(1)
		_, err = c.Set(ctx, key, key, nil)
	}
	if err != nil {
		return err
	}
	r, err := c.Get(ctx, key, &witan.GetOptions{Quorum: true})
	if err == nil && r.Node.Value != key {
		err = fmt.Errorf("%s is %q", key, r.Node.Value)
	}
	if err == nil && l.flat != nil {
		err = l.flat.writeAndRead(key)
	}
	return err
}

// awaitProgress waits until every client has written some more keys.
func (l *load) awaitProgress(t *testing.T) {
	for i := range l.written {
		goal := l.written[i].Load() + 10
		binaries.Eventually(t, "the load goes on", func() bool { return t.Failed() || l.written[i].Load() >= goal })
	}
	if t.Failed() {
		t.FailNow()
	}
}

func (l *load) pause() (resume func()) {
	l.gate.Lock()
	return l.gate.Unlock
}

// finish ends the load, and checks that the cluster has every key.
func (l *load) finish(t *testing.T) {
	l.stop()
	total := 0
	for i, c := range l.clients {
		r, err := c.Get(t.Context(), fmt.Sprint("/_load", i), &witan.GetOptions{Quorum: true})
		must(t, err)
		if total += len(r.Node.Nodes); int64(len(r.Node.Nodes)) != l.written[i].Load() {
			t.Errorf("client %d has written %d keys, and finds %d", i, l.written[i].Load(), len(r.Node.Nodes))
		}
	}
	if l.flat != nil {
		l.flat.expectKeys(t, total)
	}
	t.Logf("%d keys were written and read back; %d writes were sent again because their connection broke", total, l.repeated.Load())
}
