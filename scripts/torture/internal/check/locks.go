package check

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Hold is a period in which a client was entitled to believe that it held a lock.
type Hold struct {
	Lock   string
	Holder int
	Token  uint64        // modifiedIndex of the key when it was created
	TTL    time.Duration // of the key
	From   time.Duration // when the acquisition was acknowledged
	Kept   time.Duration // when the last successful acquisition or renewal was sent
	Tried  time.Duration // when the last renewal returned, successful or not
	Ended  time.Duration // when the release was sent; 0 if never

	Limit int           // of holders; 0 means 1
	Asked time.Duration // when the acquisition was first sent; only Tokens needs it
	Seen  bool          // Holder has only looked up who holds the lock, and has no TTL
}

// until returns when the holder had to assume that the lock was lost, if clocks are wrong by at
// most the fraction drift.
func (h *Hold) until(drift float64) time.Duration {
	end := h.Kept + time.Duration(float64(h.TTL)/(1+drift))
	if h.Ended > 0 {
		end = min(end, h.Ended)
	}
	return end
}

// Exclusion checks that no client acquired a lock while as many as its limit, with lower tokens, were still entitled to it.
func Exclusion(holds []Hold, drift float64) []Violation {
	var out []Violation
	for _, of := range byLock(holds) {
		for i, next := range of {
			entitled := 0
			for _, before := range of[:i] {
				if next.From >= before.until(drift) || next.Seen && next.Token == before.Token {
					continue
				}
				if entitled++; entitled == max(next.Limit, 1) {
					out = append(out, violation("lock", nil, "%s was given to %d (token %d) at %v; %d (token %d) had it until %v, as holder %d",
						next.Lock, next.Holder, next.Token, next.From, before.Holder, before.Token, before.until(drift), entitled))
				}
			}
		}
	}
	return out
}

// Tokens checks that each grant of a lock has a token of its own, above all that were known when it was asked for.
func Tokens(holds []Hold) []Violation {
	var out []Violation
	for _, of := range byLock(holds) {
		for i, low := range of {
			for _, high := range of[i+1:] {
				if low.Token == high.Token && !low.Seen && !high.Seen || low.Token < high.Token && high.From < low.Asked {
					out = append(out, violation("token", nil, "%s: %d asked at %v and got the token %d; %d had got %d at %v",
						low.Lock, low.Holder, low.Asked, low.Token, high.Holder, high.Token, high.From))
					break
				}
			}
		}
	}
	return out
}

// byLock groups holds by lock, sorted by token.
func byLock(holds []Hold) map[string][]Hold {
	out := map[string][]Hold{}
	for _, h := range holds {
		out[h.Lock] = append(out[h.Lock], h)
	}
	for _, of := range out {
		slices.SortFunc(of, func(a, b Hold) int { return cmp.Compare(a.Token, b.Token) })
	}
	return out
}

// TakeOvers returns how long after its TTL each abandoned lock was acquired again, not counting
// time without a leader. A time above late is a violation. drift extends the TTL.
func TakeOvers(holds []Hold, ops []*history.Op, drift float64, late time.Duration) (took []time.Duration, found []Violation) {
	answered := map[string][]time.Duration{}
	for _, op := range ops {
		if op.Outcome == history.OK || op.Outcome == history.Fail && op.Code != 0 && op.Code != codeUnavailable {
			answered[op.Key] = append(answered[op.Key], op.Return)
		}
	}
	for _, of := range answered {
		slices.Sort(of)
	}
	for lock, of := range byLock(holds) {
		for i := 1; i < len(of); i++ {
			dead, next := &of[i-1], &of[i]
			if dead.Ended > 0 {
				continue
			}
			due := dead.Tried + time.Duration(float64(dead.TTL)/(1-drift))
			by := next.From - due - silences(answered[lock], dead.Kept, next.From)
			took = append(took, max(by, 0))
			if by > late {
				found = append(found, violation("takeover", nil, "%s of %d (token %d) was free for %v with somebody to grant it, before %d had it (token %d)",
					lock, dead.Holder, dead.Token, by, next.Holder, next.Token))
			}
		}
	}
	return took, found
}

// codeUnavailable is the error code of a member that cannot serve, for example while it starts. Such
// an answer does not show that there is a leader.
const codeUnavailable = 300

// silence is the gap between answers above which the cluster counts as leaderless.
const silence = 400 * time.Millisecond

// silences returns the total leaderless time between from and to.
func silences(answered []time.Duration, from, to time.Duration) time.Duration {
	var sum time.Duration
	last := from
	for _, at := range append(slices.Clone(answered), to) {
		if at <= from || at > to {
			continue
		}
		if at-last > silence {
			sum += at - last
		}
		last = at
	}
	return sum
}

// Fenced is a write to a resource that a lock guards.
type Fenced struct {
	Lock   string
	Holder int
	Token  uint64
}

// Fences checks that no token came after a newer one.
func Fences(writes []Fenced) []Violation {
	var out []Violation
	newest := map[string]Fenced{}
	for _, w := range writes {
		if last := newest[w.Lock]; w.Token < last.Token {
			out = append(out, violation("fence", nil, "%s: %d wrote with token %d after %d had with %d",
				w.Lock, w.Holder, w.Token, last.Holder, last.Token))
			continue
		}
		newest[w.Lock] = w
	}
	return out
}

// Locks checks in the log that a lock is always free between two holders, and that the tokens in
// its register never decrease. The value of a lock begins with the client's ID. The value of a
// register ends in @ and the token.
func (l *Log) Locks(locks, registers []string) []Violation {
	var out []Violation
	for _, lock := range locks {
		var holder string
		for _, e := range l.byKey[lock] {
			client, _, _ := strings.Cut(e.Value, ".")
			switch {
			case e.Removes():
				client = ""
			case holder != "" && client != holder:
				out = append(out, violation("lock", nil, "%s had it when %s was given it: %s", holder, client, e))
			}
			holder = client
		}
	}
	for _, register := range registers {
		var writes []Fenced
		for _, e := range l.byKey[register] {
			_, text, _ := strings.Cut(e.Value, "@")
			token, err := strconv.ParseUint(text, 10, 64)
			if err != nil {
				out = append(out, violation("fence", nil, "no token: %s", e))
				continue
			}
			writes = append(writes, Fenced{Lock: register, Token: token})
		}
		out = append(out, Fences(writes)...)
	}
	return out
}

// Appends checks that each version of a list extends the previous one by one element. It also
// returns the number of elements.
func (l *Log) Appends(isList func(key string) bool) (elements int, found []Violation) {
	for key, events := range l.byKey {
		if !isList(key) {
			continue
		}
		before := ""
		for i, e := range events {
			elements++
			element, longer := e.Value, i == 0
			if i > 0 {
				element, longer = strings.CutPrefix(e.Value, before+",")
			}
			if !longer || element == "" || strings.Contains(element, ",") {
				found = append(found, violation("append", nil, "%s at %d is not what was there and one element more: %q after %q",
					key, e.Index, e.Value, before))
			}
			before = e.Value
		}
	}
	return elements, found
}

// leased returns the keys that may expire.
func leased(ops []*history.Op) map[string]bool {
	out := map[string]bool{}
	for _, op := range ops {
		if op.TTL > 0 {
			out[op.Key] = true
		}
	}
	return out
}
