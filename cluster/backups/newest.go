package backups

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"
)

// A backup can vanish or be cut short long after it was saved: by a clean-up job, or storage that is no longer mounted.
// The member only reports that. If it saved another, a job that moves each backup elsewhere would keep it saving all day.

// sizer is a Target that tells the size of a file without reading it. The error is fs.ErrNotExist if there is none.
type sizer interface {
	Size(ctx context.Context, name string) (int64, error)
}

// watched is the newest backup. That of an earlier run is read once, because its right size is not known.
type watched struct {
	name    string // "" if there is none
	saved   int64  // its size when it was saved; 0 if an earlier run did that
	judged  int64  // the size at which damaged was decided; 0 before that
	damaged bool
}

// lookInterval returns the pause between two calls of lookAtNewest. A bucket charges for each request.
func (s *Scheduler) lookInterval() time.Duration {
	if _, local := s.target.(Dir); local {
		return 5 * time.Second
	}
	return retryInterval / 2 // so that it also comes between two retries
}

// lookAtNewest updates the metrics on the newest backup. A target that cannot be asked changes nothing.
func (s *Scheduler) lookAtNewest(ctx context.Context) {
	b, m := &s.newest, &s.metrics
	target, ok := s.target.(sizer)
	if !ok || b.name == "" {
		return
	}
	size, err := target.Size(ctx, b.name)
	missing := errors.Is(err, fs.ErrNotExist)
	if err != nil && !missing {
		return
	}
	switch {
	case missing:
	case b.saved > 0 || size == 0:
		b.judged, b.damaged = size, size == 0 || size != b.saved
	case size != b.judged:
		s.lastGood = verified{}
		b.judged, b.damaged = size, size < b.judged || errors.Is(s.check(ctx, b.name), errDamaged)
	}
	known := m.missing.Load() || m.damaged.Load()
	m.missing.Store(missing)
	m.damaged.Store(b.damaged && !missing)
	if (missing || b.damaged) && !known {
		s.log.Warn().Str("file", s.target.Path(b.name)).Bool("missing", missing).Msg("the newest backup is missing or damaged")
	}
}

// watchSaved makes a backup that was just saved the newest.
func (s *Scheduler) watchSaved(name string, size int64) {
	s.newest = watched{name: name, saved: size}
	s.metrics.missing.Store(false)
	s.metrics.damaged.Store(false)
}

type countingWriter struct {
	w     io.Writer
	bytes int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.bytes += int64(n)
	return n, err
}
