package mirror

import (
	"context"
	"errors"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// listedDifferences is the most differences that a comparison keeps for a source of v3. It counts the rest.
const listedDifferences = 10_000

type difference struct {
	Kind string `json:"kind"`
	Key  string `json:"key"` // absolute, at the destination
}

// comparison is the result of reading both sides.
type comparison struct {
	snapshot
	size        int          // of the source
	count       int          // of the differences
	diffs       []difference // the first of them
	directories []change     // those that are missing, if they do not count as differences
	altered     tally        // values that etcd has, but cannot return in v2; likewise
	lingering   tally        // copies that are left to expire; likewise
}

func (c *copier) addDifference(result *comparison, d difference) {
	if result.count++; !c.fromV3 || len(result.diffs) < listedDifferences {
		result.diffs = append(result.diffs, d)
	}
}

// compare compares the keys at the source's present index. That needs no watch to have caught up, which
// etcd 3.4 cannot tell: it responds to a progress request before the events that it covers.
//
// With forSwitch it passes over what produces no event: refreshed TTLs, and directories created for hidden keys.
func (c *copier) compare(ctx context.Context, forSwitch bool) (result comparison, err error) {
	for err = rpctypes.ErrCompacted; errors.Is(err, rpctypes.ErrCompacted); {
		result = comparison{diffs: []difference{}}
		if result.snapshot, err = c.ends.read(ctx, 0); err != nil {
			return result, err
		}
		result.size, err = result.merge(func(p pair) error {
			switch {
			case p.kind == "", forSwitch && p.kind == diffTTL && p.want.expires():
			case forSwitch && p.kind == diffMissing && p.want.dir:
				result.directories = append(result.directories, p.changes...)
			case forSwitch && c.isLeftToExpire(p):
				result.lingering.add(c.to.absolute(p.key))
			case forSwitch && p.kind == diffValue && c.isAltered(p):
				result.altered.add(c.to.absolute(p.key))
			default:
				c.addDifference(&result, difference{p.kind, c.to.absolute(p.key)})
			}
			if c.fromV3 { // a tree is in memory by now
				c.progress.Updatef("comparing: %d keys", p.counted)
			}
			return nil
		})
	}
	return result, err
}

// isAltered reports whether two values differ only in the bytes that etcd's v2 cannot return.
func (c *copier) isAltered(p pair) bool {
	return !c.toV3 && p.got.value == string([]rune(p.want.value))
}

// verify prints the differences and changes no key. It fails if there are any.
func (c *copier) verify(ctx context.Context) error {
	result, err := c.compare(ctx, false)
	if err != nil {
		return err
	}
	leases, err := c.ends.leaseDifferences(ctx)
	if err != nil {
		return err
	}
	for _, d := range leases {
		c.addDifference(&result, d)
	}
	if err := c.printComparison(result); err != nil || result.count == 0 {
		return err
	}
	if len(result.diffs) < result.count {
		c.warnf("Only the first %d differences are listed.", len(result.diffs))
	}
	return cli.Failf(cli.ExitFailure, "%s at source %s %d", cli.Count(result.count, "difference"), c.unit(), result.index)
}

func (c *copier) printComparison(result comparison) error {
	c.progress.Clear()
	if !c.app.JSON() && result.count > 0 {
		table := c.app.Table("DIFFERENCE", "KEY")
		for _, d := range result.diffs {
			table.Row(d.Kind, cli.Printable(d.Key))
		}
		return table.Flush()
	}
	for i, d := range result.diffs {
		if !utf8.ValidString(d.Key) { // JSON has no such strings
			result.diffs[i].Key = cli.Printable(d.Key)
		}
	}
	noun := "node"
	if c.fromV3 {
		noun = "key"
	}
	return c.app.Result(map[string]any{c.unit(): result.index, noun + "s": result.size, "differences": result.diffs},
		"Both sides are equal at source %s %d: %s.", c.unit(), result.index, cli.Count(result.size, noun))
}
