package v2groups

import (
	"errors"
	"slices"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store"
)

// ErrReadOnly rejects a write that adds data, because the disk is nearly full.
var ErrReadOnly = errors.New("etcdserver: the member is read-only: its disk is nearly full; delete keys or free some space")

// Disk is the member's free space; see datadir.DiskSpace.
type Disk interface {
	Low() bool
	PercentFree() int
}

// The least Disk.PercentFree for a write other than a delete. The reserve is given back at 25. Large values
// stop first, so that they cannot crowd out renewals.
const (
	smallWritesPercent = 33
	largeWritesPercent = 50
)

// fitsDisk reports whether the free space allows cmd. Deletes always pass, because they make room. On a low
// disk, so does what keeps clients alive and lets them work off a backlog. That still grows the log and the
// history until they are cut, so it ends before the reserve.
//
// Only the command counts, and not its route: witanctl and package recipe send plain writes.
func (g *Group) fitsDisk(disk Disk, cmd *store.Command) bool {
	if !disk.Low() {
		return true
	}
	ops := cmd.Batch
	if cmd.Op != store.OpBatch {
		ops = []store.Command{*cmd}
	}
	var added []string // values
	for i := range ops {
		switch op := &ops[i]; {
		case deletes(op) || op.Op.IsCheck():
		case disk.PercentFree() < smallWritesPercent, disk.PercentFree() < largeWritesPercent && g.isLarge(op):
			return false
		case g.renews(op) || g.keepsBooks(op):
		case op.Op == store.OpCreate && coord.IsJob(op.Key.String()):
			added = append(added, op.Value)
		default:
			return false
		}
	}
	return g.onlyMoves(ops, added)
}

func deletes(op *store.Command) bool {
	return op.Op == store.OpDelete || op.Op == store.OpCompareAndDelete
}

// isLarge reports whether op carries or stores a large value. A refresh stores the value again.
func (g *Group) isLarge(op *store.Command) bool {
	return len(op.Value)+len(op.PrevValue) > maxRenewalBytes || op.Refresh && len(g.node(op.Key).Value) > maxRenewalBytes
}

// renews reports whether op refreshes a key, or writes a small key with a TTL again.
func (g *Group) renews(op *store.Command) bool {
	if op.Refresh {
		return op.Op != store.OpCreate && op.Op != store.OpCreateInOrder // these ignore it
	}
	return renewals{}.Renews(*op) && g.node(op.Key).HasTTL
}

// keepsBooks reports whether op writes a small key by which a consumer makes progress.
func (g *Group) keepsBooks(op *store.Command) bool {
	owner := coord.BookkeepingOf(op.Key.String())
	return owner != "" && op.Op != store.OpCreateInOrder && len(op.Value) <= maxRenewalBytes && g.node(store.ParseKey(owner)).Dir
}

// onlyMoves reports whether ops delete a key for each of the added values, as when a job is put off or becomes due.
func (g *Group) onlyMoves(ops []store.Command, added []string) bool {
	for i := 0; i < len(ops) && len(added) > 0; i++ {
		if !deletes(&ops[i]) {
			continue
		}
		frontier := g.Store.Frontier()
		n := g.node(ops[i].Key)
		if at := slices.Index(added, n.Value); at >= 0 {
			added = slices.Delete(added, at, at+1)
		} else if prev := ops[i].PrevIndex; ops[i].Op == store.OpCompareAndDelete && prev != 0 && prev != n.ModifiedIndex && prev <= frontier {
			return true // another worker was first, which the store's rejection tells the caller
		}
	}
	return len(added) == 0
}

// node returns a node of this member's copy, or the zero value.
func (g *Group) node(key store.Key) store.Node {
	r, rejected := g.Store.Read(key, false)
	if rejected != nil {
		return store.Node{}
	}
	if r.Tree != nil {
		r.Tree.Close()
	}
	return *r.Event.Node
}
