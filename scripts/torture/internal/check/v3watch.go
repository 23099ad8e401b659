package check

import (
	"slices"
	"strings"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Watch checks that a watcher has received the changes of the log under its prefix once and in order,
// that no response ends inside a revision, and that none follows a progress report which covers it. It
// stops at the first fault, and at the end of the log.
func (l *V3Log) Watch(w *history.V3Watch) []Violation {
	due := slices.DeleteFunc(slices.Clone(l.changes), func(c history.Change) bool {
		return c.Mod < w.From || !strings.HasPrefix(c.Key, w.Prefix)
	})
	for _, r := range w.Responses {
		if len(r.Changes) == 0 && len(due) > 0 && due[0].Mod <= r.Revision {
			return []Violation{violation("v3-progress", nil, "m%d told %s of progress to %d before %+v", r.Member, w.Name, r.Revision, due[0].KV)}
		}
		for _, c := range r.Changes {
			if c.Mod > l.last() {
				return nil
			}
			if len(due) == 0 || !sameChange(&c, &due[0]) {
				return []Violation{violation("v3-watch", nil, "m%d sent %s %+v where the log has %+v", r.Member, w.Name, c, due[:min(1, len(due))])}
			}
			due = due[1:]
		}
		if n := len(r.Changes); n > 0 && len(due) > 0 && due[0].Mod == r.Changes[n-1].Mod {
			return []Violation{violation("v3-watch", nil, "m%d sent %s only part of revision %d", r.Member, w.Name, due[0].Mod)}
		}
	}
	return nil
}

// sameChange compares two events. Either may lack its previous key.
func sameChange(a, b *history.Change) bool {
	return a.KV == b.KV && (a.Prev == b.Prev || a.Prev == history.KV{} || b.Prev == history.KV{})
}

// PreviousKeys checks that every update and deletion has its previous key, unless it is at one of the
// compacted revisions.
func PreviousKeys(w *history.V3Watch, compacted []int64) (out []Violation) {
	for _, r := range w.Responses {
		for _, c := range r.Changes {
			if c.Version != 1 && c.Prev == (history.KV{}) && !slices.Contains(compacted, c.Mod) {
				out = append(out, violation("v3-watch", nil, "m%d sent %s %+v without its previous key", r.Member, w.Name, c.KV))
			}
		}
	}
	return out
}

// Compactions checks that each compaction took the revisions before its own, and not that one. They
// must have been made one after the other.
func Compactions(all []history.Compaction) (out []Violation) {
	for _, c := range all {
		if c.ReadBelow || c.WatchBelow != c.Revision || c.Refused {
			out = append(out, violation("v3-compaction", nil, "after a compaction: %+v", c))
		}
	}
	return out
}

// V3Hash is a member's answer to HashKV.
type V3Hash struct {
	Member              string
	Revision, Compacted int64
	Hash                uint32
}

// V3Hashes checks that hashes at the same revision and compaction are equal. It also returns the number
// of pairs compared; 0 proves nothing.
func V3Hashes(all []V3Hash) (out []Violation, pairs int) {
	for i, h := range all {
		j := slices.IndexFunc(all[:i], func(o V3Hash) bool { return o.Revision == h.Revision && o.Compacted == h.Compacted })
		if j < 0 {
			continue
		}
		if pairs++; all[j].Hash != h.Hash {
			out = append(out, violation("v3-hash", nil, "HashKV gives %+v and %+v", all[j], h))
		}
	}
	return out, pairs
}
