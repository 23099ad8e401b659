package store

import (
	"cmp"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store/internal/lasting"
)

// busyPause is the pause after which a change of a busy key counts as an edit again.
const busyPause = time.Hour

// keptEdit is the changes of one key in one row: changeScan.keys[key].Changes[from:to].
type keptEdit struct {
	row      uint64
	key      int32
	from, to int16
	equal    bool // they have only written the same value again
}

// fromVersions adds the rows of the lasting versions that lie in (low, high].
func (sc *changeScan) fromVersions(low, high uint64) error {
	if sc.page.Next != 0 {
		return nil
	}
	for edits := sc.keptEdits(max(low, sc.floor), high); len(edits) > 0; {
		n, busy := 0, true
		for ; n < len(edits) && edits[n].row == edits[0].row; n++ {
			busy = busy && (edits[n].equal || sc.isBusy(edits[n]))
		}
		changed := slices.IndexFunc(edits[:n], func(e keptEdit) bool { return !e.equal })
		if changed >= 0 && sc.ended(edits[0].row) {
			break
		}
		if changed >= 0 && (!busy || !sc.hidesBusy(sc.keys[edits[changed].key].Path)) {
			if err := sc.addKept(edits[:n]); err != nil {
				return err
			}
		}
		edits = edits[n:]
	}
	return nil
}

// keptEdits returns the edits of the rows in (low, high], newest first.
func (sc *changeScan) keptEdits(low, high uint64) (edits []keptEdit) {
	for key := range sc.keys {
		changes := sc.keys[key].Changes
		for from, to := 0, 0; from < len(changes); from = to {
			first, last, equal := changes[from].First(), changes[from].Last(), true
			for ; to < len(changes) && changes[to].Index <= last; to++ {
				equal = equal && changes[to].Equal
			}
			if first > low && last <= high && sc.selects(first, last) {
				edits = append(edits, keptEdit{row: last, key: int32(key), from: int16(from), to: int16(to), equal: equal})
			}
		}
	}
	slices.SortFunc(edits, func(a, b keptEdit) int { return cmp.Compare(b.row, a.row) })
	return edits
}

func (sc *changeScan) isBusy(e keptEdit) bool {
	k := &sc.keys[e.key]
	return k.Busy && k.Path != sc.top.path && (e.from == 0 || k.Changes[e.from].Time-k.Changes[e.from-1].Time < busyPause.Milliseconds())
}

func (sc *changeScan) addKept(edits []keptEdit) (err error) {
	c := &sc.keys[edits[0].key].Changes[edits[0].from]
	row := changelist.Row{First: c.First(), Index: c.Last(), Time: c.Time, User: c.User}
	batch := row.First < row.Index
	for _, kept := range edits {
		if kept.equal {
			continue
		}
		k := &sc.keys[kept.key]
		first, last, e := &k.Changes[kept.from], &k.Changes[kept.to-1], changelist.Edit{Key: k.Path}
		if batch && first.OldIndex == 0 && k.Unkept >= row.First { // the batch may have removed it first
			row.Incomplete = true
			continue
		}
		if first.OldIndex != 0 {
			if e.Old, err = sc.keptState(k, row.First-1); err != nil {
				return err
			}
		}
		if !last.Removes {
			if e.New, err = sc.keptState(k, row.Index); err != nil {
				return err
			}
			e.New.Expires = e.New.Expires || e.New.Unknown && last.Expires
		}
		row.Edits = append(row.Edits, e)
	}
	sc.judgeGaps(&row, edits)
	sc.add(row)
	return nil
}

// keptState returns the state at an index of a key that existed then.
func (sc *changeScan) keptState(k *lasting.Key, at uint64) (*changelist.State, error) {
	r, known, err := sc.view.keptRecord(Key{path: k.Path}, k.Changes, at)
	if !known {
		return &changelist.State{Unknown: true}, err
	}
	return r.state(), err
}
