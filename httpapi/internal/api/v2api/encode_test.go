package v2api

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/httpapi/internal/jsontest"
	"github.com/witan-kv/witan/store"
)

func drawNode(t *rapid.T) *store.Node {
	n := &store.Node{
		Key:           store.ParseKey(rapid.String().Draw(t, "key")),
		Dir:           rapid.Bool().Draw(t, "dir"),
		ModifiedIndex: rapid.Uint64().Draw(t, "modified"),
		CreatedIndex:  rapid.Uint64().Draw(t, "created"),
	}
	if !n.Dir {
		n.Value = rapid.String().Draw(t, "value")
	}
	if rapid.Bool().Draw(t, "hasTTL") {
		n.HasTTL = true
		n.Expiration = rapid.Int64Min(0).Draw(t, "expiration")
		n.TTL = rapid.Int64Range(0, store.MaxTTL).Draw(t, "ttl")
	}
	return n
}

func TestEventsAsEncodingJSON(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := &store.Event{
			Action: store.Action(rapid.IntRange(int(store.ActionGet), int(store.ActionExpire)).Draw(t, "action")),
			Node:   drawNode(t),
		}
		if rapid.Bool().Draw(t, "prev") {
			e.Prev = drawNode(t)
		}
		want := jsontest.Event(t, e)
		if got := string(EncodeEvent(e)); got != want {
			t.Fatalf("got  %s\nwant %s", got, want)
		}
	})
}

var sampleEvent = &store.Event{
	Action: store.ActionSet,
	Node:   &store.Node{Key: store.ParseKey("/service/a/1"), Value: strings.Repeat("value ", 10), ModifiedIndex: 1234567, CreatedIndex: 1234567},
	Prev:   &store.Node{Key: store.ParseKey("/service/a/1"), Value: strings.Repeat("value ", 10), ModifiedIndex: 1234566, CreatedIndex: 1234566},
}

// Encoding an event takes one allocation.
func TestEncodeEventAllocs(t *testing.T) {
	if n := testing.AllocsPerRun(100, func() { EncodeEvent(sampleEvent) }); n > 1 {
		t.Errorf("encoding an event allocates %v times", n)
	}
}

func BenchmarkEncodeEvent(b *testing.B) {
	b.ReportAllocs()
	var buf []byte
	for b.Loop() {
		buf = appendEvent(buf[:0], sampleEvent)
	}
}
