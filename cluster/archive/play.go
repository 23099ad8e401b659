package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/witan-kv/witan/internal/util/strictjson"
)

// errBadFile means that a file was marked as bad in its chainFiles, so the caller should choose a run again.
var errBadFile = errors.New("a file of the archive is unusable")

// ErrNotRead ends a replay for a cause that says nothing about the archive, such as an outage or a wrong key.
var ErrNotRead = errors.New("a file could not be read, but may be intact; remove the cause, and ask for the same moment again")

// play loads the base of a run, calls apply for each record up to a moment, and then finish unless that is nil.
func (r *Reader) play(ctx context.Context, run replayRun, until time.Time, apply func(State, *Record) error, finish func(State) error) (err error) {
	var state State
	err = r.read(ctx, run.base, func(content io.Reader) (err error) {
		state, err = r.Load(ctx, run.base, content)
		return err
	})
	if err != nil {
		return r.blame(ctx, run.chain, run.base, err)
	}
	defer func() { err = errors.Join(err, state.Close()) }()
	failed, err := r.eachRecord(ctx, run.chain, run.upTo(until), func(record *Record) error {
		if record.Time.After(until) {
			return nil
		}
		return apply(state, record)
	})
	if err != nil {
		return r.blame(ctx, run.chain, failed, err)
	}
	if finish == nil {
		return nil
	}
	return finish(state)
}

// blame marks a file as bad and returns errBadFile, unless other files would fail too, as with a full scratch
// disk or a target that is down.
func (r *Reader) blame(ctx context.Context, c *chainFiles, n Name, err error) error {
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.As(err, new(unreadableError)):
		if _, down := r.Target.List(ctx, Root); down != nil {
			return errors.Join(err, ErrNotRead)
		}
	case !isLost(err) && !errors.Is(err, strictjson.ErrNotUnderstood):
		return fmt.Errorf("replay %s: %w", n, err)
	}
	bad := c.badPieces
	if n.Base {
		bad = c.badBases
	}
	bad[n.Seq] = fmt.Errorf("%s: %w", n, err)
	return errBadFile
}
