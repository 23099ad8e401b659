package offline

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/datadir"
)

// errNoCopy means that a directory could not be examined. Its data may be intact.
var errNoCopy = errors.New("cannot make a temporary copy")

const tempAdvice = " (if space is short, set TMPDIR)"

// copyStopped copies the raft log and the stores of a stopped member, and the identity that load gives. It only
// reads from.
func copyStopped(from, to string, load func(dir string) (*datadir.Identity, error)) (id *datadir.Identity, err error) {
	err = datadir.WhileStopped(from, func() (err error) {
		if id, err = load(from); err != nil {
			return err
		}
		if err := datadir.Create(to); err != nil {
			return err
		}
		names := []string{datadir.RaftDir("")}
		for _, r := range id.StoreReplicas() {
			names = append(names, datadir.StoreDir("", r.Entry))
		}
		for _, name := range names {
			if _, err := os.Stat(filepath.Join(from, name)); errors.Is(err, os.ErrNotExist) {
				continue // opening the copy reports it
			}
			if err := os.CopyFS(filepath.Join(to, name), os.DirFS(filepath.Join(from, name))); err != nil {
				return fmt.Errorf("%w: %w", errNoCopy, err)
			}
		}
		return id.Save(to)
	})
	return id, err
}

// originalPaths makes a text name the operator's files instead of their temporary copies. opened is the data
// directory original, or a copy of it.
func originalPaths(text, opened, original string) string {
	text = strings.ReplaceAll(text, string(filepath.Separator)+cloneDir, "")
	return strings.ReplaceAll(text, opened, original)
}

// originalError is originalPaths for an error, which may be nil.
func originalError(err error, opened, original string) error {
	if err == nil || errors.Is(err, errNoCopy) { // that one is about the copy
		return err
	}
	return rewordedError{err, originalPaths(err.Error(), opened, original)}
}

type rewordedError struct {
	cause error
	text  string
}

func (e rewordedError) Error() string { return e.text }
func (e rewordedError) Unwrap() error { return e.cause }
