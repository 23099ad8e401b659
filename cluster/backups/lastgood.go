package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/util/agefile"
)

// verified is a backup that was read to its end. Like a backup that was just saved, it is trusted for one interval.
type verified struct {
	name  string
	until time.Time
}

// spareLastGood returns remove without the newest backup that can be read to its end, or nothing if there is none.
// It is for a retention without a new backup, since those that remain may have been damaged. all is sorted oldest first.
func (s *Scheduler) spareLastGood(ctx context.Context, all, remove []stored) []stored {
	for _, b := range slices.Backward(all) {
		err := s.check(ctx, b.name)
		if err == nil {
			return slices.DeleteFunc(remove, func(other stored) bool { return other == b })
		}
		if ctx.Err() != nil {
			break
		}
		s.log.Warn().Err(err).Str("file", s.target.Path(b.name)).Msg("a backup cannot be read, so an older backup is kept")
	}
	return nil
}

// check reads a backup. The member has no key for an encrypted backup, and can only tell that it is not empty.
func (s *Scheduler) check(ctx context.Context, name string) error {
	if s.lastGood.name == name && time.Now().Before(s.lastGood.until) {
		return nil
	}
	f, err := s.target.Get(ctx, name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was only read
	if strings.HasSuffix(name, agefile.Suffix) {
		_, err := io.CopyN(io.Discard, f, 1)
		return err
	}
	in := &failingReader{r: f}
	if err := s.verify(ctx, in); err != nil {
		return cmp.Or(in.failure, ctx.Err(), fmt.Errorf("%w: %w", errDamaged, err))
	}
	s.lastGood = verified{name, time.Now().Add(s.interval)}
	return nil
}

// errDamaged means that the fault is in a file's content, and not in the way to it.
var errDamaged = errors.New("its content is invalid")

// failingReader remembers that its source has failed.
type failingReader struct {
	r       io.Reader
	failure error
}

func (f *failingReader) Read(p []byte) (int, error) {
	n, err := f.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		f.failure = err
	}
	return n, err
}
