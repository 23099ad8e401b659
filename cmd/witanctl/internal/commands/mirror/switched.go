package mirror

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// Once migrate has reported a switch as safe, it cannot know whether clients use the source or the destination. It
// goes on copying the source's changes, but is guarded by two rules:
//
//   - It copies no expiry, because the key's holder may be renewing it at the destination. It only stops renewing the
//     copy, which then expires by itself.
//   - It stops before it changes a key that another client has changed. The key's index at the destination tells:
//     migrate remembers up to which index each key was its own. A restart keeps only one index for all keys, that of
//     the last write, so the value must then also be the one that the source has replaced.
//
// The check and the write are separate requests, so that changes are still written in batches.

// claimGrace is how long after its expiry at the source the claim on a copy is kept, beyond the copy's own TTL.
const claimGrace = time.Minute

// claim says that a key at the destination was written by this run.
type claim struct {
	index uint64    // of the destination, just after the write
	until time.Time // when the claim can be dropped, because the copy has expired; zero if it cannot
}

// ownership tells the copies from the keys that clients have changed.
type ownership struct {
	since   uint64 // the index of the destination up to which keys without a claim count as copies
	claims  map[string]claim
	writing []string  // the keys that saveState claims
	pruned  time.Time // when expired claims were last dropped
}

// setSwitched records whether clients may have switched. If so, the keys up to state.DestinationIndex are copies.
func (c *copier) setSwitched(switched bool) {
	c.state.MayHaveSwitched = switched
	c.guarded.Store(switched && c.migrate)
	c.own = ownership{since: c.state.DestinationIndex, claims: map[string]claim{}}
}

// claiming calls write, which changes keys and then saves the state. If it fails, some keys may have been written,
// so the next saveState claims them.
func (c *copier) claiming(keys []string, write func() error) error {
	c.own.writing = append(c.own.writing, keys...)
	if err := write(); err != nil {
		return err
	}
	c.own.writing = nil
	return nil
}

// claimWritten moves the state and the claims past the writes that have just been made.
func (c *copier) claimWritten(ctx context.Context) error {
	if len(c.own.writing) == 0 {
		return nil
	}
	index, err := c.to.index(ctx)
	if err != nil {
		return err
	}
	c.state.DestinationIndex = index
	for _, key := range c.own.writing {
		c.own.claims[key] = claim{index: index}
	}
	if now := time.Now(); now.Sub(c.own.pruned) > claimGrace {
		maps.DeleteFunc(c.own.claims, func(_ string, e claim) bool { return !e.until.IsZero() && e.until.Before(now) })
		c.own.pruned = now
	}
	return nil
}

// release lets the claim on a key end, once its copy has expired after ttl at the latest.
func (c *copier) release(key string, ttl time.Duration) {
	if e, claimed := c.own.claims[key]; claimed {
		e.until = time.Now().Add(ttl + claimGrace)
		c.own.claims[key] = e
	}
}

// isUntouched reports whether the index of a node of the destination shows no write of another client.
func (c *copier) isUntouched(got *node) bool {
	if got.dir && !got.expires() { // any write below it may have created it
		return true
	}
	owners := []string{got.key}
	if !c.fromV3 && c.toV3 { // a directory's TTL is copied by writing the keys below it
		owners = lineage(got.key)
	}
	isClaimed := func(key string) bool { return got.modified <= c.own.claims[key].index }
	return got.modified <= c.own.since || slices.ContainsFunc(owners, isClaimed)
}

// isLeftToExpire reports whether only the destination has a key because its expiry was not copied.
func (c *copier) isLeftToExpire(p pair) bool {
	return c.guarded.Load() && p.kind == diffExtra && p.got.isTemporary() && c.isUntouched(p.got)
}

// applyGuarded is ends.apply under the two rules.
func (c *copier) applyGuarded(ctx context.Context, events []event) error {
	if err := c.ends.prepareGuarded(ctx, events); err != nil {
		return err
	}
	b := newGuardedBatch(events)
	if err := inParallel(b.firsts, func(first *change) error { return c.checkChange(ctx, b, first) }); err != nil {
		return err
	}
	if err := c.claiming(slices.Collect(maps.Keys(b.results)), func() error { return c.ends.apply(ctx, events) }); err != nil {
		return err
	}
	for _, e := range events {
		for _, change := range e.changes {
			if results := b.results[change.key]; change.node == nil && (results == nil || results[len(results)-1] == nil) {
				c.release(change.key, change.lingers)
			}
		}
	}
	return nil
}

// guardedBatch is what some events do to each key.
type guardedBatch struct {
	firsts  []*change          // the changes that meet a key as the destination has it now
	results map[string][]*node // the states through which each key passes; nil for a removal
	removed []string           // the directories that are removed with all below them
	timed   []string           // the directories that have a TTL before or after their change
}

func newGuardedBatch(events []event) *guardedBatch {
	b := &guardedBatch{results: map[string][]*node{}}
	for _, e := range events {
		for i := range e.changes {
			change := &e.changes[i]
			if change.tree && (change.prev.expires() || change.node.expires()) {
				b.timed = append(b.timed, change.key)
			}
			_, repeated := b.results[change.key]
			change.expired = change.expired && !repeated // nobody can have renewed a copy that is only being written
			if change.expired {
				continue
			}
			if (!repeated || change.endsTree()) && !b.removes(change.key) {
				b.firsts = append(b.firsts, change)
			}
			b.results[change.key] = append(b.results[change.key], change.node)
			if change.removesTree() {
				b.removed = append(b.removed, change.key)
			}
		}
	}
	return b
}

func (b *guardedBatch) removes(key string) bool {
	return slices.ContainsFunc(b.removed, func(dir string) bool { return treefile.Within(key, dir) })
}

func (b *guardedBatch) hasTTLAbove(key string) bool {
	return slices.ContainsFunc(b.timed, func(dir string) bool { return treefile.Within(key, dir) })
}

// passesThrough reports whether the batch gives a key the state got, which is nil for a missing key. The destination
// can have that state already, after a failure between a write and the saving of the state.
func (b *guardedBatch) passesThrough(key string, got *node) bool {
	isResult := func(n *node) bool { return hasSameContent(n, got) }
	return slices.ContainsFunc(b.results[key], isResult) || (got == nil && b.removes(key))
}

func hasSameContent(a, b *node) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.dir == b.dir && a.value == b.value && a.isTemporary() == b.isTemporary()
}

// checkChange fails if a change would undo another client's write.
func (c *copier) checkChange(ctx context.Context, b *guardedBatch, change *change) error {
	if change.endsTree() {
		return c.checkTree(ctx, b, change)
	}
	got, err := c.ends.lookUpDestination(ctx, change.key)
	if err != nil || b.passesThrough(change.key, got) {
		return err
	}
	isCopy, err := c.isCopyBefore(ctx, b, change, got)
	if err == nil && !isCopy {
		return c.conflict(change.key)
	}
	return err
}

// isCopyBefore reports whether got is what the copy has made of the key before a change.
func (c *copier) isCopyBefore(ctx context.Context, b *guardedBatch, change *change, got *node) (bool, error) {
	_, claimed := c.own.claims[change.key]
	switch prev := change.prev; {
	case got == nil: // a client has deleted it, unless it can have expired, or is a directory that v3 lacks
		return prev == nil || prev.isTemporary() || prev.dir || b.hasTTLAbove(change.key), nil
	case !c.isUntouched(got):
		return false, nil
	case change.prevUnknown, got.dir:
		return true, nil
	case prev == nil && got.isTemporary(): // it was left to expire
		renewed, err := c.ends.isRenewed(ctx, got)
		return !renewed, err
	default:
		return claimed || (prev != nil && prev.value == got.value), nil
	}
}

// checkTree fails if another client has written below a directory that a change removes, or gives a TTL.
func (c *copier) checkTree(ctx context.Context, b *guardedBatch, change *change) error {
	nodes, err := c.ends.listDestination(ctx, change.key)
	if err != nil {
		return err
	}
	for _, got := range nodes {
		if !c.isUntouched(got) && !b.passesThrough(got.key, got) {
			return c.conflict(got.key)
		}
	}
	return nil
}

func (c *copier) conflict(key string) error {
	return fmt.Errorf("both the source and a client of the destination have changed %q since migrate completed this copy, so it was not copied; "+
		"if the clients have switched, stop the writers of the source; if not, run migrate --overwrite once without --follow", c.to.absolute(key))
}

// awaitBacklog lets the first events after a restart arrive, so that one batch has all that may have been written already.
func (f *feed) awaitBacklog(ctx context.Context) {
	const pause = 5 * tick
	for waiting := -1; waiting < len(f.events) && len(f.events) < batchChanges; ctxtime.Sleep(ctx, pause) {
		waiting = len(f.events)
	}
}
