package simulation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/store"
)

// never is the time of what has not happened.
var never = time.Date(3000, 1, 1, 0, 0, 0, 0, time.UTC)

// witness runs beside one process of a member. It archives, and writes marks through that member.
type witness struct {
	name       string
	node       *cluster.Node
	wrongClock bool

	// Guarded by auditor.mu.
	stopped time.Time
	marks   []*mark
}

// mark is a key that is written once and never deleted. Its times are those of the simulation, which no member can set.
type mark struct {
	item               string // its name in a state
	sent, acknowledged time.Time
}

// startWitness returns the function that ends the witness. Two of three ends are kills, which save no last piece.
func (a *auditor) startWitness(node *cluster.Node, c *cluster.Config, wrongClock bool) (stop func()) {
	w := &witness{name: c.Name, node: node, wrongClock: wrongClock, stopped: never}
	a.mu.Lock()
	a.witnesses = append(a.witnesses, w)
	number := len(a.witnesses)
	a.mu.Unlock()

	link := &targetLink{Target: &a.target, auditor: a}
	// The retention removes files often, and keeps the moments that the auditor has yet to restore.
	writer := archive.NewWriter(archive.WriterConfig{Member: node.ArchiveMember(), Target: link, Interval: 2 * mostLost, Keep: 2, Log: c.Logger})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { writer.Run(ctx) })
	running.Go(func() {
		for i := 0; harness.Sleep(ctx, 400*ms) == nil; i++ {
			a.writeMark(ctx, w, fmt.Sprintf("/marks%d/%d-%d", i%5, number, i), i%2 == 0)
		}
	})
	running.Go(func() {
		for i := 0; harness.Sleep(ctx, 7*time.Second) == nil; i++ { // a change that fails is as good for the comparison
			_, _, _ = node.ChangeAuth(ctx, &v2auth.Command{Op: []v2auth.Op{v2auth.OpCreateRole, v2auth.OpDeleteRole}[i%2], Name: w.name})
		}
	})
	return func() {
		a.mu.Lock()
		w.stopped = time.Now()
		a.mu.Unlock()
		link.killed.Store(number%3 != 0)
		cancel()
		running.Wait()
	}
}

func (a *auditor) writeMark(ctx context.Context, w *witness, key string, v3 bool) {
	m := &mark{item: "v2 " + key, sent: time.Now(), acknowledged: never}
	if v3 {
		m.item = "v3 " + key
	}
	a.mu.Lock()
	w.marks = append(w.marks, m)
	a.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, aftermath)
	defer cancel()
	space, err := w.node.Flat()
	if !v3 {
		_, err = w.node.Do(ctx, store.Command{Op: store.OpSet, Key: store.ParseKey(key)}, 0)
	} else if err == nil {
		_, err = space.Put(ctx, &pb.PutRequest{Key: []byte(key)})
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil {
		m.acknowledged = time.Now()
	}
}

// served reports whether the member acknowledged a mark in every second of a span.
func (w *witness) served(from, to time.Time) bool {
	first, _ := slices.BinarySearchFunc(w.marks, from.Add(-time.Second), func(m *mark, t time.Time) int { return m.sent.Compare(t) })
	for _, m := range w.marks[first:] {
		if m.acknowledged.Sub(from) > time.Second {
			break
		}
		if from = m.acknowledged; !from.Before(to) {
			return true
		}
	}
	return false
}

// outage is a way in which the target fails.
type outage struct {
	name  string
	delay time.Duration // before the error
	saves bool          // the file arrives, and only the response is lost
}

var outages = []outage{{name: "target rejects"}, {name: "target hangs", delay: mostLost}, {name: "target loses responses", saves: true}}

// targetLink is one process's way to the target.
type targetLink struct {
	archive.Target
	auditor *auditor
	killed  atomic.Bool
}

// pass sends a request, as far as the present outage lets it through.
func (l *targetLink) pass(ctx context.Context, request func() error) error {
	o := l.auditor.outage.Load()
	switch {
	case l.killed.Load():
		return errors.New("the process is dead")
	case o == nil:
		return request()
	case o.saves:
		_ = request()
	}
	l.auditor.run.Report.Count("requests to a failing target", 1)
	return cmp.Or(harness.Sleep(ctx, o.delay), errors.New(o.name))
}

func (l *targetLink) Save(ctx context.Context, name string, write func(io.Writer) error) error {
	return l.pass(ctx, func() error { return l.Target.Save(ctx, name, write) })
}

func (l *targetLink) Remove(ctx context.Context, name string) error {
	return l.pass(ctx, func() error { return l.Target.Remove(ctx, name) })
}

func (l *targetLink) List(ctx context.Context, prefix string) ([]string, error) {
	if err := l.pass(ctx, ctx.Err); err != nil {
		return nil, err
	}
	return l.Target.List(ctx, prefix)
}
