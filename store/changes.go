package store

import (
	"cmp"
	"math"
	"runtime"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store/internal/lasting"
)

// The work of a page, in units of about half a microsecond. The row that exceeds it is the last.
const (
	pageWork      = 60_000
	refWork       = 1  // an event of the history is decoded
	readWork      = 25 // a version is read
	bytesPerWork  = 32 // of keys and values
	keysPerUnlock = 256

	// removalsWork covers an event history of the default length, so that renewals do not shorten a list of the root.
	removalsWork = 10 * pageWork
)

// changeScan makes one page of a list of changes.
//
// The lasting versions are its main source. They are in memory, by directory, and have neither locks nor renewals,
// which fill most histories. Only up to the last change that they have lost is the history read, as far as it goes:
//
//	floor ... versions, with gaps ... since ... history ... lost ... versions ... frontier
//
// The borders are ends of batches, so each row has one source.
type changeScan struct {
	store *Store
	view  view
	top   Key
	query changelist.Query
	page  changelist.Page

	keys        []lasting.Key   // at and below top, if they have changes
	busy        map[string]bool // by path
	gaps        []gap           // at and below top
	exactEnds   bool            // the ends of batches were stored, and not inferred from the changes that are left
	floor, lost uint64
	lastSkipped uint64 // the last change in a directory of LastingOptions.Skip
	work        int
	maxWork     int
	busyRows    int // how many more may be listed

	onlyRemovals bool // see addRemovals
}

// Changes lists the changes at and below k, which need not exist any more. Writes go on meanwhile.
// The error says that the store cannot be read.
func (s *Store) Changes(k Key, q changelist.Query) (changelist.Page, error) {
	s.filter.slots <- struct{}{}
	defer func() { <-s.filter.slots }()
	sc := changeScan{store: s, top: k, query: q, busy: map[string]bool{}, floor: math.MaxUint64, maxWork: pageWork}
	var err error
	if sc.view, err = s.withVersions(s.historyView, sc.collect); err != nil {
		return changelist.Page{}, err
	}
	defer sc.view.Release()
	err = sc.run()
	return sc.page, s.failIfDamaged(err)
}

// collect takes what the lasting versions have. It is called with applyMu, and lets writes pass between its steps.
func (sc *changeScan) collect(log *lasting.Log, h *head) {
	q, steps := &sc.query, 0
	for k := range log.Keys(sc.top.path) {
		own := k.Path == sc.top.path
		if !own && q.WithoutBelow {
			break
		}
		if sc.lost = max(sc.lost, k.Lost); q.All || own {
			sc.lost = max(sc.lost, k.Unkept)
		} else if k.Unkept > max(k.Lost, log.Floor()) && k.Unkept >= q.Index && (k.Busy || sc.store.skipped(Key{path: k.Path}) == k.Path) {
			sc.page.NoteBusy(k.Path)
		}
		if sc.store.skipped(Key{path: k.Path}) != "" {
			sc.lastSkipped = max(sc.lastSkipped, k.Unkept)
		}
		sc.noteGap(&k, log.Floor())
		if steps++; steps%keysPerUnlock == 0 || len(sc.keys) == cap(sc.keys) {
			sc.store.applyMu.Unlock()
			sc.keys = slices.Grow(sc.keys, keysPerUnlock)
			runtime.Gosched()
			sc.store.applyMu.Lock()
		}
		if len(k.Changes) > 0 {
			sc.keys = append(sc.keys, k)
		}
		if k.Busy && !own {
			sc.busy[k.Path] = true
		}
	}
	sc.floor, sc.page.Traced = max(log.Floor(), h.LoadedAt), log.Has(sc.top.path)
	sc.exactEnds = log.HasDetails()
	sc.page.SinceTime = log.TimeOf(max(sc.floor, sc.lost), h.HistoryStart())
}

func (sc *changeScan) run() error {
	h, q := &sc.view.head, &sc.query
	if q.Index > h.Frontier {
		return nil
	}
	if q.All || q.Index != 0 {
		sc.busyRows = math.MaxInt
	} else if q.Before == 0 {
		sc.busyRows = changelist.BusyRows
	}
	q.Before = min(cmp.Or(q.Before, math.MaxUint64), h.Frontier+1)
	start, err := sc.view.batchEnd(max(h.Base()+1, h.HistoryStart()) - 1) // the history has all rows above it
	if err != nil {
		return err
	}
	sc.lost = max(sc.lost, sc.floor)
	if since := min(sc.lost, start); since <= sc.store.opt.FirstIndex && h.LoadedAt == 0 {
		sc.page.SinceTime = 0
	} else if sc.page.Since = since; sc.page.SinceTime == 0 {
		sc.page.SinceTime = sc.view.timeOfEvent(start + 1)
	}

	if err := sc.addRows(start); err != nil {
		return err
	}
	return sc.addRemovals(start)
}

// addRows takes each range of indexes from its source. The history has all rows above start.
func (sc *changeScan) addRows(start uint64) error {
	q := &sc.query
	switch end := min(sc.lost, q.Before-1); {
	case q.Index > start:
		sc.page.Busy = nil
		return sc.fromHistory(start, q.Index)
	case q.Index != 0 || end <= start:
		return sc.fromVersions(0, q.Before-1)
	default:
		if err := sc.fromVersions(end, q.Before-1); err != nil {
			return err
		}
		if err := sc.fromHistory(start, end); err != nil {
			return err
		}
		return sc.fromVersions(0, start)
	}
}

// selects reports whether the query asks for the row with these ends.
func (sc *changeScan) selects(first, last uint64) bool {
	q := &sc.query
	return last < q.Before && (q.Index == 0 || first <= q.Index && q.Index <= last)
}

// ended reports whether the page is full. If so, the next page has the rows up to index.
func (sc *changeScan) ended(index uint64) bool {
	if sc.page.Next == 0 && sc.query.Index == 0 && (len(sc.page.Rows) >= sc.query.Limit || sc.work > sc.maxWork) {
		sc.page.Next = index + 1
	}
	return sc.page.Next != 0
}

// hidesBusy reports whether a row that has only busy keys, such as the one at path, is left out.
func (sc *changeScan) hidesBusy(path string) bool {
	if sc.busyRows > 0 {
		sc.busyRows--
		return false
	}
	sc.page.NoteBusy(path)
	return true
}

// add appends a row with the edits that matter, if there are any.
func (sc *changeScan) add(row changelist.Row) {
	row.Edits = slices.DeleteFunc(row.Edits, func(e changelist.Edit) bool {
		size, value := len(e.Key), false
		for _, s := range [...]*changelist.State{e.Old, e.New} {
			if s != nil {
				size, value = size+len(s.Value), value || !s.Dir
			}
		}
		sc.work += readWork + size/bytesPerWork
		if value && sc.query.WithoutKey && e.Key == sc.top.path {
			return true
		}
		if sc.query.Expiring && e.OnlyExpiring() {
			row.Expiring = append(row.Expiring, e.Key)
		}
		return !e.Matters()
	})
	if len(row.Edits) > 0 {
		slices.SortFunc(row.Edits, func(a, b changelist.Edit) int { return strings.Compare(a.Key, b.Key) })
		slices.Sort(row.Expiring)
		sc.page.Rows = append(sc.page.Rows, row)
	}
}

func (r *record) state() *changelist.State {
	return &changelist.State{Value: r.value, Dir: r.dir, Expires: r.hasTTL}
}
