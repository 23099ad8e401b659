package apiclient

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Corruption is a way in which a client falsifies requests or answers. Each simulates a server that
// breaks one guarantee, and so tests the check of that guarantee.
type Corruption string

// The kinds of corruption.
const (
	LostWrite     Corruption = "lost-write"     // acknowledged and never sent
	WrittenTwice  Corruption = "written-twice"  // sent again after it was answered
	RejectedWrite Corruption = "refused-write"  // done, but answered with an error that says it was not
	OtherVersion  Corruption = "other-version"  // a compare-and-swap sent without its condition
	OldRead       Corruption = "old-read"       // a quorum read answered with what an earlier one saw
	SameIndex     Corruption = "same-index"     // acknowledged with an index that was given before
	EarlierHeader Corruption = "earlier-header" // X-Etcd-Index goes back
	WrongName     Corruption = "wrong-name"     // an in-order key under the name of an earlier one
	DroppedEvent  Corruption = "dropped-event"
	RepeatedEvent Corruption = "repeated-event"
	SwappedEvents Corruption = "swapped-events"
	WrongEvent    Corruption = "wrong-event" // an event with a value that was not written
)

// Corruptions returns all kinds of corruption.
func Corruptions() []Corruption {
	return []Corruption{
		LostWrite, WrittenTwice, RejectedWrite, OtherVersion, OldRead, SameIndex, EarlierHeader, WrongName,
		DroppedEvent, RepeatedEvent, SwappedEvents, WrongEvent,
	}
}

// corruptEvery means that one opportunity out of this many is used.
const corruptEvery = 10

// corrupter applies one Corruption to some of the traffic of one client.
type corrupter struct {
	kind    Corruption
	chances int
	answer  Answer            // the last acknowledged write
	reads   map[string]Answer // by key
	held    *history.Event    // delivered after the next event
}

// due counts an opportunity and reports whether to use it.
func (c *corrupter) due() bool {
	c.chances++
	return c.chances%corruptEvery == 0
}

// request corrupts a request. If done is true, nothing must be sent and made is the forged answer.
func (c *corrupter) request(r Request) (changed Request, made Answer, done bool) {
	write := r.Method == http.MethodPut
	switch {
	case c.kind == LostWrite && write && len(r.Form) == 1 && c.answer.Node != nil && c.due():
		n := *c.answer.Node
		n.Key, n.Value, n.ModifiedIndex = r.Key, r.Form.Get("value"), n.ModifiedIndex+1
		made = c.answer
		made.Node, made.PrevNode = &n, nil
		return r, made, true
	case c.kind == OtherVersion && write && (r.Form.Has("prevIndex") || r.Form.Has("prevValue")):
		r.Form = url.Values{"value": r.Form["value"]}
	}
	return r, Answer{}, false
}

// answers corrupts an answer. If again is true, the request must be sent once more.
func (c *corrupter) answers(r Request, a Answer) (changed Answer, again bool) {
	acked := a.Code == 0 && a.Node != nil && r.Method != http.MethodGet
	before := c.answer
	if acked {
		c.answer = a
	}
	switch c.kind {
	case WrittenTwice:
		return a, acked && r.Method == http.MethodPut && len(r.Form) == 1 && c.due()
	case RejectedWrite:
		if acked && c.due() {
			return Answer{Status: http.StatusPreconditionFailed, Index: a.Index, Code: 101, Message: "Compare failed"}, false
		}
	case SameIndex:
		if acked && before.Node != nil && c.due() {
			n := *a.Node
			n.ModifiedIndex = before.Node.ModifiedIndex
			a.Node = &n
		}
	case EarlierHeader:
		if a.Index > headerSetback && c.due() {
			a.Index -= headerSetback
		}
	case WrongName:
		if acked && r.Method == http.MethodPost { // each time, because a client may send fewer than corruptEvery
			n := *a.Node
			n.Key = n.Key[:strings.LastIndexByte(n.Key, '/')+1] + "00000000000000000001"
			a.Node = &n
		}
	case OldRead:
		return c.read(r, a), false
	case LostWrite, OtherVersion, DroppedEvent, RepeatedEvent, SwappedEvents, WrongEvent:
	}
	return a, false
}

// headerSetback is how far EarlierHeader goes back.
const headerSetback = 3

// read answers a quorum read with an earlier result, under the current index.
func (c *corrupter) read(r Request, a Answer) Answer {
	if r.Method != http.MethodGet || r.Form.Get("quorum") != "true" || r.Form.Has("recursive") || a.Node == nil {
		return a
	}
	if c.reads == nil {
		c.reads = map[string]Answer{}
	}
	old, known := c.reads[r.Key]
	if !known {
		c.reads[r.Key] = a
		return a
	}
	if old.Node.ModifiedIndex < a.Node.ModifiedIndex { // each time, because a client may get fewer chances than corruptEvery
		old.Index = a.Index
		return old
	}
	return a
}

// events returns the events that the watcher receives in place of e.
func (c *corrupter) events(e history.Event) []history.Event {
	out := []history.Event{e}
	if c.held != nil {
		out, c.held = append(out, *c.held), nil
	}
	if !slices.Contains([]Corruption{DroppedEvent, RepeatedEvent, SwappedEvents, WrongEvent}, c.kind) || !c.due() {
		return out
	}
	switch c.kind {
	case DroppedEvent:
		return out[1:]
	case RepeatedEvent:
		return append(out, e)
	case SwappedEvents:
		c.held = &e
		return out[1:]
	default:
		out[0].Value += "?"
		return out
	}
}
