package lasting

import (
	"testing"
	"time"
)

func TestLoadTakesOnlyAWholeAndCurrentJournal(t *testing.T) {
	l := New(3, 1<<20)
	l.Add("/a/b", Change{Index: 5, OldIndex: 4, Old: "v", User: "u"})
	l.Lose("/c", "/c/d", 6)
	l.EndCommand(6, 1)
	l.Tick(time.Minute, time.Hour)
	b, _ := l.Flush(6)
	if got, err := Load(string(b), 6, 1<<20); err != nil || got.size != l.size || got.KnownFrom("/c/e") != 6 {
		t.Fatalf("got %+v, %v", got, err)
	}
	if got, err := Load(string(b), 7, 1<<20); got != nil || err != nil {
		t.Errorf("for a tree with a later event: got %+v, %v", got, err)
	}
	for i := len(Off) + 1; i < len(b); i++ {
		if _, err := Load(string(b[:i]), 6, 1<<20); err == nil {
			t.Errorf("%d of %d bytes are accepted", i, len(b))
		}
		for range 256 { // no value may cause a panic
			b[i]++
			_, _ = Load(string(b), 6, 1<<20)
		}
	}
}
