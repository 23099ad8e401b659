package api

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Corruption is a way in which a client falsifies what passes between it and its member. Each stands for a promise a server could break, and the
// check of that promise must notice: a suite that finds nothing in a run with a kind would find nothing in any run.
type Corruption string

// The lies.
const (
	LostWrite     Corruption = "lost-write"     // acknowledged and never sent
	WrittenTwice  Corruption = "written-twice"  // sent again after it was answered
	RefusedWrite  Corruption = "refused-write"  // done, but answered with an error that says it was not
	OtherVersion  Corruption = "other-version"  // a compare-and-swap sent without its condition
	OldRead       Corruption = "old-read"       // a quorum read answered with what an earlier one saw
	SameIndex     Corruption = "same-index"     // acknowledged with an index that was given before
	EarlierHeader Corruption = "earlier-header" // X-Etcd-Index goes back
	WrongName     Corruption = "wrong-name"     // an in-order key under the name of an earlier one
	DroppedEvent  Corruption = "dropped-event"
	RepeatedEvent Corruption = "repeated-event"
	SwappedEvents Corruption = "swapped-events"
	WrongEvent    Corruption = "wrong-event" // another value than was written
)

// Corruptions are all of them.
func Corruptions() []Corruption {
	return []Corruption{
		LostWrite, WrittenTwice, RefusedWrite, OtherVersion, OldRead, SameIndex, EarlierHeader, WrongName,
		DroppedEvent, RepeatedEvent, SwappedEvents, WrongEvent,
	}
}

// corruptEvery is how many chances to kind pass between two lies.
const corruptEvery = 10

// corrupter tells one kind of one client now and then.
type corrupter struct {
	kind    Corruption
	chances int
	answer  Answer            // one from before
	reads   map[string]Answer // by key
	held    *history.Event    // to be told after the next
}

// turn says whether this chance is taken.
func (l *corrupter) turn() bool {
	l.chances++
	return l.chances%corruptEvery == 0
}

// request changes what is sent. done says that nothing is to be sent because the answer is made up.
func (l *corrupter) request(r Request) (changed Request, made Answer, done bool) {
	write := r.Method == http.MethodPut
	switch {
	case l.kind == LostWrite && write && len(r.Form) == 1 && l.answer.Node != nil && l.turn():
		n := *l.answer.Node
		n.Key, n.Value, n.ModifiedIndex = r.Key, r.Form.Get("value"), n.ModifiedIndex+1
		made = l.answer
		made.Node, made.PrevNode = &n, nil
		return r, made, true
	case l.kind == OtherVersion && write && (r.Form.Has("prevIndex") || r.Form.Has("prevValue")):
		r.Form = url.Values{"value": r.Form["value"]}
	}
	return r, Answer{}, false
}

// answers changes what came back. again asks to send the request once more.
func (l *corrupter) answers(r Request, a Answer) (changed Answer, again bool) {
	acked := a.Code == 0 && a.Node != nil && r.Method != http.MethodGet
	before := l.answer
	if acked {
		l.answer = a
	}
	switch l.kind {
	case WrittenTwice:
		return a, acked && r.Method == http.MethodPut && len(r.Form) == 1 && l.turn()
	case RefusedWrite:
		if acked && l.turn() {
			return Answer{Status: http.StatusPreconditionFailed, Index: a.Index, Code: 101, Message: "Compare failed"}, false
		}
	case SameIndex:
		if acked && before.Node != nil && l.turn() {
			n := *a.Node
			n.ModifiedIndex = before.Node.ModifiedIndex
			a.Node = &n
		}
	case EarlierHeader:
		if a.Index > headerSetback && l.turn() {
			a.Index -= headerSetback
		}
	case WrongName:
		if acked && r.Method == http.MethodPost && l.turn() {
			n := *a.Node
			n.Key = n.Key[:strings.LastIndexByte(n.Key, '/')+1] + "00000000000000000001"
			a.Node = &n
		}
	case OldRead:
		return l.read(r, a), false
	case LostWrite, OtherVersion, DroppedEvent, RepeatedEvent, SwappedEvents, WrongEvent:
	}
	return a, false
}

// headerSetback is how far EarlierHeader goes back.
const headerSetback = 3

// read answers a quorum read now and then with what an earlier one of the key saw, under the present index.
func (l *corrupter) read(r Request, a Answer) Answer {
	if r.Method != http.MethodGet || r.Form.Get("quorum") != "true" || r.Form.Has("recursive") || a.Node == nil {
		return a
	}
	if l.reads == nil {
		l.reads = map[string]Answer{}
	}
	old, known := l.reads[r.Key]
	if !known {
		l.reads[r.Key] = a
		return a
	}
	if old.Node.ModifiedIndex < a.Node.ModifiedIndex && l.turn() {
		old.Index = a.Index
		return old
	}
	return a
}

// events changes one event into what the watcher is told instead.
func (l *corrupter) events(e history.Event) []history.Event {
	told := []history.Event{e}
	if l.held != nil {
		told, l.held = append(told, *l.held), nil
	}
	if !slices.Contains([]Corruption{DroppedEvent, RepeatedEvent, SwappedEvents, WrongEvent}, l.kind) || !l.turn() {
		return told
	}
	switch l.kind {
	case DroppedEvent:
		return told[1:]
	case RepeatedEvent:
		return append(told, e)
	case SwappedEvents:
		l.held = &e
		return told[1:]
	default:
		told[0].Value += "?"
		return told
	}
}
