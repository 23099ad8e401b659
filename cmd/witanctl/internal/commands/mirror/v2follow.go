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

func (m *v2ends) resume(ctx context.Context) error {
	source, _, err := m.list(ctx, m.source, "source") // for its TTLs
	if err == nil {
		err = m.trackTTLs(ctx, source, false)
	}
	m.uncertain, m.written = batchChanges, time.Now()
	return err
}

func (m *v2ends) watch(ctx context.Context, after uint64, f *feed) error {
	options := &client.WatchOptions{
		Since: after + 1, Recursive: true, Stream: m.source.witan, Hidden: m.copiesHidden(),
		Retry: func(error) bool { return false }, // keepFollowing checks the source first
	}
	var opened uint64 // the index at which the stream began
	for r, err := range m.source.client.Watch(ctx, m.source.prefix, options) {
		if err != nil {
			return m.source.wrap(err)
		}
		if r.Index != opened { // the client opens a stream again without a sign, if that has ended in good order
			if err := m.confirmFounding(ctx); err != nil {
				return err
			}
			opened = r.Index
		}
		if c, wanted := m.changeOf(&r.Event); wanted {
			f.add(ctx, event{r.Node.ModifiedIndex, []change{c}})
		}
	}
	return nil
}

// changeOf converts an event. From its history etcd also reports hidden keys,
// and the removal of /a to a watch of /ab (docs/internals/v2-contract.md §2.4).
func (m *v2ends) changeOf(e *client.Event) (c change, wanted bool) {
	c = change{key: "/", expired: e.Action == client.ActionExpire}
	if !treefile.Within(e.Node.Key, m.source.prefix) {
		c.tree = true
		return c, e.IsRemoval() && treefile.Within(m.source.prefix, e.Node.Key)
	}
	c.key = m.source.relative(e.Node.Key)
	dir := e.Node.Dir || e.PrevNode != nil && e.PrevNode.Dir // no write turns a directory into a value
	if c.file = !dir && e.PrevNode != nil; !e.IsRemoval() {
		c.node = m.source.newNode(e.Node)
		c.node.dir = dir
	}
	c.tree = dir
	c.replacesFile = e.Node.Dir && e.PrevNode != nil && !e.PrevNode.Dir
	if m.migrate && e.PrevNode != nil {
		c.prev = m.source.newNode(e.PrevNode)
	}
	return c, !m.isStateKey(c.key) && (m.copiesHidden() || !isHidden(c.key))
}

// isHidden reports whether a relative key is hidden, or lies in a hidden directory.
func isHidden(key string) bool { return strings.Contains(key, "/_") }

func (m *v2ends) poll(ctx context.Context) error { return m.pollTTLs(ctx, ttlPolls) }

func (m *v2ends) apply(ctx context.Context, events []event) error {
	if time.Since(m.written) > idleTime {
		if err := m.destination.wake(ctx); err != nil {
			return err
		}
	}
	var changes []change
	for _, e := range events {
		changes = append(changes, e.changes...)
	}
	rest := changes
	for ; m.uncertain > 0 && len(rest) > 0; m.uncertain, rest = m.uncertain-1, rest[1:] {
		if err := m.applyUnlessWritten(ctx, rest[0]); err != nil {
			return err
		}
	}
	if err := m.destination.apply(ctx, rest); err != nil {
		return err
	}
	for _, c := range changes {
		m.trackChange(c)
		m.noteNumbered(c.key)
	}
	m.written = time.Now()
	return m.saveState(ctx, events[len(events)-1].index)
}

// applyUnlessWritten leaves out a change that the destination has already. TTLs cannot be compared exactly.
func (m *v2ends) applyUnlessWritten(ctx context.Context, c change) error {
	if n := c.node; n != nil && !n.expires() && (!n.dir || !m.toV3) {
		if got, err := m.destination.lookUp(ctx, c.key); err != nil || compareNodes(n, got) == "" {
			return err
		}
	}
	return m.destination.apply(ctx, []change{c})
}
