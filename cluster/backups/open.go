package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/internal/util/localpath"
	"github.com/witan-kv/witan/internal/util/s3"
)

// suggestedBackups is how many backups the error lists when an S3 URL names only a prefix.
const suggestedBackups = 10

// timeStamp finds the time in a backup's name.
var timeStamp = regexp.MustCompile(`\d{8}T\d{6}Z`)

// Open opens a backup for reading. from is a path, an S3 URL, or "-" for standard input. An encrypted
// backup is decrypted with an identity from one of the files. A regular file that is not encrypted
// is returned as an *os.File at offset 0, so that a snapshot of etcd can be read in place.
func Open(ctx context.Context, from string, identityFiles ...string) (io.ReadCloser, error) {
	raw, err := openRaw(ctx, from)
	if err != nil {
		return nil, err
	}
	content, wasEncrypted, err := agefile.Decrypt(raw, identityFiles)
	if err != nil {
		_ = raw.Close() // it was only read
		return nil, err
	}
	if !wasEncrypted && rewind(raw) {
		return raw, nil
	}
	return stream{content, raw, wasEncrypted}, nil
}

// stream is a backup that can be read only once.
type stream struct {
	io.Reader
	io.Closer
	wasEncrypted bool
}

// WasEncrypted reports whether Open has decrypted r.
func WasEncrypted(r io.Reader) bool {
	s, ok := r.(stream)
	return ok && s.wasEncrypted
}

// rewind reports whether r is a regular file, and then puts it back to its beginning.
func rewind(r io.Reader) bool {
	f, ok := r.(*os.File)
	if !ok {
		return false
	}
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return false
	}
	_, err := f.Seek(0, io.SeekStart)
	return err == nil
}

// openRaw opens a backup as it is stored.
func openRaw(ctx context.Context, from string) (io.ReadCloser, error) {
	if from == "-" {
		return interruptibleStdin(ctx), nil
	}
	if !s3.IsURL(from) {
		if err := checkLocal(from); err != nil {
			return nil, err
		}
		return os.Open(from)
	}
	location, err := s3.Parse(from)
	if err != nil {
		return nil, err
	}
	r, err := location.Open(ctx)
	if !errors.Is(err, fs.ErrNotExist) {
		return r, err
	}
	// Do not pick the newest backup: all members must be restored from the same one, and the newest
	// may already contain the damage.
	names, listErr := location.List(ctx, "")
	urls := newestBackups(names, time.Now(), location.Path)
	if len(urls) == 0 {
		return nil, errors.Join(err, listErr)
	}
	return nil, fmt.Errorf("name one of the backups there; the newest are:\n  %s", strings.Join(urls, "\n  "))
}

// checkLocal rejects a source that is a URL, but not of S3.
func checkLocal(from string) error {
	if err := localpath.Check(from); err != nil {
		return fmt.Errorf("%w, or an s3:// URL", err)
	}
	return nil
}

// interruptibleStdin returns standard input as a stream that fails when ctx ends, even while no data arrives.
func interruptibleStdin(ctx context.Context) io.ReadCloser {
	r, w := io.Pipe()
	go func() {
		_, err := io.Copy(w, os.Stdin)
		w.CloseWithError(err)
	}()
	context.AfterFunc(ctx, func() { w.CloseWithError(context.Cause(ctx)) })
	return r
}

// newestBackups returns the URLs of the newest backups among names, of any member or cluster. Those
// that are dated in the future follow with a note, so that they are not taken for the newest.
func newestBackups(names []string, now time.Time, url func(name string) string) []string {
	stamp := timeStamp.FindString
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(stamp(b), stamp(a)) })
	var past, future []string
	for _, name := range names {
		_, isBackup := cutSuffix(name)
		switch created, _ := time.Parse(timeLayout, stamp(name)); {
		case !isBackup:
		case created.After(now):
			future = append(future, url(name)+" (dated in the future)")
		default:
			past = append(past, url(name))
		}
	}
	return slices.Concat(past[:min(len(past), suggestedBackups)], future[:min(len(future), suggestedBackups)])
}
