package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/internal/util/s3"
)

// ArchiveTarget returns the directory or the S3 prefix from, for reading. It holds the folder archive.Root,
// or is that folder under any name.
func ArchiveTarget(ctx context.Context, from string) (archive.Target, error) {
	target, err := parseTarget(from)
	if err != nil {
		return nil, err
	}
	if names, err := target.List(ctx, archive.Root); err != nil || len(names) > 0 {
		return target, err
	}
	isRoot, err := archive.IsRoot(ctx, target)
	if isRoot {
		target = rootFolder{target}
	}
	return target, err
}

func parseTarget(from string) (archive.Target, error) {
	if s3.IsURL(from) {
		return s3.Parse(from)
	}
	if err := checkLocal(from); err != nil {
		return nil, err
	}
	info, err := os.Stat(from)
	if err == nil && !info.IsDir() {
		err = fmt.Errorf("%s is a file; an archive is the --backup-dir or --backup-to of a member with --backup-continuous", from)
	}
	// The parent also has the scheduled backups.
	if _, inside := os.Stat(filepath.Join(from, archive.Root)); inside != nil && filepath.Base(from)+"/" == archive.Root {
		from = filepath.Dir(filepath.Clean(from))
	}
	return Dir{Root: from}, err
}

// HasArchive reports whether ArchiveTarget finds the folder of an archive.
func HasArchive(ctx context.Context, from string) bool {
	target, _ := ArchiveTarget(ctx, from)
	if target == nil {
		return false
	}
	names, err := target.List(ctx, archive.Root)
	return len(names) > 0 || errors.Is(err, fs.ErrPermission) // reading it then names the cause
}

// rootFolder lets readers find the files of a Target below archive.Root too.
type rootFolder struct{ archive.Target }

func (f rootFolder) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	return f.Target.Get(ctx, strings.TrimPrefix(name, archive.Root))
}

func (f rootFolder) Path(name string) string {
	return f.Target.Path(strings.TrimPrefix(name, archive.Root))
}

func (f rootFolder) List(ctx context.Context, prefix string) ([]string, error) {
	prefix, inRoot := strings.CutPrefix(prefix, archive.Root)
	names, err := f.Target.List(ctx, prefix)
	for i := 0; inRoot && i < len(names); i++ {
		names[i] = archive.Root + names[i]
	}
	return names, err
}

// namePrefix captures what precedes the index in a backup's name, and in that the member.
var namePrefix = regexp.MustCompile(`^((.*)-[0-9a-f]+-)\d{20}-`)

// NewerThan returns the newest backup that has more than a replay, or "". It considers the scheduled backups among
// names, and the result of ReadManual. Within a founding the index and the revision decide. Failing that it returns a
// later scheduled backup of the same member from another founding.
func NewerThan(got *archive.Replayed, names []string, manual []Manual) (name string, sameFounding bool) {
	var ahead, later []stored
	replayed := stored{index: got.Index, revision: got.Revision}
	for _, b := range manual {
		if b.mayContinue(got) && b.isAheadOf(replayed) {
			ahead = append(ahead, b.stored)
		}
	}
	for _, name := range names {
		m := namePrefix.FindStringSubmatch(name)
		if m == nil {
			continue
		}
		for _, b := range parseNames(m[1], []string{name}) {
			same := b.founding == got.Founding && strings.HasSuffix(m[1], fmt.Sprintf("-%x-", got.ClusterID))
			switch {
			case slices.Contains(names, name+keepSuffix): // from before a set-back
			case same && b.isAheadOf(replayed):
				ahead = append(ahead, b)
			case !same && m[2] == url.PathEscape(got.Member) && b.created.After(got.At):
				later = append(later, b)
			}
		}
	}
	switch {
	case len(ahead) > 0:
		oldestFirst(ahead, time.Now())
		return ahead[len(ahead)-1].name, true
	case len(later) > 0:
		return slices.MaxFunc(later, func(a, b stored) int { return a.created.Compare(b.created) }).name, false
	}
	return "", false
}

// Newest returns the path of the newest backup among names, of any member or cluster, or "" if there is none.
// A note follows the path if the backup is dated in the future.
func Newest(names []string, path func(name string) string) string {
	if paths := newestBackups(names, time.Now(), path); len(paths) > 0 {
		return paths[0]
	}
	return ""
}

// Count returns how many of the names are those of backups.
func Count(names []string) (n int) {
	for _, name := range names {
		if _, ok := cutSuffix(name); ok {
			n++
		}
	}
	return n
}
