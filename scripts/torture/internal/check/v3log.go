package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// V3Log is every change of the v3 key space, as one watcher of all keys received it. The other
// observations are compared with it, so a fault of the log shows as a difference too.
type V3Log struct {
	changes []history.Change
	byKey   map[string][]history.Change
	puts    map[string]history.Change // by value
}

// NewV3Log returns the log of a watcher that began before the first write. It checks that revisions
// are dense and in order, and that each change continues the one before it of its key.
func NewV3Log(w *history.V3Watch) (*V3Log, []Violation) {
	l := &V3Log{byKey: map[string][]history.Change{}, puts: map[string]history.Change{}}
	var out []Violation
	last := w.From - 1
	for _, r := range w.Responses {
		for _, c := range r.Changes {
			if c.Mod != last && c.Mod != last+1 {
				out = append(out, violation("v3-dense", nil, "%s has revision %d after %d", w.Name, c.Mod, last))
			}
			if c.Mod < last {
				continue // the searches need the order
			}
			if before := l.at(c.Key, c.Mod); !continues(before, &c) {
				out = append(out, violation("v3-log", nil, "%+v cannot follow %+v", c, before))
			}
			last, l.changes, l.byKey[c.Key] = c.Mod, append(l.changes, c), append(l.byKey[c.Key], c)
			if _, twice := l.puts[c.Value]; twice {
				out = append(out, violation("v3-log", nil, "the value of %+v was written twice", c.KV))
			} else if c.Value != "" {
				l.puts[c.Value] = c
			}
		}
	}
	return l, out
}

// continues reports whether c can be the next change of a key that was as before.
func continues(before history.KV, c *history.Change) bool {
	switch {
	case before.Version == 0:
		return c.Prev == history.KV{} && c.Version == 1 && c.Create == c.Mod
	case c.Prev != before && c.Prev != history.KV{}, c.Mod == before.Mod: // a compaction may have taken Prev
		return false
	}
	return c.Deleted() || c.Version == before.Version+1 && c.Create == before.Create
}

// Len returns the number of changes.
func (l *V3Log) Len() int { return len(l.changes) }

// last returns the newest revision, or 0.
func (l *V3Log) last() int64 {
	if len(l.changes) == 0 {
		return 0
	}
	return l.changes[len(l.changes)-1].Mod
}

// search returns the position of the first change at or after a revision.
func search(changes []history.Change, revision int64) int {
	i, _ := slices.BinarySearchFunc(changes, revision, func(c history.Change, r int64) int { return cmp.Compare(c.Mod, r) })
	return i
}

// at returns a key as it was at a revision.
func (l *V3Log) at(key string, revision int64) history.KV {
	changes := l.byKey[key]
	if i := search(changes, revision+1); i > 0 && !changes[i-1].Deleted() {
		return changes[i-1].KV
	}
	return history.KV{Key: key}
}

// of returns the changes of one revision.
func (l *V3Log) of(revision int64) []history.Change {
	return l.changes[search(l.changes, revision):search(l.changes, revision+1)]
}

func txnViolation(check string, txns []*history.Txn, format string, args ...any) Violation {
	v := Violation{Check: check, Detail: fmt.Sprintf(format, args...)}
	for _, t := range txns {
		v.Evidence = append(v.Evidence, t.String())
	}
	return v
}

// Txns checks each transaction against the log. An acknowledged one has read the state before its
// revision, and that revision has exactly its writes. One of unknown outcome is there whole or not at
// all, and a rejected one is not there.
func (l *V3Log) Txns(txns []*history.Txn) (out []Violation) {
	for _, t := range txns {
		if check, wrong := l.judge(t); wrong != "" {
			out = append(out, txnViolation(check, []*history.Txn{t}, "%s", wrong))
		}
	}
	return out
}

// judge returns what is wrong with a transaction, if anything, and the name of that check.
func (l *V3Log) judge(t *history.Txn) (check, wrong string) {
	revision := l.revisionOf(t)
	switch {
	case t.Outcome == history.Unknown && revision == 0, t.Outcome == history.Fail && revision == 0:
		return "", ""
	case t.Outcome == history.Unknown:
		return "v3-atomic", l.effectDiffers(t, revision)
	case revision != 0 && !t.Succeeded:
		return "v3-log", fmt.Sprintf("a write that was refused is at revision %d", revision)
	case t.Revision > l.last():
		return "v3-durable", fmt.Sprintf("the acknowledged revision %d is beyond the last one, %d", t.Revision, l.last())
	case t.Succeeded && len(t.Puts) > 0 && revision != t.Revision:
		return "v3-durable", fmt.Sprintf("the write acknowledged at revision %d is not there", t.Revision)
	}
	read := t.Revision
	if changed(t) {
		if wrong := l.effectDiffers(t, t.Revision); wrong != "" {
			return "v3-atomic", wrong
		}
		read--
	}
	for i, key := range t.Reads {
		if want := l.at(key, read); t.Seen[i] != want {
			return "v3-read", fmt.Sprintf("at revision %d it read %+v, and the log has %+v", read, t.Seen[i], want)
		}
	}
	if l.holds(t, read) != t.Succeeded {
		return "v3-read", fmt.Sprintf("at revision %d the compares give another result", read)
	}
	return "", ""
}

// revisionOf returns the revision at which the log has one of the puts of t, or 0.
func (l *V3Log) revisionOf(t *history.Txn) (revision int64) {
	for _, p := range t.Puts {
		revision = cmp.Or(revision, l.puts[p.Value].Mod)
	}
	return revision
}

// changed reports whether an acknowledged transaction has made a revision. It reads what it deletes.
func changed(t *history.Txn) bool {
	return t.Succeeded && (len(t.Puts) > 0 || slices.ContainsFunc(t.Seen, func(kv history.KV) bool {
		return kv.Version > 0 && slices.Contains(t.Deletes, kv.Key)
	}))
}

// holds reports whether the compares of t are true at a revision.
func (l *V3Log) holds(t *history.Txn, revision int64) bool {
	return !slices.ContainsFunc(t.If, func(want history.KV) bool { return l.at(want.Key, revision).Value != want.Value })
}

// effectDiffers returns how a revision differs from the writes of t, or "".
func (l *V3Log) effectDiffers(t *history.Txn, revision int64) string {
	want := slices.Clone(t.Puts)
	for _, key := range t.Deletes {
		if l.at(key, revision-1).Version > 0 {
			want = append(want, history.KV{Key: key})
		}
	}
	got := l.of(revision)
	if !slices.EqualFunc(got, want, func(c history.Change, kv history.KV) bool {
		return c.Key == kv.Key && c.Value == kv.Value && c.Lease == kv.Lease
	}) {
		return fmt.Sprintf("revision %d has %+v, and not the writes %+v", revision, got, want)
	}
	if !l.holds(t, revision-1) {
		return fmt.Sprintf("it wrote at revision %d, where its compares are false", revision)
	}
	return ""
}

// Listing checks that a listing is the state of the log at its revision.
func (l *V3Log) Listing(got *history.V3Listing) []Violation {
	var want []history.KV
	for key := range l.byKey {
		if kv := l.at(key, got.Revision); kv.Version > 0 && strings.HasPrefix(key, got.Prefix) {
			want = append(want, kv)
		}
	}
	slices.SortFunc(want, func(a, b history.KV) int { return strings.Compare(a.Key, b.Key) })
	if slices.Equal(got.KVs, want) {
		return nil
	}
	i := 0
	for i < min(len(want), len(got.KVs)) && want[i] == got.KVs[i] {
		i++
	}
	return []Violation{violation("v3-durable", nil, "at revision %d m%d lists %+v where the log has %+v",
		got.Revision, got.Member, got.KVs[i:min(i+1, len(got.KVs))], want[i:min(i+1, len(want))])}
}
