package proposal

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

type noBacklog struct{}

func (noBacklog) WaitForBacklog(context.Context) error { return nil }

// Small commands pass the throttle while large ones wait.
func TestSmallCommandsPassLargeOnes(t *testing.T) {
	t.Parallel()
	th := newThrottle(noBacklog{}, time.Minute, nil)
	acquire := th.acquire

	first, err := acquire(t.Context(), 10<<20) // more than may be in flight: it goes alone
	if err != nil {
		t.Fatal(err)
	}
	type outcome struct {
		release func()
		err     error
	}
	second := make(chan outcome, 1)
	go func() {
		release, err := acquire(t.Context(), LargeCommand)
		second <- outcome{release, err}
	}()
	for range 100 {
		if _, err := acquire(t.Context(), LargeCommand-1); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case <-second:
		t.Fatal("two large commands are in flight")
	default:
	}
	leaving, leave := context.WithCancel(t.Context())
	leave()
	if _, err := acquire(leaving, 1<<20); !errors.Is(err, context.Canceled) {
		t.Errorf("a client that has left: %v", err)
	}
	first()
	o := <-second
	if o.err != nil {
		t.Fatal(o.err)
	}
	o.release()
	if len(th.tokens)+len(th.head) != 0 {
		t.Errorf("%d tokens are taken when nothing is in flight", len(th.tokens))
	}

	th.timeout = 0
	if _, err := acquire(t.Context(), LargeCommand); !errors.Is(err, replica.ErrTimeout) {
		t.Errorf("out of time: %v", err)
	}
}
