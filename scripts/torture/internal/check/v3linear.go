package check

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Linearizable checks that the transactions on each key set have an order that explains their results.
// It looks at values alone, and not at revisions. The log only tells which puts of unknown outcome have
// happened. The second result is false if the search exceeds limit.
func (l *V3Log) Linearizable(txns []*history.Txn, limit time.Duration) (out []Violation, conclusive bool) {
	sets := map[string][]porcupine.Operation{}
	for _, t := range txns {
		lost := t.Outcome == history.Unknown && (!t.Writes() || len(t.Puts) > 0 && l.revisionOf(t) == 0)
		if t.Stale || t.Outcome == history.Fail || lost {
			continue
		}
		set := keySet(t)
		sets[set] = append(sets[set], porcupine.Operation{Input: t, Call: int64(t.Call), Return: int64(t.Return)})
	}
	model := porcupine.Model{
		Init:  func() any { return map[string]string{} },
		Step:  func(state, input, _ any) (bool, any) { return txnStep(state.(map[string]string), input.(*history.Txn)) },
		Equal: func(a, b any) bool { return maps.Equal(a.(map[string]string), b.(map[string]string)) },
	}
	conclusive = true
	deadline := time.Now().Add(limit)
	for set, ops := range sets {
		switch porcupine.CheckOperationsTimeout(model, ops, max(time.Until(deadline), time.Millisecond)) {
		case porcupine.Illegal:
			var some []*history.Txn
			for _, op := range ops[:min(shown, len(ops))] {
				some = append(some, op.Input.(*history.Txn))
			}
			out = append(out, txnViolation("v3-linearizable", some, "no order of the transactions on %s explains their results", set))
		case porcupine.Unknown:
			conclusive = false
		case porcupine.Ok:
		}
	}
	return out, conclusive
}

func keySet(t *history.Txn) string {
	if len(t.Puts) > 0 {
		return path.Dir(t.Puts[0].Key)
	}
	return path.Dir(t.Reads[0])
}

// txnStep applies t to the values of a key set, and reports whether it gives the result that t had.
func txnStep(values map[string]string, t *history.Txn) (bool, map[string]string) {
	holds := !slices.ContainsFunc(t.If, func(want history.KV) bool { return values[want.Key] != want.Value })
	if t.Outcome == history.OK && (holds != t.Succeeded || slices.ContainsFunc(t.Seen, func(kv history.KV) bool { return values[kv.Key] != kv.Value })) {
		return false, values
	}
	if !holds || !t.Writes() {
		return true, values
	}
	values = maps.Clone(values)
	for _, p := range t.Puts {
		values[p.Key] = p.Value
	}
	for _, key := range t.Deletes {
		delete(values, key)
	}
	return true, values
}

// V3RealTime checks over all keys that a transaction has no older revision than one that had ended
// before it began, and a newer one if it wrote. Serializable reads are exempt.
func V3RealTime(txns []*history.Txn) (out []Violation) {
	byCall := slices.DeleteFunc(slices.Clone(txns), func(t *history.Txn) bool { return t.Outcome != history.OK })
	byReturn := slices.Clone(byCall)
	slices.SortFunc(byCall, func(a, b *history.Txn) int { return cmp.Compare(a.Call, b.Call) })
	slices.SortFunc(byReturn, func(a, b *history.Txn) int { return cmp.Compare(a.Return, b.Return) })
	newest := &history.Txn{}
	for _, t := range byCall {
		for ; len(byReturn) > 0 && byReturn[0].Return < t.Call; byReturn = byReturn[1:] {
			if byReturn[0].Revision > newest.Revision {
				newest = byReturn[0]
			}
		}
		if !t.Stale && (t.Revision < newest.Revision || t.Revision == newest.Revision && changed(t)) {
			out = append(out, txnViolation("v3-realtime", []*history.Txn{newest, t},
				"revision %d was answered to a request made after revision %d was known", t.Revision, newest.Revision))
		}
	}
	return out
}
