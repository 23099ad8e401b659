package store

import (
	"cmp"
	"errors"
	"slices"

	"github.com/witan-kv/witan/internal/changelist"
)

// How much a row lists of the directories that it has removed: in a list, and if only that row is asked for.
var (
	listedRemoval = removalRoom{nodes: maxLastingRemoved, bytes: lastingBytes / 2}
	wholeRemoval  = removalRoom{nodes: 10 * maxLastingRemoved, bytes: 2 * lastingBytes}
)

// historyRow is a row whose nodes are not read yet.
type historyRow struct {
	first, last uint64
	refs        []eventRef // those that concern changeScan.top
}

// fromHistory adds the rows of the history that begin in (low, high]. low is the end of a batch. The history can only
// be read forwards, so it takes ranges that are longer than any batch, the newest first.
func (sc *changeScan) fromHistory(low, high uint64) error {
	width := uint64(2 * MaxBatchOps * sc.store.opt.Groups)
	high, err := sc.view.batchEnd(high)
	for high > low && err == nil && !sc.ended(high) {
		var rows []historyRow
		from := high - min(width, high-low)
		if from, err = sc.view.batchEnd(from); err == nil {
			rows, err = sc.historyRows(from+1, high)
		}
		for _, row := range slices.Backward(rows) {
			if err == nil && sc.selects(row.first, row.last) && !sc.ended(row.last) && !sc.hides(row) {
				err = sc.addFromHistory(row)
			}
		}
		if high = from; sc.query.Index != 0 {
			break
		}
	}
	return err
}

func (sc *changeScan) historyRows(from, to uint64) (rows []historyRow, failed error) {
	var row historyRow
	flush := func() {
		if len(row.refs) > 0 {
			rows = append(rows, row)
		}
	}
	sc.work += readWork
	err := sc.view.History(from, to, func(index uint64, value string) bool {
		var ref eventRef
		if ref, failed = decodeEventRef(value); !ref.continues {
			flush()
			row = historyRow{first: index}
		}
		row.last, sc.work = index, sc.work+refWork
		if ref.action.Removes() && ref.key.Contains(sc.top) {
			ref.key = sc.top
		}
		if ref.key == sc.top || !sc.query.WithoutBelow && sc.top.Contains(ref.key) {
			row.refs = append(row.refs, ref)
		}
		return failed == nil
	})
	flush()
	return rows, errors.Join(err, failed)
}

// addRemovals adds to a list of the root the rows for which removesSettings holds. The lasting versions have nothing of
// the directories that they skip, so it searches the part of the history for which the page has used only those.
func (sc *changeScan) addRemovals(start uint64) error {
	q := sc.query
	low := max(start, sc.lost, max(sc.page.Next, 1)-1)
	high := min(sc.lastSkipped, q.Before-1)
	if !sc.top.IsRoot() || q.Index != 0 || high <= low {
		return nil
	}
	removals := changeScan{store: sc.store, view: sc.view, top: sc.top, query: q, maxWork: removalsWork, onlyRemovals: true}
	if err := removals.fromHistory(low, high); err != nil {
		return err
	}
	for _, whole := range removals.page.Rows { // the versions have the other keys of the same batch
		sc.page.Rows = slices.DeleteFunc(sc.page.Rows, func(part changelist.Row) bool { return whole.First <= part.Index && part.Index <= whole.Index })
	}
	sc.page.Merge(&removals.page, q.Limit)
	return nil
}

// removesSettings reports whether a row deletes a directory at or below one of LastingOptions.Skip that has ordinary
// values: those without a TTL that are no part of a queue or the like.
func (sc *changeScan) removesSettings(row historyRow) bool {
	found := false
	for _, ref := range row.refs {
		if ref.action != ActionDelete || sc.store.skipped(ref.key) == "" || sc.store.inLayout(ref.key) {
			continue
		}
		room := listedRemoval
		sc.work += readWork
		sc.view.descendants(ref.key, row.first-1, &room, func(k Key, r record) {
			sc.work += refWork
			if !r.dir && !r.hasTTL && !sc.store.inLayout(k) {
				found = true
				room = removalRoom{} // ends the scan
			}
		})
		if found {
			break
		}
	}
	return found
}

// hides reports whether a row has only busy keys, and is left out. In a list of the root, queues and the like are busy.
func (sc *changeScan) hides(row historyRow) bool {
	if sc.top.IsRoot() && sc.removesSettings(row) {
		return false
	}
	if sc.onlyRemovals {
		return true
	}
	var name string
	refs := row.refs
	for i := range refs {
		if name = refs[i].key.path; sc.busy[name] {
			continue
		}
		if name = sc.store.skipped(refs[i].key); name == "" || !sc.top.IsRoot() {
			return false
		}
	}
	return sc.hidesBusy(name)
}

// addFromHistory compares the keys that a row may have changed, before it and after it.
func (sc *changeScan) addFromHistory(h historyRow) (failed error) {
	row := changelist.Row{First: h.first, Index: h.last, Time: h.refs[0].time, User: h.refs[0].user}
	read := func(k Key, at uint64) *changelist.State {
		r, found, err := sc.view.record(k, at)
		if sc.work, failed = sc.work+readWork, cmp.Or(failed, err); !found {
			return nil
		}
		return r.state()
	}
	edits, room := map[Key]*changelist.Edit{}, listedRemoval
	if sc.query.Index != 0 {
		room = wholeRemoval
	}
	for _, ref := range h.refs { // a new key may have brought new directories
		for k := ref.key; !k.IsRoot() && sc.top.Contains(k) && edits[k] == nil; k = k.Parent() {
			if edits[k] = (&changelist.Edit{Key: k.path, Old: read(k, h.first-1), New: read(k, h.last)}); edits[k].Old != nil && h.first == h.last {
				break
			}
		}
	}
	removed := func(k Key, r record) { // a key that the row has written again has its edit already
		if edits[k] == nil {
			edits[k] = &changelist.Edit{Key: k.path, Old: r.state()}
		}
	}
	for _, ref := range h.refs {
		if old := edits[ref.key].Old; ref.action.Removes() && old != nil && old.Dir && !sc.query.WithoutBelow {
			row.Truncated = !sc.view.descendants(ref.key, h.first-1, &room, removed) || row.Truncated
		}
	}
	row.Incomplete = row.Truncated
	for _, e := range edits {
		row.Edits = append(row.Edits, *e)
	}
	if row.Time == 0 && slices.ContainsFunc(row.Edits, changelist.Edit.Matters) { // a directory has expired
		failed = errors.Join(failed, sc.view.History(h.first, h.first, func(index uint64, value string) bool {
			stamp, _ := sc.view.stamp(index, value) // the row is right without a time too
			row.Time = stamp.Time
			return false
		}))
	}
	sc.add(row)
	return failed
}
