package backups

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/witan-kv/witan/internal/durable"
)

// checkSpaceEvery is the number of bytes written between two checks of the free disk space.
const checkSpaceEvery = 16 << 20

// Dir is a Target in a local directory (--backup-dir).
type Dir struct {
	Root       string
	CheckSpace func(dir string) error // fails if the disk is almost full
}

// Path implements Target.
func (d Dir) Path(name string) string { return filepath.Join(d.Root, name) }

// Remove implements Target.
func (d Dir) Remove(_ context.Context, name string) error { return os.Remove(d.Path(name)) }

// List implements Target.
func (d Dir) List(_ context.Context, prefix string) (names []string, err error) {
	entries, err := os.ReadDir(d.Root)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil // Save creates the directory
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// RemoveUnfinished implements Target.
func (d Dir) RemoveUnfinished(ctx context.Context, prefix string, own func(name string) bool) error {
	names, err := d.List(ctx, prefix)
	for _, name := range names {
		if final, temporary := strings.CutSuffix(name, durable.TempSuffix); temporary && own(final) {
			err = errors.Join(err, d.Remove(ctx, name))
		}
	}
	return err
}

// Save implements Target.
func (d Dir) Save(_ context.Context, name string, write func(io.Writer) error) error {
	if err := os.MkdirAll(d.Root, 0o700); err != nil {
		return err
	}
	if err := d.CheckSpace(d.Root); err != nil {
		return err
	}
	path := d.Path(name)
	f, err := durable.Create(path)
	if err != nil {
		return err
	}
	defer f.Discard()
	if err := write(&spaceCheckingWriter{w: f, check: func() error { return d.CheckSpace(d.Root) }}); err != nil {
		return err
	}
	return f.Commit(path)
}

// spaceCheckingWriter stops writing before the disk is full.
type spaceCheckingWriter struct {
	w     io.Writer
	check func() error
	since int // bytes written since the last check
}

func (c *spaceCheckingWriter) Write(p []byte) (int, error) {
	if c.since += len(p); c.since >= checkSpaceEvery {
		c.since = 0
		if err := c.check(); err != nil {
			return 0, err
		}
	}
	return c.w.Write(p)
}
