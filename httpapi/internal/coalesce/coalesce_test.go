package coalesce

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/witan-kv/witan/httpapi/internal/budget"
)

// stepReader counts its memory in steps, as a listing does.
type stepReader struct {
	size        int
	begun, done func()
}

func (r *stepReader) Read(_ context.Context, m *Memory) (int, error) {
	r.begun()
	const steps = 16
	for range steps {
		m.Take(r.size / steps)
	}
	if !m.Short() {
		r.done()
	}
	return r.size, nil
}

func (*stepReader) Close() {}

func TestSharedReadsWaitInTheLineOfAllReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 16 << 20 // only one fits at a time
		b := budget.New(size / 2 * 3)
		full := b.Share()
		full.Force(2 * size)
		order := make(chan string, 3)
		plainRead := func(name string) {
			share := b.Share()
			defer share.Close()
			if err := share.Await(t.Context(), size); err != nil {
				t.Error(err)
			}
			order <- name
		}
		var used []int64 // at the beginning of each attempt
		reader := &stepReader{size: size, begun: func() { used = append(used, b.Used()) }, done: func() { order <- "shared" }}
		sharedRead := func() {
			topic := NewGroup[string, int](b).Join("key", func() Reader[int] { return reader })
			defer topic.Leave()
			result, err := topic.Get(t.Context(), func(int) bool { return true })
			if err != nil {
				t.Error(err)
				return
			}
			result.Release()
		}
		var reads sync.WaitGroup
		for _, read := range []func(){func() { plainRead("before") }, sharedRead, func() { plainRead("after") }} {
			reads.Go(read)
			synctest.Wait()
		}
		full.Close()
		reads.Wait()
		if got := []string{<-order, <-order, <-order}; !slices.Equal(got, []string{"before", "shared", "after"}) {
			t.Errorf("served in the order %v", got)
		}
		if len(used) != 2 || used[1] < size {
			t.Errorf("want a second attempt with its whole size set aside, got attempts with %v bytes in use", used)
		}
		if b.Used() != 0 {
			t.Errorf("%d bytes are left in use", b.Used())
		}
	})
}
