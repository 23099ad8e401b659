package workload

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

func TestAWatcherRetires(t *testing.T) {
	w := &Watcher{seq: check.Sequence{}, cancel: func() {}, done: make(chan struct{}), received: make(chan struct{}, 1)}
	close(w.done)
	w.onEvent(history.Event{Index: 7})
	w.Retire()
	if err := w.awaitIndex(t.Context(), 100, time.Second); err != nil || w.Sequence().Until != 7 {
		t.Errorf("%v, until %d", err, w.Sequence().Until)
	}
}

func TestAWatcherMayLagButNotStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &Watcher{received: make(chan struct{}, 1)}
		go func() {
			for index := range uint64(10) {
				time.Sleep(time.Second)
				w.onEvent(history.Event{Index: index + 1})
			}
		}()
		if err := w.awaitIndex(t.Context(), 10, 2*time.Second); err != nil {
			t.Error(err)
		}
		if w.awaitIndex(t.Context(), 11, 2*time.Second) == nil {
			t.Error("an event is missing, but there is no error")
		}
	})
}
