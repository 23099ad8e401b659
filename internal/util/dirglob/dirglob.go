// Package dirglob finds files below a directory by a pattern. Unlike filepath.Glob, it takes the
// directory's own path literally: users choose that path, and it may contain [, *, ? or \.
package dirglob

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// Glob returns the paths below dir that match pattern, sorted, each beginning with dir. pattern is
// relative to dir, has the syntax of filepath.Match, and may have several levels: "group-*/db-*".
//
// A missing directory has no matches. One that cannot be read is an error, and the matches found
// elsewhere are still returned.
func Glob(dir, pattern string) ([]string, error) {
	if _, err := filepath.Match(pattern, ""); err != nil {
		return nil, err
	}
	var failures []error
	paths := []string{dir}
	for level := range strings.SplitSeq(pattern, "/") {
		var matches []string
		for _, parent := range paths {
			entries, err := os.ReadDir(filepath.Clean(parent))
			if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
				failures = append(failures, err)
			}
			for _, e := range entries {
				if ok, _ := filepath.Match(level, e.Name()); ok { // the pattern is checked above
					matches = append(matches, filepath.Join(parent, e.Name()))
				}
			}
		}
		paths = matches
	}
	return paths, errors.Join(failures...)
}
