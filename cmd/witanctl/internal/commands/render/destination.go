package render

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

const (
	// maxLinks is Linux's limit for symbolic links in one path.
	maxLinks = 40
	// readerPoll is how often a FIFO is tried while nobody reads it.
	readerPoll = 50 * time.Millisecond
)

// descriptorName matches the names of this process's own open files.
var descriptorName = regexp.MustCompile(`^(/dev/std(out|err)|(/dev|/proc/self)/fd/\d+)$`)

// destination is where a rendered file goes.
type destination struct {
	path     string      // without symbolic links, unless it is a stream
	existing fs.FileInfo // nil if there is nothing yet
	stream   bool        // a device, a FIFO or an open descriptor: it is written to, never read or replaced
}

// findDestination follows symbolic links, also one whose target does not exist yet.
func findDestination(path string) (d destination, err error) {
	if d.existing, err = os.Stat(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return d, err
	}
	if d.existing != nil {
		switch d.existing.Mode().Type() {
		case fs.ModeNamedPipe, fs.ModeDevice | fs.ModeCharDevice:
			return destination{path: path, stream: true}, nil
		case fs.ModeDir:
			return d, errors.New("it is a directory; give the name of a file")
		case fs.ModeDevice:
			return d, errors.New("it is a block device; give the name of a file")
		}
	}
	for range maxLinks {
		if descriptorName.MatchString(path) {
			return destination{path: path, stream: true}, nil
		}
		dir, name := filepath.Split(path) // not cleaned: ".." may follow a link
		if dir, err = filepath.EvalSymlinks(cmp.Or(dir, ".")); err != nil {
			return d, fmt.Errorf("its directory must exist: %w", err)
		}
		d.path = filepath.Join(dir, name)
		if path, err = os.Readlink(d.path); err != nil {
			break
		}
		if !filepath.IsAbs(path) {
			path = dir + "/" + path
		}
	}
	if d.existing != nil && !d.existing.Mode().IsRegular() {
		return d, errors.New("it is a socket; give the name of a file")
	}
	return d, nil
}

// overwrite changes the content of a file that cannot be replaced. It takes the
// space for a longer content first, so that a full disk leaves the old one.
func overwrite(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|noFollow, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	kept := min(info.Size(), int64(len(content)))
	if _, err := f.WriteAt(content[kept:], kept); err != nil {
		return errors.Join(err, f.Truncate(info.Size()))
	}
	if _, err := f.WriteAt(content[:kept], 0); err != nil {
		return err
	}
	return cmp.Or(f.Truncate(int64(len(content))), f.Sync())
}

// writeStream writes to a device or a FIFO, and waits for a reader until ctx ends.
func writeStream(ctx context.Context, app *cli.App, path string, content []byte) error {
	// These may be sockets, which cannot be opened, or files with a position of their own.
	switch path {
	case "/dev/stdout", "/dev/fd/1", "/proc/self/fd/1":
		return app.Printf("%s", content)
	case "/dev/stderr", "/dev/fd/2", "/proc/self/fd/2":
		return writeText(app.Stderr, content)
	}
	for {
		f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|syscall.O_NONBLOCK|syscall.O_NOCTTY, 0)
		if err == nil {
			defer context.AfterFunc(ctx, func() { _ = f.Close() })() // a reader may stop reading
			err = cmp.Or(writeText(f, content), f.Close())
			if err != nil && ctx.Err() != nil {
				return context.Cause(ctx)
			}
			return err
		}
		if info, _ := os.Stat(path); !errors.Is(err, syscall.ENXIO) || info == nil || info.Mode().Type() != fs.ModeNamedPipe {
			return err
		}
		if !ctxtime.Sleep(ctx, readerPoll) {
			return context.Cause(ctx)
		}
	}
}

// writeText escapes control characters for a terminal.
func writeText(w io.Writer, content []byte) error {
	// IsTerminal would make a FIFO blocking, so only a character device is asked.
	if f, ok := w.(*os.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode()&fs.ModeCharDevice != 0 && cli.IsTerminal(f) {
			content = []byte(cli.Escape(string(content)))
		}
	}
	_, err := w.Write(content)
	return err
}
