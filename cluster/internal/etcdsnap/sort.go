package etcdsnap

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
)

// sorter is an external merge sort that keeps only the last value of each key. An empty value deletes the key.
type sorter struct {
	dir        string
	batchBytes int          // a larger batch becomes a run
	fanIn      int          // so many runs of one level become one of the next
	checkSpace func() error // is called before each write to a run

	batch map[string][]byte
	size  int    // of the batch
	runs  []*run // the oldest first; their levels never rise
}

// entryOverhead is about what an entry of the batch costs beside its bytes.
const entryOverhead = 80

func newSorter(dir string) *sorter {
	return &sorter{dir: dir, batchBytes: 8 << 20, fanIn: 64, checkSpace: func() error { return nil }, batch: map[string][]byte{}}
}

// visitor gets keys in ascending order. The value is valid only in the call.
type visitor func(key string, value []byte) error

// set gives a key a copy of value.
func (s *sorter) set(ctx context.Context, key string, value []byte) error {
	s.batch[key] = slices.Clone(value)
	if s.size += entryOverhead + len(key) + len(value); s.size < s.batchBytes {
		return nil
	}
	return s.spill(ctx)
}

// each visits the keys that are not deleted. It may be called once.
func (s *sorter) each(ctx context.Context, visit visitor) error {
	live := func(key string, value []byte) error {
		if len(value) == 0 {
			return nil
		}
		return visit(key, value)
	}
	if len(s.runs) == 0 {
		return s.visitBatch(live)
	}
	if err := s.spill(ctx); err != nil {
		return err
	}
	return merge(ctx, s.runs, live)
}

func (s *sorter) close() { closeRuns(s.runs) }

func (s *sorter) visitBatch(visit visitor) error {
	for _, key := range slices.Sorted(maps.Keys(s.batch)) {
		if err := visit(key, s.batch[key]); err != nil {
			return err
		}
	}
	return nil
}

// spill turns the batch into a run, and merges runs so that their number stays logarithmic.
func (s *sorter) spill(ctx context.Context) error {
	r, err := s.writeRun(0, s.visitBatch)
	if err != nil {
		return err
	}
	clear(s.batch)
	s.runs, s.size = append(s.runs, r), 0
	for len(s.runs) >= s.fanIn && s.runs[len(s.runs)-s.fanIn].level == r.level {
		older, parts := s.runs[:len(s.runs)-s.fanIn], s.runs[len(s.runs)-s.fanIn:]
		if r, err = s.writeRun(r.level+1, func(add visitor) error { return merge(ctx, parts, add) }); err != nil {
			return err
		}
		closeRuns(parts)
		s.runs = append(older, r)
	}
	return nil
}

// run is a temporary file of sorted records: the lengths of the key and the value (4 bytes each), and both.
type run struct {
	file  *os.File
	level int // how often its records have been merged
}

const runBufferBytes = 16 << 10

// writeRun makes a run of what fill visits.
func (s *sorter) writeRun(level int, fill func(add visitor) error) (*run, error) {
	f, err := TempFile(s.dir)
	if err != nil {
		return nil, err
	}
	w := bufio.NewWriterSize(checkedWriter{f, s.checkSpace}, runBufferBytes)
	err = fill(func(key string, value []byte) error {
		head := binary.LittleEndian.AppendUint32(w.AvailableBuffer(), uint32(len(key)))
		head = binary.LittleEndian.AppendUint32(head, uint32(len(value)))
		_, _ = w.Write(append(head, key...)) // the next write fails too
		_, err := w.Write(value)
		return err
	})
	if err = cmp.Or(err, w.Flush()); err != nil {
		return nil, errors.Join(fmt.Errorf("sort the keys of the snapshot in %s: %w", s.dir, err), f.Close())
	}
	return &run{file: f, level: level}, nil
}

// checkedWriter writes to a file as long as check allows it.
type checkedWriter struct {
	file  *os.File
	check func() error
}

func (w checkedWriter) Write(p []byte) (int, error) {
	if err := w.check(); err != nil {
		return 0, err
	}
	return w.file.Write(p)
}

func closeRuns(runs []*run) {
	for _, r := range runs {
		_ = r.file.Close() // its content is no longer needed
	}
}

// runCursor is a place in a run, between a key and its value. So a merge holds only one value at a time.
type runCursor struct {
	in        *bufio.Reader
	age       int // 0 for the newest run
	key       string
	valueSize int
}

// next reads the next key, once the value has been read. It returns io.EOF at the end.
func (c *runCursor) next() error {
	var head [8]byte
	if _, err := io.ReadFull(c.in, head[:]); err != nil {
		return err
	}
	key := make([]byte, binary.LittleEndian.Uint32(head[:]))
	_, err := io.ReadFull(c.in, key)
	c.key, c.valueSize = string(key), int(binary.LittleEndian.Uint32(head[4:]))
	return err
}

// cursorQueue is sorted by key, and equal keys with the newest first.
type cursorQueue []*runCursor

// advance moves c to its next key and inserts it, unless its run has ended.
func (q *cursorQueue) advance(c *runCursor) error {
	if err := c.next(); errors.Is(err, io.EOF) {
		return nil
	} else if err != nil {
		return err
	}
	i, _ := slices.BinarySearchFunc(*q, c, func(a, b *runCursor) int { return cmp.Or(cmp.Compare(a.key, b.key), a.age-b.age) })
	*q = slices.Insert(*q, i, c)
	return nil
}

// merge visits each key of the runs with its newest value, which may be empty.
func merge(ctx context.Context, runs []*run, visit visitor) error {
	var queue cursorQueue
	for i, r := range runs {
		if _, err := r.file.Seek(0, io.SeekStart); err != nil {
			return err
		}
		in := bufio.NewReaderSize(interruptible{ctx, r.file}, runBufferBytes)
		if err := queue.advance(&runCursor{in: in, age: len(runs) - 1 - i}); err != nil {
			return err
		}
	}
	var value []byte
	for last := ""; len(queue) > 0; { // no key is empty
		c := queue[0]
		queue = slices.Delete(queue, 0, 1)
		value = slices.Grow(value[:0], c.valueSize)[:c.valueSize]
		_, err := io.ReadFull(c.in, value)
		if err == nil && c.key != last {
			last, err = c.key, visit(c.key, value)
		}
		if err == nil {
			err = queue.advance(c)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
