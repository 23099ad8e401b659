package offline

import (
	"errors"
	"math"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/store/v3kv"
)

// replayChanges is Replay, and reports the changes of the key prefix and its descendants, and the removals of its ancestors.
func (t tree) replayChanges(raftIndex uint64, entry []byte, prefix string, changed func(archive.Change)) error {
	commands, err := v2groups.DecodeEntry(entry)
	if err != nil {
		return err
	}
	results, err := t.ApplyEntry(raftIndex, commands, nil)
	top := store.ParseKey(prefix)
	for i, r := range results {
		for _, e := range slices.Concat([]*store.Event{r.Event}, r.Batch, r.Expired) {
			if e == nil || e.Refresh || r.Repeat {
				continue
			}
			c := archive.Change{
				Index: e.Index, Action: e.Action.String(), Key: e.Node.Key.String(), User: commands[i].User,
				Dir: e.Node.Dir || e.Prev != nil && e.Prev.Dir,
			}
			if !c.Dir && !e.Action.Removes() {
				c.Value = &e.Node.Value
			}
			if top.Contains(e.Node.Key) || c.Dir && e.Action.Removes() && e.Node.Key.Contains(top) {
				changed(c)
			}
		}
	}
	return err
}

// v3Keys is the store of the v3 group as a replayStore.
type v3Keys struct{ *v3group.Machine }

// replayChanges is Replay, and reports the changes of the keys that begin with prefix.
func (k v3Keys) replayChanges(raftIndex uint64, entry []byte, prefix string, changed func(archive.Change)) error {
	commands, err := proposal.DecodeEntry(flat.Codec{}, entry, nil)
	if err != nil {
		return err
	}
	before := k.Revision()
	results, err := k.ApplyEntry(raftIndex, commands, nil)
	for i, r := range results {
		report := func(events []*mvccpb.Event) error {
			for _, e := range events {
				c := archive.Change{V3: true, Index: uint64(e.Kv.ModRevision), Action: "delete", Key: string(e.Kv.Key)}
				if !strings.HasPrefix(c.Key, prefix) {
					continue
				}
				if e.Type == mvccpb.PUT {
					c.Action, c.Value = "put", new(string(e.Kv.Value))
				} else if commands[i].Op == nil { // an advance of the clock has ended a lease
					c.Action = "expire"
				}
				changed(c)
			}
			return nil
		}
		if r.Changed && r.Events == nil {
			err = errors.Join(err, k.readEvents(prefix, before+1, r.Revision, report))
		} else {
			err = errors.Join(err, report(r.Events))
		}
		before = max(before, r.Revision)
	}
	return err
}

// readEvents reads revisions from the history, in bounded memory.
func (k v3Keys) readEvents(prefix string, from, to int64, report func([]*mvccpb.Event) error) error {
	q := flat.EventQuery{From: max(from, k.Compacted()), To: to, MaxBytes: -v3kv.PartBytes}
	q.Key, q.RangeEnd = keyrange.PrefixRequest([]byte(prefix))
	for q.From <= q.To {
		events, next, err := k.Events(q)
		if large, ok := errors.AsType[*v3kv.RevisionError](err); ok {
			parts := v3kv.Response{Events: math.MaxInt}
			if parts.From, err = large.Open(v3kv.Filter{}); err == nil {
				err = parts.EachPart(report)
				parts.From.Close()
			}
		}
		if err = errors.Join(err, report(events)); err != nil {
			return err
		}
		q.From = next
	}
	return nil
}
