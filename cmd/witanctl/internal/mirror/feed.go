package mirror

import (
	"context"
	"strings"
	"sync/atomic"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// How much a feed reads ahead. etcd keeps only 1,000 events, so they must be
// fetched while the destination is still busy with the listing.
const (
	feedChanges = 100_000
	feedBytes   = 256 << 20
)

// feed reads the source's events in the background.
type feed struct {
	changes chan change // closed when the watch has failed
	err     error       // why; set before changes is closed
	bytes   atomic.Int64
	cancel  context.CancelFunc
}

// startFeed watches the source from after an index. The caller stops the feed.
func (m *mirror) startFeed(ctx context.Context, after uint64) *feed {
	ctx, cancel := context.WithCancel(ctx)
	f := &feed{changes: make(chan change, feedChanges), cancel: cancel}
	options := &client.WatchOptions{
		Since: after + 1, Recursive: true, Stream: m.source.witan, Hidden: m.copiesHidden(), Base64: true,
		Retry: func(error) bool { return false }, // keepFollowing checks the source first
	}
	go func() {
		defer close(f.changes)
		for r, err := range m.source.client.Watch(ctx, m.source.prefix, options) {
			if f.err = m.source.wrap(err); err != nil {
				return
			}
			if c, wanted := m.changeOf(&r.Event); wanted {
				f.bytes.Add(int64(c.size()))
				f.changes <- c
			}
			for f.bytes.Load() > feedBytes && ctx.Err() == nil {
				cli.Sleep(ctx, tick)
			}
		}
	}()
	return f
}

// stop returns when the feed's goroutine has ended.
func (f *feed) stop() {
	f.cancel()
	for open := true; open; {
		_, open = <-f.changes
	}
}

// batch returns first and the changes that wait behind it.
func (f *feed) batch(first change) []change {
	changes := []change{first}
	for len(changes) < batchChanges && len(f.changes) > 0 {
		changes = append(changes, <-f.changes)
	}
	for _, c := range changes {
		f.bytes.Add(-int64(c.size()))
	}
	return changes
}

// changeOf converts an event. From its history etcd also reports hidden keys,
// and the removal of /a to a watch of /ab (docs/internals/v2-contract.md §2.4).
func (m *mirror) changeOf(e *client.Event) (c change, wanted bool) {
	c = change{key: "/", index: e.Node.ModifiedIndex}
	if !treefile.Within(e.Node.Key, m.source.prefix) {
		return c, e.IsRemoval() && treefile.Within(m.source.prefix, e.Node.Key)
	}
	c.key = m.source.relative(e.Node.Key)
	if !e.IsRemoval() {
		c.node = newNode(e.Node)
		c.node.dir = e.Node.Dir || e.PrevNode != nil && e.PrevNode.Dir // no write turns a directory into a value
	}
	return c, !m.isStateKey(c.key) && (m.copiesHidden() || !strings.Contains(c.key, "/_"))
}
