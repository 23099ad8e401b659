package mirror

import (
	"context"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// idleTime is how long the destination is trusted to be awake after a write.
const idleTime = 250 * time.Millisecond

func (m *mirror) startFollowing(ctx context.Context) error {
	if m.state.Index > 0 {
		return m.resume(ctx)
	}
	source, diffs, err := m.compareSides(ctx)
	if err != nil {
		return err
	}
	events := m.watch(ctx, source.index)
	defer events.stop()
	if err := m.copyDifferences(ctx, source, diffs); err != nil {
		return err
	}
	return followFeed(ctx, m.job, &treeApplier{mirror: m, written: time.Now()}, events)
}

func (m *mirror) resume(ctx context.Context) error {
	events := m.watch(ctx, m.state.Index)
	defer events.stop()
	source, err := m.list(ctx, m.source, "source") // for its TTLs
	if err != nil {
		return err
	}
	if err := m.copyTTLs(ctx, source, false); err != nil {
		return err
	}
	if err := m.reportResumed(); err != nil {
		return err
	}
	return followFeed(ctx, m.job, &treeApplier{mirror: m, written: time.Now(), uncertain: batchChanges}, events)
}

// watch reads the source's events from after an index. The caller stops the feed.
func (m *mirror) watch(ctx context.Context, after uint64) *feed[change] {
	options := &client.WatchOptions{
		Since: after + 1, Recursive: true, Stream: m.source.witan, Hidden: m.copiesHidden(), Base64: true,
		Retry: func(error) bool { return false }, // keepFollowing checks the source first
	}
	return startFeed(ctx, func(ctx context.Context, f *feed[change]) error {
		for r, err := range m.source.client.Watch(ctx, m.source.prefix, options) {
			if err != nil {
				return m.source.wrap(err)
			}
			if c, wanted := m.changeOf(&r.Event); wanted {
				f.add(ctx, c)
			}
		}
		return nil
	})
}

// changeOf converts an event. From its history etcd also reports hidden keys,
// and the removal of /a to a watch of /ab (docs/internals/v2-contract.md §2.4).
func (m *mirror) changeOf(e *client.Event) (c change, wanted bool) {
	c = change{key: "/", index: e.Node.ModifiedIndex}
	if !treefile.Within(e.Node.Key, m.source.prefix) {
		return c, e.IsRemoval() && treefile.Within(m.source.prefix, e.Node.Key)
	}
	c.key = m.source.relative(e.Node.Key)
	dir := e.Node.Dir || e.PrevNode != nil && e.PrevNode.Dir // no write turns a directory into a value
	if c.file = !dir && e.PrevNode != nil; !e.IsRemoval() {
		c.node = newNode(e.Node)
		c.node.dir = dir
	}
	return c, !m.isStateKey(c.key) && (m.copiesHidden() || !isHidden(c.key))
}

// isHidden reports whether a relative key is hidden, or lies in a hidden directory.
func isHidden(key string) bool { return strings.Contains(key, "/_") }

// treeApplier applies the events of one feed of v2.
type treeApplier struct {
	*mirror
	// uncertain is how many of the next changes may have been written already:
	// the state is saved after each batch.
	uncertain int
	written   time.Time // when the destination last took a write
}

func (a *treeApplier) poll(ctx context.Context) error { return a.pollTTLs(ctx, ttlPolls) }

func (a *treeApplier) applyEvents(ctx context.Context, changes []change) error {
	if time.Since(a.written) > idleTime {
		if err := a.destination.wake(ctx); err != nil {
			return err
		}
	}
	if err := a.write(ctx, changes); err != nil {
		return err
	}
	for _, c := range changes {
		a.trackChange(c)
	}
	a.written = time.Now()
	return a.saveState(ctx, changes[len(changes)-1].index)
}

// write leaves out the uncertain changes that the destination has already.
func (a *treeApplier) write(ctx context.Context, changes []change) error {
	for ; a.uncertain > 0 && len(changes) > 0; a.uncertain, changes = a.uncertain-1, changes[1:] {
		written, err := a.destination.has(ctx, changes[0])
		if err == nil && !written {
			err = a.destination.apply(ctx, changes[:1])
		}
		if err != nil {
			return err
		}
	}
	return a.destination.apply(ctx, changes)
}
