package check

import (
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// electionTimeout is the members' default. A machine that stalls for so long can cost a cluster its leader.
const electionTimeout = time.Second

// Served checks that no write failed which the cluster could have taken. It could if it acknowledged another
// write between the request and an election timeout after the failure. Return must be the time of the failure.
//
// A failure is excused, and only counted, if the machine stalled for an election timeout and for a third of the
// time since shortly before the request.
func Served(writes []*history.Txn, stalls history.Stalls) (out []Violation, excused int) {
	for _, w := range writes {
		if w.Outcome == history.OK {
			continue
		}
		since := w.Call - electionTimeout
		if stalls.Within(since, w.Return) >= max(electionTimeout, (w.Return-since)/3) {
			excused++
			continue
		}
		for _, other := range writes {
			if other.Outcome == history.OK && other.Return > w.Call && other.Return < w.Return+electionTimeout {
				out = append(out, violation("write-failed", nil, "the put of %s at %v failed after %v, though the cluster took %s at %v: %s",
					w.Puts[0].Key, w.Call, w.Return-w.Call, other.Puts[0].Key, other.Return, w.Err))
				break
			}
		}
	}
	return out, excused
}
