package backups

import (
	"context"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/internal/util/durable"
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

// Get implements Target.
func (d Dir) Get(_ context.Context, name string) (io.ReadCloser, error) { return os.Open(d.Path(name)) }

// Stat implements Target.
func (d Dir) Stat(_ context.Context, name string) error {
	_, err := os.Stat(d.Path(name))
	return err
}

// Size implements sizer.
func (d Dir) Size(_ context.Context, name string) (int64, error) {
	info, err := os.Stat(d.Path(name))
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// Remove implements Target. It also removes the folders that become empty.
func (d Dir) Remove(_ context.Context, name string) error {
	err := os.Remove(d.Path(name))
	for folder := path.Dir(name); folder != "." && syscall.Rmdir(d.Path(folder)) == nil; {
		folder = path.Dir(folder)
	}
	return err
}

// List implements Target.
func (d Dir) List(_ context.Context, prefix string) (names []string, err error) {
	folder, _ := path.Split(prefix)
	entries, err := os.ReadDir(d.Path(folder))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil // Save creates the directory
	}
	for _, e := range entries {
		name := folder + e.Name()
		if e.IsDir() {
			name += "/"
		}
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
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
		} else if strings.HasPrefix(name, archive.Root) && strings.HasSuffix(name, "/") {
			err = errors.Join(err, d.RemoveUnfinished(ctx, name, own))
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
	if err := d.makeFolder(path.Dir(name)); err != nil {
		return err
	}
	f, err := durable.Create(d.Path(name))
	if err != nil {
		return err
	}
	defer f.Discard()
	if err := write(&spaceCheckingWriter{w: f, check: func() error { return d.CheckSpace(d.Root) }}); err != nil {
		return err
	}
	return f.Commit(d.Path(name))
}

// makeFolder creates a folder below Root, and its parents, so that they survive a power cut.
func (d Dir) makeFolder(folder string) error {
	if _, err := os.Stat(d.Path(folder)); err == nil || folder == "." {
		return err
	}
	if err := d.makeFolder(path.Dir(folder)); err != nil {
		return err
	}
	if err := os.MkdirAll(d.Path(folder), 0o700); err != nil {
		return err
	}
	return durable.Sync(d.Path(path.Dir(folder)))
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
