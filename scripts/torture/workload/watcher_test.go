package workload

import (
	"testing"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

func TestAWatcherRetires(t *testing.T) {
	w := &Watcher{seq: check.Sequence{}, cancel: func() {}, done: make(chan struct{}), received: make(chan struct{}, 1)}
	close(w.done)
	w.onEvent(history.Event{Index: 7})
	w.Retire()
	if err := w.awaitIndex(t.Context(), 100); err != nil || w.Sequence().Until != 7 {
		t.Errorf("%v, until %d", err, w.Sequence().Until)
	}
}
