package check

import (
	"slices"
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// v3Story is a correct history of the v3 API, which the tests then falsify.
type v3Story struct {
	log, watch  history.V3Watch // watch has the prefix s/
	txns        []*history.Txn
	listing     history.V3Listing
	lease       history.V3Lease
	countdown   []history.TimeLeft
	claims      map[string]string
	compactions []history.Compaction
	hashes      []V3Hash
}

// The transactions of the story.
const (
	putA = iota
	swapBoth
	getA
	failedSwap
	deleteB
	attach
	latePut
)

func newV3Story() *v3Story {
	type kv = history.KV
	kvs := func(all ...kv) []kv { return all }
	a1, a2 := kv{Key: "s/a", Value: "1", Create: 2, Mod: 2, Version: 1}, kv{Key: "s/a", Value: "2", Create: 2, Mod: 3, Version: 2}
	b := kv{Key: "s/b", Value: "3", Create: 3, Mod: 3, Version: 1}
	x, y := kv{Key: "l/x", Value: "4", Create: 5, Mod: 5, Version: 1, Lease: 7}, kv{Key: "l/y", Value: "5", Create: 5, Mod: 5, Version: 1, Lease: 7}
	first, second := kv{Key: "q/0/1", Create: 7, Mod: 7, Version: 1}, kv{Key: "q/0/2", Create: 8, Mod: 8, Version: 1}
	held, late := kv{Key: "held", Value: "6", Create: 9, Mod: 9, Version: 1}, kv{Key: "s/c", Value: "7", Create: 10, Mod: 10, Version: 1}
	deleted := func(prev kv, mod int64) history.Change {
		return history.Change{KV: kv{Key: prev.Key, Mod: mod}, Prev: prev}
	}
	s := &v3Story{
		log: history.V3Watch{From: 2}, watch: history.V3Watch{From: 2, Prefix: "s/"},
		listing:     history.V3Listing{Prefix: "s/", Revision: 3, KVs: kvs(a2, b)},
		lease:       history.V3Lease{ID: 7, TTL: 3 * time.Second, Renewed: 2 * time.Second, Answered: 2 * time.Second, Revoked: history.Never, Missed: history.Never},
		countdown:   []history.TimeLeft{{Seconds: 60}, {Seconds: 58}, {Seconds: 59}, {Seconds: 55}},
		claims:      map[string]string{held.Value: first.Key},
		compactions: []history.Compaction{{Revision: 3, WatchBelow: 3}},
		hashes:      []V3Hash{{Revision: 9, Hash: 1}, {Revision: 9, Compacted: 3, Hash: 2}, {Revision: 9, Hash: 1}},
	}
	for _, changes := range [][]history.Change{
		{{KV: a1}}, {{KV: a2, Prev: a1}, {KV: b}}, {deleted(b, 4)}, {{KV: x}, {KV: y}}, {deleted(x, 6), deleted(y, 6)},
		{{KV: first}}, {{KV: second}}, {{KV: held}}, {{KV: late}},
	} {
		r := history.WatchResponse{At: time.Duration(changes[0].Mod) * time.Second, Revision: changes[0].Mod, Changes: changes}
		s.log.Responses = append(s.log.Responses, r)
		if r.Changes = slices.Clone(changes); changes[0].Key[0] != 's' {
			r.Changes = nil
		}
		s.watch.Responses = append(s.watch.Responses, r)
	}
	s.txns = []*history.Txn{
		putA:       {Puts: kvs(a1), Succeeded: true, Revision: 2},
		swapBoth:   {If: kvs(a1), Puts: kvs(a2, b), Succeeded: true, Revision: 3},
		getA:       {Reads: []string{a2.Key}, Seen: kvs(a2), Succeeded: true, Revision: 3},
		failedSwap: {If: kvs(a1), Puts: kvs(kv{Key: a1.Key, Value: "8"}), Revision: 3},
		deleteB:    {Reads: []string{b.Key}, Deletes: []string{b.Key}, Seen: kvs(b), Succeeded: true, Revision: 4},
		attach:     {Puts: kvs(x, y), Succeeded: true, Revision: 5},
		latePut:    {Puts: kvs(late), Succeeded: true, Revision: 10},
	}
	for i, t := range s.txns {
		t.Outcome, t.Call, t.Return = history.OK, time.Duration(2*i)*time.Millisecond, time.Duration(2*i+1)*time.Millisecond
	}
	s.txns[latePut].Return = 10 * time.Second
	return s
}

// failures runs all checks, and returns the names of those that find something.
func (s *v3Story) failures() (names []string) {
	log, dense := NewV3Log(&s.log)
	linear, _ := log.Linearizable(s.txns, time.Minute)
	times := log.Times(s.txns, []*history.V3Watch{&s.log})
	for at := range 100 { // writes succeed all the time
		times.writes = append(times.writes, time.Duration(at)*100*time.Millisecond)
	}
	slices.Sort(times.writes)
	leases, _ := log.Leases([]history.V3Lease{s.lease}, times, Bounds{Late: 1500 * time.Millisecond})
	locks, _ := log.Locks("q/", s.claims)
	hashes, _ := V3Hashes(s.hashes)
	for _, v := range slices.Concat(dense, linear, leases, locks, hashes, log.Txns(s.txns), V3RealTime(s.txns), log.Listing(&s.listing),
		log.Watch(&s.watch), PreviousKeys(&s.watch, nil), Compactions(s.compactions), Countdown(s.countdown)) {
		names = append(names, v.Check)
	}
	return names
}

func TestV3Checks(t *testing.T) {
	unknown := func(t *history.Txn) {
		t.Outcome, t.Return, t.Succeeded, t.Revision, t.Seen = history.Unknown, history.Never, false, 0, nil
	}
	oldRead := func(s *v3Story) { s.txns[getA].Seen[0], s.txns[getA].Revision = s.txns[putA].Puts[0], 2 }
	for _, c := range []struct {
		name, want string // want is "" if the history stays correct
		change     func(s *v3Story)
	}{
		{"as it is", "", func(*v3Story) {}},
		{"a write of unknown outcome happened", "", func(s *v3Story) { unknown(s.txns[swapBoth]) }},
		{"a write of unknown outcome did not", "", func(s *v3Story) { unknown(s.txns[failedSwap]) }},
		{"a serializable read is old", "", func(s *v3Story) { oldRead(s); s.txns[getA].Stale = true }},
		{"a revoked lease ends early", "", func(s *v3Story) { s.lease.Renewed, s.lease.Revoked = 4*time.Second, 5*time.Second }},

		{"a revision is skipped", "v3-dense", func(s *v3Story) { s.log.Responses = slices.Delete(s.log.Responses, 6, 7) }},
		{"revisions go back", "v3-dense", func(s *v3Story) { s.log.Responses = append(s.log.Responses, s.log.Responses[0]) }},
		{"a version is skipped", "v3-log", func(s *v3Story) { s.log.Responses[1].Changes[0].Version = 3 }},
		{"a previous key is wrong", "v3-log", func(s *v3Story) { s.log.Responses[1].Changes[0].Prev.Value = "9" }},
		{"a write is done twice", "v3-log", func(s *v3Story) { s.log.Responses[7].Changes[0].Value = "1" }},
		{"a refused write is done", "v3-log", func(s *v3Story) { s.txns[putA].Outcome, s.txns[putA].Succeeded = history.Fail, false }},
		{"a write is lost", "v3-durable", func(s *v3Story) { s.txns[putA].Puts[0].Value = "9" }},
		{"the last write is lost", "v3-durable", func(s *v3Story) { s.log.Responses = s.log.Responses[:8] }},
		{"a listing lacks a key", "v3-durable", func(s *v3Story) { s.listing.KVs = s.listing.KVs[:1] }},
		{"half a transaction is done", "v3-atomic", func(s *v3Story) { s.log.Responses[3].Changes = s.log.Responses[3].Changes[:1] }},
		{"half of an unknown one is done", "v3-atomic", func(s *v3Story) { unknown(s.txns[attach]); s.txns[attach].Puts[1].Value = "9" }},
		{"a false compare lets it write", "v3-atomic", func(s *v3Story) { s.txns[swapBoth].If[0].Value = "9" }},
		{"a true compare fails", "v3-read", func(s *v3Story) { s.txns[failedSwap].If[0].Value = "2" }},
		{"a read is not of its revision", "v3-read", func(s *v3Story) { s.txns[getA].Seen[0].Version = 1 }},
		{"a read is old", "v3-linearizable", oldRead},
		{"a revision is old", "v3-realtime", oldRead},

		{"an event is lost", "v3-watch", func(s *v3Story) { s.watch.Responses = s.watch.Responses[1:] }},
		{"an event comes twice", "v3-watch", func(s *v3Story) { s.watch.Responses = slices.Insert(s.watch.Responses, 0, s.watch.Responses[0]) }},
		{"a revision comes in parts", "v3-watch", func(s *v3Story) {
			whole := s.watch.Responses[1].Changes
			s.watch.Responses = slices.Replace(s.watch.Responses, 1, 2, history.WatchResponse{Changes: whole[:1]}, history.WatchResponse{Changes: whole[1:]})
		}},
		{"a previous key is missing", "v3-watch", func(s *v3Story) { s.watch.Responses[2].Changes[0].Prev = history.KV{} }},
		{"progress overtakes an event", "v3-progress", func(s *v3Story) { s.watch.Responses[7].Revision = 10 }},
		{"a compacted revision is read", "v3-compaction", func(s *v3Story) { s.compactions[0].ReadBelow = true }},
		{"a compacted revision is watched", "v3-compaction", func(s *v3Story) { s.compactions[0].WatchBelow = 0 }},
		{"a compaction takes too much", "v3-compaction", func(s *v3Story) { s.compactions[0].Refused = true }},

		{"a renewed lease ends", "v3-lease-early", func(s *v3Story) { s.lease.Renewed = 3100 * time.Millisecond }},
		{"a live lease is not found", "v3-lease-early", func(s *v3Story) { s.lease.Missed = 4 * time.Second }},
		{"a lease ends late", "v3-lease-late", func(s *v3Story) { s.lease.Renewed, s.lease.Answered = 0, 0 }},
		{"a lease never ends", "v3-lease-late", func(s *v3Story) { s.log.Responses = slices.Delete(s.log.Responses, 4, 5) }},
		{"a key outlives its lease", "v3-lease", func(s *v3Story) { s.log.Responses[4].Changes = s.log.Responses[4].Changes[:1] }},
		{"a lease begins again", "v3-lease-restart", func(s *v3Story) { s.countdown[3].Seconds = 60 }},
		{"a lock has two holders", "v3-lock", func(s *v3Story) { s.claims["6"] = "q/0/2" }},
		{"hashes differ", "v3-hash", func(s *v3Story) { s.hashes[2].Hash = 2 }},
	} {
		s := newV3Story()
		c.change(s)
		if got := s.failures(); c.want == "" && len(got) > 0 || c.want != "" && !slices.Contains(got, c.want) {
			t.Errorf("%s: found by %q, want %q", c.name, got, c.want)
		}
	}
}
