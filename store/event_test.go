package store_test

import (
	"testing"

	"github.com/witan-kv/witan/store"
)

// Senders that encode an event at the same moment end up with one copy.
func TestOverlappingEncodingsShareTheirBytes(t *testing.T) {
	var e store.Event
	var first []byte
	second := e.Encoded(func(*store.Event) []byte {
		first = e.Encoded(func(*store.Event) []byte { return []byte("event") })
		return []byte("event")
	})
	if &first[0] != &second[0] {
		t.Error("each caller has a copy of its own")
	}
}
