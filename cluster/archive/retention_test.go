package archive

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"
)

// "a24h" is a stretch of 24 hours in chain a. Two days are kept.
func TestRetained(t *testing.T) {
	for _, tt := range []struct{ name, all, want string }{
		{"new", "a0s", "a0s"},
		{"steady", "a25h a24h a24h a0s", "a24h a24h a0s"},
		{"restarts", "a25h a24h a9h b9h c9h d0s", "a24h a9h b9h c9h d0s"},
		{"crash loop", "a24h a24h a3h b5s c1s d6s e2s f7s g0s h0s", "a24h a24h a3h d6s e2s f7s g0s h0s"},
		{"crash loop after a brief run", "a3m b0s c0s d0s e0s f0s g0s h0s i0s", "a3m c0s d0s e0s f0s g0s h0s i0s"},
		{"only brief starts", "a5s b5s c5s d1s e5s f5s g1s h5s i0s", "b5s c5s d1s e5s f5s g1s h5s i0s"},
		{"the oldest goes first", "a9h b2h c1h d2h e2h f1s g2h h2h i0s", "b2h c1h d2h e2h f1s g2h h2h i0s"},
		{"a chain keeps its end", "a24h a1s b2h c1m d2h e2h f2h g2h h0s", "a24h a1s b2h d2h e2h f2h g2h h0s"},
		{"a long stretch counts once", "a25h a24h b999h c0s", "a24h b999h c0s"},
	} {
		var all []stretch
		fields := strings.Fields(tt.all)
		for i, f := range fields {
			length, _ := time.ParseDuration(f[1:])
			all = append(all, stretch{Name{Chain: Chain{Number: uint64(f[0])}, Seq: uint64(i)}, length})
		}
		var got []string
		for _, s := range retained(all, 2, 24*time.Hour) {
			got = append(got, fields[s.base.Seq])
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: kept %v, want %s", tt.name, got, tt.want)
		}
	}
}

// The archive has three and a half intervals, and the next process can save nothing.
func TestRetentionWithoutNewBase(t *testing.T) {
	for _, tt := range []struct {
		failure        error
		keep, bases    int
		newestIsBroken bool
	}{
		{syscall.EACCES, 3, 4, false},
		{syscall.EACCES, 1, 2, false},
		{syscall.ENOSPC, 3, 3, false},
		{syscall.ENOSPC, 1, 1, false},
		{syscall.ENOSPC, 1, 2, true},
	} {
		withWriterRig(t, func(t *testing.T, r *writerRig) {
			r.meter(9)
			r.start(time.Minute)
			r.write(220*time.Second, 1, true)
			newest := r.finish()[3]
			if tt.newestIsBroken {
				r.must(r.target.Remove(t.Context(), r.files(false)[newest.Seq-1].String()))
			}
			r.meter(tt.keep).beforeSave = func(context.Context, string) error { return tt.failure }
			r.start(59 * time.Second)
			time.Sleep(3 * time.Minute)
			bases := r.files(true)
			if len(bases) != tt.bases || bases[len(bases)-1] != newest || r.files(false)[0].Seq != bases[0].Seq || !r.Status().LastLoss.IsZero() {
				t.Errorf("%+v: %v, %+v", tt, bases, r.Status())
			}
		})
	}
}

func TestRetentionReportsFailureAndLoss(t *testing.T) {
	withWriterRig(t, func(t *testing.T, r *writerRig) {
		m := r.meter(2)
		m.noRemove.Store(true)
		r.start(10 * time.Minute)
		if time.Sleep(41 * time.Minute); !r.Status().RetentionFails {
			t.Errorf("removals fail: %+v", r.Status())
		}
		m.noRemove.Store(false)
		time.Sleep(2 * time.Minute)
		if s, bases := r.Status(), r.files(true); s.RetentionFails || !s.LastLoss.IsZero() || len(bases) != 3 {
			t.Errorf("removals work again: %+v with %v", s, bases)
		}
		r.must(r.target.Remove(t.Context(), r.files(true)[1].String()))
		if time.Sleep(10 * time.Minute); r.Status().LastLoss.IsZero() {
			t.Error("the loss of an earlier base is not reported")
		}
	})
}
