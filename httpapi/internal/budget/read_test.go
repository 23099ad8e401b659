package budget

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// growTo returns a read that takes size bytes in steps, and counts its attempts.
func growTo(s *Share, size int, attempts *int) func() error {
	const step = 1 << 10
	return func() error {
		*attempts++
		for s.Held() < size {
			if !s.Take(step) {
				return ErrExhausted
			}
			time.Sleep(time.Microsecond) // lets the reads interleave
		}
		return nil
	}
}

// The line lasts much longer than Patience, and some reads are larger than the budget.
func TestReadsThatLearnTheirSizeLateAreAllServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 256 << 10
		b, random := New(limit), rand.New(rand.NewPCG(1, 2))
		var fleet sync.WaitGroup
		for i := range 200 {
			size := (1 + random.IntN(64)) << 10
			if i%50 == 0 {
				size = 2 * limit
			}
			fleet.Go(func() {
				s, attempts := b.Share(), 0
				defer s.Close()
				if err := s.Read(t.Context(), growTo(&s, size, &attempts)); err != nil || s.Held() != size || attempts > 12 {
					t.Errorf("%d of %d bytes after %d attempts: %v", s.Held(), size, attempts, err)
				}
				time.Sleep(time.Second / 2)
			})
		}
		fleet.Wait()
		if b.Used() != 0 {
			t.Errorf("%d bytes are still used", b.Used())
		}
	})
}

func TestReadsLeaveMemoryForOtherRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 1 << 20
		b := New(limit)
		var fleet sync.WaitGroup
		for range 100 {
			fleet.Go(func() {
				s := b.Share()
				defer s.Close()
				if err := s.Await(t.Context(), limit/32); err != nil {
					t.Error(err)
				}
				time.Sleep(courtesy / 2)
			})
		}
		synctest.Wait()
		if other := b.Share(); !other.Take(limit / 8) {
			t.Errorf("a fleet holds %d bytes of %d", b.Used(), limit)
		}
		fleet.Wait()
	})
}

func TestReadBesideOtherHolders(t *testing.T) {
	const limit = 1 << 20
	for name, c := range map[string]struct {
		held, size int
		timeout    time.Duration
		want       error
		after      time.Duration
	}{
		"a huge read":         {held: limit / 32, size: limit / 16 * 11},
		"only the rest fits":  {held: limit / 16 * 11, size: limit / 64, after: courtesy},
		"the line stands":     {held: limit, size: 1, want: ErrExhausted, after: Patience},
		"the client has left": {held: limit, size: 1, timeout: time.Second, want: context.DeadlineExceeded, after: time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := New(limit)
			other, s := b.Share(), b.Share()
			other.Force(c.held)
			ctx := t.Context()
			if c.timeout > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, c.timeout)
				defer cancel()
			}
			begun := time.Now()
			err := s.AwaitFor(ctx, c.size, Unbounded)
			if took := time.Since(begun); !errors.Is(err, c.want) || (took-c.after).Abs() > pollInterval {
				t.Errorf("%s: %v after %v", name, err, took)
			}
			if s.Close(); b.Used() != int64(c.held) {
				t.Errorf("%s: %d bytes are used", name, b.Used())
			}
		})
	}
}
