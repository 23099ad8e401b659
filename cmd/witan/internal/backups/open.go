package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witan/internal/s3"
)

// suggestedBackups is how many backups the error lists when an S3 URL names only a prefix.
const suggestedBackups = 10

// Open opens a backup for reading. from is a path, an S3 URL, or "-" for standard input.
func Open(ctx context.Context, from string) (io.ReadCloser, error) {
	if from == "-" {
		return io.NopCloser(os.Stdin), nil
	}
	if !s3.IsURL(from) {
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
	urls, listErr := newestBackups(ctx, location)
	if len(urls) == 0 {
		return nil, errors.Join(err, listErr)
	}
	return nil, fmt.Errorf("name one of the backups there; the newest are:\n  %s", strings.Join(urls, "\n  "))
}

// newestBackups returns the URLs of the scheduled backups of all members below a prefix, newest first.
func newestBackups(ctx context.Context, prefix *s3.Location) (urls []string, err error) {
	names, err := prefix.List(ctx, "")
	stamp := func(name string) string { return name[strings.LastIndexByte(name, '-')+1:] }
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(stamp(b), stamp(a)) })
	for _, name := range names {
		if strings.HasSuffix(name, suffix) && len(urls) < suggestedBackups {
			urls = append(urls, prefix.Path(name))
		}
	}
	return urls, err
}
