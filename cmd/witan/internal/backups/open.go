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

	"github.com/witan-kv/witan/cmd/witan/internal/s3"
)

// suggestedBackups is how many backups the error lists when an S3 URL names only a prefix.
const suggestedBackups = 10

// timeStamp finds the time in a backup's name.
var timeStamp = regexp.MustCompile(`\d{8}T\d{6}Z`)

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
	names, listErr := location.List(ctx, "")
	urls := newestBackups(names, time.Now(), location.Path)
	if len(urls) == 0 {
		return nil, errors.Join(err, listErr)
	}
	return nil, fmt.Errorf("name one of the backups there; the newest are:\n  %s", strings.Join(urls, "\n  "))
}

// newestBackups returns the URLs of the newest backups among names, of any member or cluster. Those
// that are dated in the future follow with a note, so that they are not taken for the newest.
func newestBackups(names []string, now time.Time, url func(name string) string) []string {
	stamp := timeStamp.FindString
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(stamp(b), stamp(a)) })
	var past, future []string
	for _, name := range names {
		switch created, _ := time.Parse(timeLayout, stamp(name)); {
		case !strings.HasSuffix(name, suffix):
		case created.After(now):
			future = append(future, url(name)+" (dated in the future)")
		default:
			past = append(past, url(name))
		}
	}
	return slices.Concat(past[:min(len(past), suggestedBackups)], future[:min(len(future), suggestedBackups)])
}
