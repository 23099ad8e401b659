package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/agefile"
	"github.com/witan-kv/witan/internal/strictjson"
)

// readAhead is the number of pieces that are fetched while one is applied. It hides the latency of a bucket.
const readAhead = 2

var (
	errMissing = errors.New("the file is missing")
	// errBadFile means that a file was added to chainFiles.bad, so the caller should choose a run again.
	errBadFile = errors.New("a file of the archive is unusable")
)

// play loads the base of a run, calls apply for each record up to a moment, and then finish unless that is nil.
func (r *Reader) play(ctx context.Context, run replayRun, until time.Time, apply func(State, *Record) error, finish func(State) error) (err error) {
	var state State
	err = r.read(ctx, run.base, func(content io.Reader) (err error) {
		state, err = r.Load(ctx, run.base, content)
		return err
	})
	if err != nil {
		return run.chain.blame(ctx, run.base, err)
	}
	defer func() { err = errors.Join(err, state.Close()) }()
	pieces := run.pieces
	for len(pieces) > 1 && !pieces[len(pieces)-1].From.Before(until) {
		pieces = pieces[:len(pieces)-1]
	}
	failed, err := r.eachRecord(ctx, pieces, func(record *Record) error {
		if record.Time.After(until) {
			return nil
		}
		return apply(state, record)
	})
	if err != nil {
		return run.chain.blame(ctx, failed, err)
	}
	if finish == nil {
		return nil
	}
	return finish(state)
}

// eachRecord visits the records of pieces in order. An error comes with the piece at which it occurred.
func (r *Reader) eachRecord(ctx context.Context, pieces []Name, visit func(*Record) error) (Name, error) {
	var fetchers sync.WaitGroup
	defer fetchers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type fetched struct {
		records []Record
		err     error
	}
	var queue []chan fetched
	for i, piece := range pieces {
		for len(queue) <= readAhead && i+len(queue) < len(pieces) {
			n, done := pieces[i+len(queue)], make(chan fetched, 1)
			queue = append(queue, done)
			fetchers.Go(func() {
				var records []Record
				err := r.read(ctx, n, func(content io.Reader) (err error) {
					records, err = ReadPiece(content, n)
					return err
				})
				done <- fetched{records, err}
			})
		}
		got := <-queue[0]
		queue = queue[1:]
		for j := 0; j < len(got.records) && got.err == nil; j++ {
			got.err = visit(&got.records[j])
		}
		if got.err != nil {
			return piece, got.err
		}
	}
	return Name{}, nil
}

// read passes the decrypted content of a file to decode.
func (r *Reader) read(ctx context.Context, n Name, decode func(io.Reader) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	raw, err := r.Target.Get(ctx, n.String())
	if errors.Is(err, fs.ErrNotExist) {
		err = errMissing
	}
	if err != nil {
		return unreadableError{err}
	}
	defer func() { _ = raw.Close() }() // it was only read
	content, _, err := r.Identities.Decrypt(raw)
	if errors.Is(err, agefile.ErrNoIdentity) {
		return err
	} else if err != nil {
		return unreadableError{err}
	}
	return decode(markingReader{content})
}

// unreadableError is a failure to fetch or decrypt a file.
type unreadableError struct{ error }

func (e unreadableError) Unwrap() error { return e.error }

// markingReader returns its failures as unreadableError.
type markingReader struct{ r io.Reader }

func (m markingReader) Read(p []byte) (int, error) {
	n, err := m.r.Read(p)
	if err != nil && err != io.EOF { // a wrapped EOF is a failure
		err = unreadableError{err}
	}
	return n, err
}

// blame marks a file as bad and returns errBadFile, unless err has another cause, such as a full scratch disk.
func (c *chainFiles) blame(ctx context.Context, n Name, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if !errors.As(err, new(unreadableError)) && !errors.Is(err, ErrDamaged) && !errors.Is(err, strictjson.ErrNotUnderstood) {
		return fmt.Errorf("replay %s: %w", n, err)
	}
	c.bad[n] = fmt.Errorf("%s: %w", n, err)
	return errBadFile
}
