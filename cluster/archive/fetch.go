package archive

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"sync"

	"github.com/witan-kv/witan/internal/util/agefile"
)

// Most pieces are tiny, so the latency of a bucket decides how long a replay takes. But a piece may have many megabytes,
// and its name does not tell. So many pieces are requested at once, and only the next few are read to their ends.
const (
	fetchAhead      = 64
	fetchAheadBytes = 128 << 10 // of each piece
	decodeAhead     = 3
)

var errMissing = errors.New("the file is missing")

// unreadableError is a failure to fetch a file, or the lack of its key. The file may be intact.
type unreadableError struct{ error }

func (e unreadableError) Unwrap() error { return e.error }

// pieceFetch is a piece on its way. records and err are set when done is closed.
type pieceFetch struct {
	mayDecode, done chan struct{}
	records         []Record
	err             error
}

// eachRecord visits the records of pieces in order. An error comes with the piece at which it occurred.
func (r *Reader) eachRecord(ctx context.Context, c *chainFiles, pieces []listedPiece, visit func(*Record) error) (Name, error) {
	var fetchers sync.WaitGroup
	defer fetchers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var queue []*pieceFetch // begins with piece i
	decoding := 0
	for i, piece := range pieces {
		r.setActivity("replaying %q: piece %d of %d, at %s", c.Member, i+1, len(pieces), r.format(piece.to()))
		for len(queue) < min(fetchAhead, len(pieces)-i) {
			n, f := c.nameOf(pieces[i+len(queue)]), &pieceFetch{mayDecode: make(chan struct{}), done: make(chan struct{})}
			queue = append(queue, f)
			fetchers.Go(func() { r.fetch(ctx, n, f) })
		}
		for ; decoding < min(i+decodeAhead, len(pieces)); decoding++ {
			close(queue[decoding-i].mayDecode)
		}
		got := queue[0]
		queue = slices.Delete(queue, 0, 1)
		<-got.done
		for j := 0; j < len(got.records) && got.err == nil; j++ {
			got.err = visit(&got.records[j])
		}
		if got.err != nil {
			return c.nameOf(piece), got.err
		}
	}
	return Name{}, nil
}

func (r *Reader) fetch(ctx context.Context, n Name, f *pieceFetch) {
	defer close(f.done)
	f.err = r.read(ctx, n, func(content io.Reader) error {
		head, err := io.ReadAll(io.LimitReader(content, fetchAheadBytes))
		if err != nil {
			return err
		}
		select {
		case <-f.mayDecode:
			f.records, err = ReadPiece(io.MultiReader(bytes.NewReader(head), content), n)
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	})
}

// read passes the decrypted content of a file to decode.
func (r *Reader) read(ctx context.Context, n Name, decode func(io.Reader) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	file, err := r.Target.Get(ctx, n.String())
	if errors.Is(err, fs.ErrNotExist) {
		return errMissing
	} else if err != nil {
		return unreadableError{err}
	}
	defer func() { _ = file.Close() }() // it was only read
	raw := &observedReader{r: file}
	if n.Base {
		raw.progress = func(bytes int64) { r.setActivity("loading a base of %q: %d MiB", n.Member, bytes>>20) }
	}
	content, _, err := r.Identities.Decrypt(raw)
	if err == nil {
		err = decode(content)
	} else if !errors.Is(err, agefile.ErrNoIdentity) && !isLost(err) {
		err = unreadableError{err}
	}
	if err != nil && raw.failure != nil {
		return unreadableError{raw.failure}
	}
	return err
}

// observedReader remembers its failure, which a decoder may take for damage.
type observedReader struct {
	r        io.Reader
	progress func(bytes int64) // may be nil
	bytes    int64
	failure  error
}

func (o *observedReader) Read(p []byte) (int, error) {
	n, err := o.r.Read(p)
	if err != nil && err != io.EOF { // a wrapped EOF is a failure
		o.failure = err
	}
	if o.bytes += int64(n); o.progress != nil {
		o.progress(o.bytes)
	}
	return n, err
}

// isLost reports whether a file is missing or damaged. No other fault is a reason to settle for an earlier moment.
func isLost(err error) bool {
	return errors.Is(err, errMissing) || errors.Is(err, ErrDamaged) || errors.Is(err, agefile.ErrDamaged)
}
