package archive

import (
	"context"
	"sync"
	"testing"
	"time"
)

func TestHungUploadIsRepeated(t *testing.T) {
	withWriterRig(t, func(t *testing.T, r *writerRig) {
		var seen sync.Map
		r.meter(2).beforeSave = func(ctx context.Context, name string) error {
			if _, again := seen.LoadOrStore(name, true); again {
				return nil
			}
			return hangRequest(ctx, name)
		}
		r.start(time.Hour)
		if age := r.write(time.Minute, 1, true); age > promisedAge {
			t.Errorf("an age of %v", age)
		}
		time.Sleep(promisedAge)
		r.finish()
	})
}

func TestSlowTargetGetsFilesOnce(t *testing.T) {
	for directory, repeats := range map[bool]int{false: 2, true: 0} {
		withWriterRig(t, func(t *testing.T, r *writerRig) {
			m := &meteredTarget{Target: &r.target, beforeSave: func(ctx context.Context, _ string) error { return respondAfter(ctx, 9*time.Second) }}
			r.configure = func(c *WriterConfig) { c.Target, c.Directory = m, directory }
			r.start(time.Hour)
			r.write(3*time.Minute, 1, true)
			time.Sleep(30 * time.Second)
			if s, files := r.Status(), 1+len(r.files(false)); s.Age > promisedAge || s.Failures != 0 || int(m.saves.Load()) != files+repeats {
				t.Errorf("directory %v: %d uploads of %d files, %+v", directory, m.saves.Load(), files, s)
			}
		})
	}
}

func TestListingsStayBelowUploads(t *testing.T) {
	if testing.Short() {
		t.Skip("it saves more than a thousand pieces")
	}
	withWriterRig(t, func(t *testing.T, r *writerRig) {
		m := r.meter(1)
		r.start(time.Hour)
		r.write(61*time.Minute, 20, true)
		m.listed.Store(0)
		m.uploaded.Store(0)
		r.write(time.Hour, 20, true) // retention removes as many pieces as are added
		if first := r.files(false)[0]; m.listed.Load() >= m.uploaded.Load() || first.Seq == 1 || first.Seq != r.files(true)[0].Seq {
			t.Errorf("%d bytes are listed and %d uploaded, and the first piece is %v", m.listed.Load(), m.uploaded.Load(), first)
		}
	})
}

func TestLostFileInBucketGetsNewBase(t *testing.T) {
	for _, tt := range []struct {
		base     bool
		index    int
		uploaded int64
	}{{true, 0, 0}, {false, 0, 0}, {false, 5, 1 << 20}} {
		withWriterRig(t, func(t *testing.T, r *writerRig) {
			r.start(time.Hour)
			r.earnListing(tt.uploaded)
			r.write(time.Minute, 1, true)
			r.must(r.target.Remove(t.Context(), r.files(tt.base)[tt.index].String()))
			r.write(checkEvery+promisedAge, 1, true)
			if s, bases := r.Status(), r.files(true); s.LastLoss.IsZero() || s.Gaps != 1 || bases[len(bases)-1].Number != 2 {
				t.Errorf("%+v: %+v with %v", tt, s, bases)
			}
		})
	}
}
