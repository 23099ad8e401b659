package check

import (
	"cmp"
	"slices"
)

// Reader is a client that has read a topic from its beginning, and on to its end after the last publisher had stopped.
type Reader struct {
	Name     string
	Received []Item
	Missed   int // as it was told
}

// Topic is all that is known of a topic whose messages outlast the run.
type Topic struct {
	Name      string
	Published []Sent
	Readers   []*Reader
	Kept      []Item // its keys, listed after the readers have ended
}

// Messages checks that the topic has each acknowledged message under its id, and no message twice. Ids must follow real
// time, and each reader must have received the messages once each and in that order.
func (t *Topic) Messages() (out []Violation) {
	report := func(check, format string, args ...any) {
		out = append(out, violation(check, nil, t.Name+": "+format, args...))
	}
	kept := slices.SortedFunc(slices.Values(t.Kept), func(a, b Item) int { return cmp.Compare(a.ID, b.ID) })
	unseen := map[string]Sent{}
	for _, s := range t.Published {
		unseen[s.Value] = s
	}
	acknowledged := 0 // the length of kept up to the last such message
	var latest Sent   // of the messages so far, the one that was sent last
	for i, m := range kept {
		s, found := unseen[m.Value]
		if !found || s.ID != "" && s.ID != m.ID {
			report("message-doubled", "%+v is there more often than it was published", m)
			continue
		}
		if delete(unseen, m.Value); s.ID != "" {
			if acknowledged = i + 1; s.Return < latest.Call {
				report("message-order", "%+v follows %+v, which was sent after its acknowledgement", s, latest)
			}
		}
		if s.Call > latest.Call {
			latest = s
		}
	}
	for _, s := range t.Published {
		if _, missing := unseen[s.Value]; missing && s.ID != "" {
			report("message-lost", "%+v is not there", s)
		}
	}
	for _, r := range t.Readers {
		same := 0
		for same < min(len(r.Received), len(kept)) && r.Received[same] == kept[same] {
			same++
		}
		if same < max(len(r.Received), acknowledged) || r.Missed > 0 {
			next := func(items []Item) []Item { return items[same:min(same+3, len(items))] }
			report("message-delivery", "after %d messages %s received %v, and the topic has %v; it was told that it missed %d",
				same, r.Name, next(r.Received), next(kept), r.Missed)
		}
	}
	return out
}
