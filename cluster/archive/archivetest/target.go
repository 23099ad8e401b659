// Package archivetest has a target in memory, for tests of archives.
package archivetest

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Fault runs before each request to a Target. It may block until ctx ends, and its error fails the request.
type Fault func(ctx context.Context, name string) error

// Target is an archive.Target in memory. The zero value is empty and works.
type Target struct {
	files sync.Map // name to []byte
	fault atomic.Pointer[Fault]
}

// SetFault replaces the Fault. nil removes it.
func (t *Target) SetFault(f Fault) { t.fault.Store(&f) }

func (t *Target) begin(ctx context.Context, name string) error {
	if f := t.fault.Load(); f != nil && *f != nil {
		return (*f)(ctx, name)
	}
	return ctx.Err()
}

// Save implements archive.Target.
func (t *Target) Save(ctx context.Context, name string, write func(io.Writer) error) error {
	if err := t.begin(ctx, name); err != nil {
		return err
	}
	var b bytes.Buffer
	if err := write(&b); err != nil {
		return err
	}
	t.files.Store(name, b.Bytes())
	return nil
}

// Get implements archive.Target.
func (t *Target) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := t.begin(ctx, name); err != nil {
		return nil, err
	}
	b, ok := t.files.Load(name)
	if !ok {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(bytes.NewReader(b.([]byte))), nil
}

// Stat implements archive.Target.
func (t *Target) Stat(ctx context.Context, name string) error {
	_, err := t.Get(ctx, name)
	return err
}

// List implements archive.Target.
func (t *Target) List(ctx context.Context, prefix string) (names []string, _ error) {
	if err := t.begin(ctx, prefix); err != nil {
		return nil, err
	}
	for name := range t.files.Range {
		if rest, ok := strings.CutPrefix(name.(string), prefix); ok {
			names = append(names, prefix+strings.SplitAfter(rest, "/")[0])
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// Remove implements archive.Target.
func (t *Target) Remove(ctx context.Context, name string) error {
	if err := t.begin(ctx, name); err != nil {
		return err
	}
	t.files.Delete(name)
	return nil
}

// RemoveUnfinished implements archive.Target. A failed Save leaves nothing.
func (*Target) RemoveUnfinished(context.Context, string, func(string) bool) error { return nil }

// Path implements archive.Target.
func (*Target) Path(name string) string { return name }
