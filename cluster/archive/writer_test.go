package archive

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

func rejectRequest(context.Context, string) error { return errors.New("access denied") }

func hangRequest(ctx context.Context, _ string) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestWriterPace(t *testing.T) {
	for urgent, want := range map[bool]int{true: 62, false: 7} {
		withWriterRig(t, func(t *testing.T, r *writerRig) {
			r.start(time.Hour)
			age := r.write(5*time.Minute, 1, urgent)
			r.finish()
			if got := len(r.files(false)); age > promisedAge || got > want || got < want-1 {
				t.Errorf("urgent %v: %d pieces at an age of %v, want %d", urgent, got, age, want)
			}
		})
	}
}

func TestWriterOutlastsItsTarget(t *testing.T) {
	for _, tt := range []struct {
		name        string
		fault       func(context.Context, string) error
		size, bases int
	}{
		{"rejects", rejectRequest, 1, 1},
		{"hangs", hangRequest, 1, 1},
		{"rejects an idle member", rejectRequest, 0, 1},
		{"memory is full", rejectRequest, 300 << 10, 2},
	} {
		withWriterRig(t, func(t *testing.T, r *writerRig) {
			r.start(time.Hour)
			r.target.SetFault(tt.fault)
			r.write(100*time.Second, tt.size, tt.size > 0)
			if s := r.Status(); s.Age < 30*time.Second || s.Error == "" || s.Failures == 0 || r.held.Load() > maxHeldBytes+1<<20 {
				t.Errorf("%s: %+v with %d bytes", tt.name, s, r.held.Load())
			}
			r.target.SetFault(nil)
			r.write(20*time.Second, 1, true)
			if s, bases := r.Status(), r.finish(); s.Age > promisedAge || s.Error != "" || s.RetentionFails || len(bases) != tt.bases {
				t.Errorf("%s: afterwards %+v with %v", tt.name, s, bases)
			}
		})
	}
}

// Like a dead network file system, the target ignores its context.
func TestHungBaseHoldsNothingUp(t *testing.T) {
	withWriterRig(t, func(t *testing.T, r *writerRig) {
		release := make(chan struct{})
		defer close(release)
		r.start(time.Minute)
		r.target.SetFault(func(_ context.Context, name string) error {
			if n, _ := ParseName(name); n.Base && n.Seq > 1 {
				<-release
			}
			return nil
		})
		if age := r.write(2*baseStall, 1, true); age > promisedAge || r.pinned.Load() != 0 {
			t.Errorf("an age of %v, and %d pinned snapshots", age, r.pinned.Load())
		}
		r.stop()
	})
}

func TestAgeGrowsWithoutBaseOrQuorum(t *testing.T) {
	withWriterRig(t, func(t *testing.T, r *writerRig) {
		r.target.SetFault(func(ctx context.Context, name string) error {
			if strings.HasSuffix(name, ".base") {
				return rejectRequest(ctx, name)
			}
			return nil
		})
		r.start(time.Hour)
		if age := r.write(time.Minute, 1, true); age < time.Minute || !r.Status().End.IsZero() {
			t.Errorf("without a base: %+v", r.Status())
		}
		r.target.SetFault(nil)
		r.write(2*time.Minute, 1, true)
		r.cutOff.Store(true)
		if age := r.write(2*time.Minute, 1, true); age.Round(time.Minute) != 2*time.Minute || time.Since(r.Status().End) < 2*time.Minute-time.Millisecond {
			t.Errorf("cut off: %+v", r.Status())
		}
		r.finish()
	})
}

func TestWipedTargetGetsNewBase(t *testing.T) {
	withWriterRig(t, func(t *testing.T, r *writerRig) {
		r.start(time.Hour)
		for _, n := range append(r.files(true), r.files(false)...) {
			r.must(r.target.Remove(t.Context(), n.String()))
		}
		time.Sleep(2 * time.Minute)
		if bases := r.finish(); len(bases) != 1 || r.Status().Failures != 1 || r.Status().LastLoss.IsZero() {
			t.Errorf("%v, %+v", bases, r.Status())
		}
	})
}

func TestLostPieceGetsNewBase(t *testing.T) {
	if testing.Short() {
		t.Skip("it saves a thousand pieces")
	}
	withWriterRig(t, func(t *testing.T, r *writerRig) {
		r.configure = func(c *WriterConfig) { c.Directory = true }
		r.start(100 * time.Hour)
		r.write((piecesPerFolder+50)*5*time.Second, 1, true)
		if s := r.Status(); s.Failures != 0 {
			t.Fatalf("an intact chain of two folders: %+v", s)
		}
		r.must(r.target.Remove(t.Context(), r.files(false)[piecesPerFolder+1].String()))
		time.Sleep(4 * idleSealEvery)
		if bases := r.files(true); len(bases) != 2 || r.Status().Failures != 1 {
			t.Errorf("%v, %+v", bases, r.Status())
		}
	})
}

func TestWrongClocks(t *testing.T) {
	const h = time.Hour
	for _, tt := range []struct {
		name       string
		own, peers []time.Duration // own changes every 90 s
	}{
		{"own is wrong", []time.Duration{h, -h, 0}, []time.Duration{0, 0}},
		{"a peer's is wrong", []time.Duration{0}, []time.Duration{0, -h}},
		{"the only peer's is wrong", []time.Duration{0}, []time.Duration{h}},
		{"own jumps beside one peer", []time.Duration{0, h, 0}, []time.Duration{0}},
		{"own is corrected a little", []time.Duration{1900 * time.Millisecond, 0}, nil},
	} {
		withWriterRig(t, func(t *testing.T, r *writerRig) {
			r.peers.Store(&tt.peers)
			r.skew.Store(int64(tt.own[0]))
			r.start(h)
			for _, skew := range tt.own {
				r.skew.Store(int64(skew))
				r.write(90*time.Second, 1, true)
			}
			if bases := r.finish(); len(bases) != 1 {
				t.Errorf("%s: %v", tt.name, bases)
			}
		})
	}
	withWriterRig(t, func(t *testing.T, r *writerRig) {
		r.start(h)
		for _, skew := range []time.Duration{0, 9000 * h, 0} {
			r.skew.Store(int64(skew))
			r.write(20*time.Second, 1, true)
		}
		if bases := r.files(true); len(bases) != 3 || time.Since(r.Status().End).Abs() > promisedAge {
			t.Errorf("the only member's clock jumps and returns: %v, %+v", bases, r.Status())
		}
	})
}

func TestThirdClockEndsTieSoon(t *testing.T) {
	withWriterRig(t, func(t *testing.T, r *writerRig) {
		r.skew.Store(int64(time.Hour))
		r.peers.Store(&[]time.Duration{0})
		r.start(time.Hour)
		r.peers.Store(&[]time.Duration{0, 0})
		r.write(promisedAge, 1, true)
		if end := r.Status().End; time.Since(end).Abs() > promisedAge {
			t.Errorf("the archive ends at %v", end)
		}
	})
}

func TestRetentionSurvivesCrashLoop(t *testing.T) {
	withWriterRig(t, func(t *testing.T, r *writerRig) {
		r.founding = "a"
		r.start(time.Hour)
		r.stop()
		r.founding = "b"
		r.start(30 * time.Minute)
		r.write(155*time.Minute, 1, true) // the first folder of pieces goes, and a part of the second
		for range 20 {
			r.stop()
			r.start(30 * time.Minute)
			r.write(time.Second, 1, true)
		}
		bases, pieces := r.finish(), r.files(false)
		if len(bases) != 1+8 || bases[0].Founding != "a" || time.Since(bases[1].To).Round(time.Minute) != 65*time.Minute || len(pieces) > 800 {
			t.Errorf("%d pieces and %v", len(pieces), bases)
		}
	})
}

func TestWriterUnderRandomFaults(t *testing.T) {
	for seed := range uint64(30) {
		withWriterRig(t, func(t *testing.T, r *writerRig) {
			t.Log("seed", seed)
			random := rand.New(rand.NewPCG(seed, 0))
			r.start(3 * time.Minute)
			for range 40 {
				r.cutOff.Store(random.IntN(3) == 0)
				switch r.target.SetFault(nil); random.IntN(12) {
				case 0:
					r.target.SetFault(rejectRequest)
				case 1:
					r.target.SetFault(hangRequest)
				case 2:
					r.stop()
					r.start(3 * time.Minute)
				case 3, 4:
					time.Sleep(9 * time.Second)
				}
				r.write(time.Duration(random.IntN(12))*time.Second, 1, random.IntN(3) > 0)
			}
			r.cutOff.Store(false)
			r.target.SetFault(nil)
			r.write(baseStall+time.Minute, 1, true)
			r.finish()
		})
	}
}
