package store

import (
	"strings"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store/internal/lasting"
)

// This file decides whether a row from the lasting versions has all of its keys.
//
// A gap only records the last change that is missing at a path. On a cluster in use, some gap is newer than almost
// every row, so that alone says nothing. But an event changes just one key, or removes one directory. If every event
// of a row has left a change, then only the gaps in the directories that it has removed can hide a part of it.
// Otherwise any newer gap can.
//
// A parent that was created along with a key is not tracked. If its change is lost, an undo leaves it empty.

// gapsPerWork is how many gaps are compared with a row in one unit of pageWork.
const gapsPerWork = 16

// gap is a path at or below which the lasting versions lack changes of permanent keys.
type gap struct {
	path string
	last uint64 // the newest change that is missing
	busy bool   // it is a status that is rewritten all the time, so its versions are not expected to last
}

func (sc *changeScan) noteGap(k *lasting.Key, floor uint64) {
	lost := k.Lost
	if sc.query.All || k.Path == sc.top.path || sc.store.skipped(Key{path: k.Path}) != "" {
		lost = k.Unkept
	}
	if lost > floor {
		sc.gaps = append(sc.gaps, gap{path: k.Path, last: lost})
	}
	if k.Busy && k.Unkept > max(lost, floor) {
		sc.gaps = append(sc.gaps, gap{path: k.Path, last: k.Unkept, busy: true})
	}
}

// judgeGaps marks a row as incomplete if a gap may hide some of its keys. If only that row was requested, it also
// narrows the page's busy keys to those that may belong to it.
func (sc *changeScan) judgeGaps(row *changelist.Row, edits []keptEdit) {
	alone := sc.query.Index != 0
	if alone {
		sc.page.Busy = nil
	}
	if len(sc.gaps) == 0 {
		return
	}
	reach := sc.reachOf(row, edits)
	if len(reach) == 0 {
		return
	}
	sc.work += len(sc.gaps) / gapsPerWork
	for _, g := range sc.gaps {
		switch {
		case g.last < row.First || !reach.covers(g.path):
		case !g.busy:
			row.Incomplete = true
		case alone:
			sc.page.NoteBusy(g.path)
		}
	}
}

// subtrees is a set of paths, each of which stands for all that is below it too.
type subtrees map[string]bool

func (s subtrees) covers(path string) bool {
	for path != "" && !s[path] {
		path = path[:strings.LastIndexByte(path, '/')]
	}
	return s[path]
}

// reachOf returns where a row may have changed keys other than those of its edits.
func (sc *changeScan) reachOf(row *changelist.Row, edits []keptEdit) subtrees {
	reach := subtrees{}
	newParents := subtrees{}
	events := map[uint64]bool{}  // those that have left a change
	editing := map[uint64]bool{} // those of them that count for lasting.Change.Edits
	wanted := 0
	for _, e := range edits {
		k := &sc.keys[e.key]
		for _, c := range k.Changes[e.from:e.to] {
			wanted = int(c.Edits)
			if c.Action == 0 && c.OldIndex == 0 {
				newParents[k.Path] = true
				continue
			}
			events[c.Index] = true
			if !c.Equal {
				editing[c.Index] = true
			}
			if c.Removes && (c.Above > 0 || c.Old != "" && c.Old[0]&recordDir != 0) {
				reach[k.Path[:len(k.Path)-int(c.Above)]] = true
			}
		}
	}
	total := int(row.Index-row.First)/sc.store.opt.Groups + 1 // a group has every nth index
	switch {
	case total == 1 && len(events) == 0:
		return newParents
	case total == 1, sc.exactEnds && len(events) == total:
		return reach
	case wanted > 0 && len(editing) == wanted: // the other events have written equal values, or keys with a TTL
		return reach
	}
	return subtrees{"": true}
}
