package proposal

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
)

// Small commands pass the throttle while large ones wait.
func TestSmallCommandsPassLargeOnes(t *testing.T) {
	t.Parallel()
	st, err := store.Open(store.Options{Dir: t.TempDir(), Groups: 1, Logger: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	th := newThrottle(st, time.Minute, nil)
	acquire := func(ctx context.Context, bytes int) (func(), error) {
		return th.acquire(ctx, &store.Command{Value: strings.Repeat("x", bytes)})
	}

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
		release, err := acquire(t.Context(), largeCommand)
		second <- outcome{release, err}
	}()
	for range 100 {
		if _, err := acquire(t.Context(), largeCommand-1); err != nil {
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
	if _, err := acquire(t.Context(), largeCommand); !errors.Is(err, replica.ErrTimeout) {
		t.Errorf("out of time: %v", err)
	}
}
