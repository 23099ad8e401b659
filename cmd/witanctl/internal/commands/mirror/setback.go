package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/openapi/client"
)

// After a restore, a recovery or a wipe of the source, the destination may have the only copy of the last
// changes. This file notices that, and lets the copy go on only if it undoes none of them.

// checkHistory accepts the source, which is at index, as the continuation of what was copied, or fails.
func (c *copier) checkHistory(ctx context.Context, index uint64) error {
	stats, err := c.readStats(ctx)
	if err != nil {
		return err
	}
	founding := cmp.Or(stats.Origin.Founding, c.founding)
	if c.started || c.startAfter > 0 && c.from.identity() != c.state.Source {
		cause, err := c.findBreak(ctx, stats, index)
		if err != nil {
			return err
		}
		if cause != "" {
			if err := c.checkLosses(ctx, stats, cause); err != nil {
				return err
			}
			c.warnf("Comparing both sides again: the source %s, but lacks nothing that the destination has.", cause)
			c.state.Index, c.copied, c.fingerprint, founding = 0, 0, fingerprint{}, stats.Origin.Founding
		}
	}
	c.state.Source, c.founding = c.from.identity(), founding
	if c.started && founding != c.savedOrigin.founding {
		return c.saveState(ctx, c.state.Index)
	}
	return nil
}

// findBreak says what has happened to the source, or "" if it goes on from what was copied.
func (c *copier) findBreak(ctx context.Context, stats sourceStats, index uint64) (string, error) {
	now := stats.Origin
	known := c.founding != "" && now.Founding != ""
	switch {
	case c.from.identity() != c.state.Source:
		return "has another cluster id, as after a restore", nil
	case known && now.Parent == c.founding:
		return "was recovered from one member", nil
	case known && now.Founding != c.founding:
		return "was founded again", nil
	case index < c.copied:
		return fmt.Sprintf("has lost data (it is at %s %d but was at %d)", c.unit(), index, c.copied), nil
	}
	switch err := c.checkFingerprint(ctx); {
	case errors.Is(err, errOtherHistory):
		return "was set back, as to a disk snapshot", nil
	case err != nil:
		return "", err
	case known, c.keepExtra:
		return "", nil
	case c.copied < now.FirstIndex && now.FirstIndex <= index:
		return "was restored or recovered", nil
	case c.copied == 0, now.Founding == "" && !c.gap:
		return "", nil
	}
	// The state is of an earlier release, or a source that tells no origin has a gap. Only the keys can tell.
	s, err := c.ends.read(ctx, 0)
	if err != nil {
		return "", err
	}
	cause := ""
	_, err = s.merge(func(p pair) error {
		if c.isSetBack(s, p) {
			cause = "has older keys than the destination, as after a restore"
		}
		return nil
	})
	return cause, err
}

// isSetBack reports whether the source has a version from before the copy's position that the destination has
// since replaced or removed. A source that has only gone on has none.
func (c *copier) isSetBack(s snapshot, p pair) bool {
	if p.want == nil || p.want.dir || p.want.modified > c.copied {
		return false
	}
	if p.kind == diffMissing { // unless it has expired there
		return p.want.lease == 0 && (c.fromV3 || !slices.ContainsFunc(lineage(p.key), func(key string) bool { return s.tree[key].expires() }))
	}
	return c.destroys(p)
}

// destroys reports whether a copy would remove a node of the destination, or replace its value.
func (c *copier) destroys(p pair) bool {
	return p.kind == diffExtra || p.kind == diffType || p.kind == diffValue && !c.isAltered(p)
}

// checkLosses fails if a copy of a source with another history would undo changes at the destination. It compares the
// source as it began, if it can: what clients have written since is newer than all that the destination has.
func (c *copier) checkLosses(ctx context.Context, stats sourceStats, cause string) error {
	was, _ := splitIdentity(c.state.Source)
	is, _ := splitIdentity(c.from.identity())
	if to, _ := splitIdentity(c.state.Destination); is != was && is == to {
		return fmt.Errorf("the endpoints of the source led to cluster %s, and now lead to the destination", was)
	}
	if c.keepExtra {
		return fmt.Errorf("the source %s; another run overwrites the destination's keys, which may be newer", cause)
	}
	began := stats.Origin.FirstIndex
	if stats.Origin.Founding == c.founding { // it was set back to some later point
		began = 0
	}
	lost, err := c.findLosses(ctx, stats, began)
	if isGap(err) || kvclient.IsFuture(err) {
		lost, err = c.findLosses(ctx, stats, 0)
	}
	if err != nil || lost.n == 0 {
		return err
	}
	again := "run the command again with --overwrite"
	if name := c.stateFile + c.stateKey; name != "" {
		again = "remove the state " + name + " and " + again
	}
	return fmt.Errorf("the source %s, and the destination may have the only copy of newer changes: %s. They are left as they are; --verify lists the differences. "+
		"To keep the changes, back up the destination, or copy them to the source. To drop them, %s", cause, lost.of("key"), again)
}

// findLosses compares the source at an index, and returns the keys whose state at the destination it may never have had.
func (c *copier) findLosses(ctx context.Context, stats sourceStats, at uint64) (lost tally, _ error) {
	s, err := c.ends.read(ctx, at)
	if err != nil {
		return lost, err
	}
	// A survivor with a change from after the copy's position has all earlier changes of that group too. The
	// differences then only show that the copy was behind.
	recovered := c.copied > 0 && c.founding != "" && stats.Origin.Parent == c.founding
	_, prefix := splitIdentity(c.state.Source)
	held, differing, ahead := map[string]tally{}, map[string]tally{}, map[string]bool{}
	_, err = s.merge(func(p pair) error {
		group := ""
		if prefix == "/" && len(stats.Groups) > 1 { // keys with the same first segment share a group
			group, _, _ = strings.Cut(strings.TrimPrefix(p.key, "/"), "/")
		}
		if recovered && p.want != nil && c.copied < p.want.modified && p.want.modified < stats.Origin.FirstIndex {
			ahead[group] = true
		}
		if c.destroys(p) || c.isSetBack(s, p) {
			kind := differing
			if p.got != nil && !p.got.dir {
				kind = held
			}
			keys := kind[group]
			keys.add(c.to.absolute(p.key))
			kind[group] = keys
		}
		return nil
	})
	// A key that the destination lacks may as well be a new key with a reused index, so values are named first.
	return cmp.Or(sumExcept(held, ahead), sumExcept(differing, ahead)), err
}

func sumExcept(groups map[string]tally, except map[string]bool) (sum tally) {
	for group, keys := range groups {
		if !except[group] {
			sum.add(keys.first)
			sum.n += keys.n - 1
		}
	}
	return sum
}

// isGap reports whether err says that the source's history does not reach back far enough.
func isGap(err error) bool {
	return errors.Is(err, client.ErrHistoryCleared) || errors.Is(err, rpctypes.ErrCompacted)
}
