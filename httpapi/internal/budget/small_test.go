package budget

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const testLimit = 32 << 20

// readAgainAndAgain starts clients that each keep a response of size bytes for a while, until stop is called.
func readAgainAndAgain(t *testing.T, b *Budget, clients, size int, each time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var fleet sync.WaitGroup
	for i := range clients {
		spread := time.Duration(i%100) * each / 200 // so that they do not all end at once
		fleet.Go(func() {
			for s := b.Share(); ctx.Err() == nil; s.Close() {
				if err := s.Await(ctx, size); err != nil && ctx.Err() == nil {
					t.Error(err)
				}
				time.Sleep(each + spread)
			}
		})
	}
	synctest.Wait()
	return func() {
		cancel()
		fleet.Wait()
	}
}

// timeToRead returns how long a read of size bytes waits.
func timeToRead(t *testing.T, b *Budget, size int) time.Duration {
	s, begun := b.Share(), time.Now()
	defer s.Close()
	if err := s.Await(t.Context(), size); err != nil {
		t.Error(err)
	}
	return time.Since(begun)
}

func TestSmallReadOvertakesSlowDownloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(testLimit)
		defer readAgainAndAgain(t, b, 100, 900_000, 7*time.Second)()
		if took := timeToRead(t, b, SmallResponse); took > 0 {
			t.Errorf("a small read has waited %v", took)
		}
		if took := timeToRead(t, b, SmallResponse+1); took < 7*time.Second {
			t.Errorf("a large read has overtaken after %v", took)
		}
	})
}

func TestSmallReadsTakeNothingFromOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(testLimit)
		stop := readAgainAndAgain(t, b, 1000, 200_000, time.Second/2)
		if used := b.Used(); used < testLimit/2 || used > testLimit/4*3 {
			t.Errorf("a crowd of small reads holds %d bytes", used)
		}
		if upload := new(Queue).Share(b); !upload.tryOvertake(maxOvertaking) || !upload.Take(testLimit/16) {
			t.Error("an upload finds no memory")
		} else {
			upload.Close()
		}
		time.Sleep(1250 * time.Millisecond)
		if used := b.Used(); used < testLimit/32*21 {
			t.Errorf("small reads that have waited use only %d bytes", used)
		}
		if took := timeToRead(t, b, testLimit/4); took > time.Second {
			t.Errorf("a large read has waited %v", took)
		}
		if stop(); b.Used() != 0 {
			t.Errorf("%d bytes are still used", b.Used())
		}
	})
}

func TestSmallReadUsesTheOtherLineIfTheReserveIsStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(testLimit)
		b.reserve.used.Add(b.reserve.limit)
		defer readAgainAndAgain(t, b, 100, 900_000, time.Second)()
		if took := timeToRead(t, b, SmallResponse); took < Patience {
			t.Errorf("it was served after %v", took)
		}
	})
}

func TestReadLeavesTheReserveWhenItGrows(t *testing.T) {
	for name, c := range map[string]struct {
		memory, response int
		inReserve        bool
	}{
		"a list":            {memory: 8 * SmallResponse, response: SmallResponse, inReserve: true},
		"a large response":  {response: SmallResponse + 1},
		"too much to build": {memory: maxSmallMemory},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := New(testLimit)
			other, s := b.Share(), b.Share()
			other.Force(testLimit)
			time.AfterFunc(time.Second, other.Close)
			err := s.Read(t.Context(), func() error {
				if !s.Take(1) || !s.TakeFor(c.memory, c.response) {
					return ErrExhausted
				}
				return nil
			})
			if err != nil || s.InReserve() != c.inReserve {
				t.Errorf("%s: in the reserve: %v; %v", name, s.InReserve(), err)
			}
			if s.Close(); s.InReserve() || b.reserve.used.Load() != 0 {
				t.Errorf("%s: the reserve is still used", name)
			}
		})
	}
}
