package archive

import (
	"context"
	"io"
	"slices"
	"strings"
)

// Target stores files by name, in a directory or in S3. Slashes in a name separate folders, which exist
// while they hold files. A Target is safe for concurrent use.
type Target interface {
	// Save stores the output of write. The name appears only when all data is durable.
	Save(ctx context.Context, name string, write func(io.Writer) error) error
	// Get opens a file as it is stored. The error is fs.ErrNotExist if there is none.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// Stat returns nil if a file exists. It costs less than a listing.
	Stat(ctx context.Context, name string) error
	// List returns the names that begin with prefix, without entering further folders. Those end in a slash.
	List(ctx context.Context, prefix string) ([]string, error)
	Remove(ctx context.Context, name string) error
	// RemoveUnfinished removes the partial data of interrupted saves whose names begin with prefix and are own.
	RemoveUnfinished(ctx context.Context, prefix string, own func(name string) bool) error
	// Path returns the path or URL of a file, for users.
	Path(name string) string
}

// listFolder returns the bases or pieces, and the folders, right below a folder. Both are sorted.
func listFolder(ctx context.Context, t Target, folder string) (files []Name, folders []string, err error) {
	paths, err := t.List(ctx, folder)
	slices.Sort(paths)
	for _, path := range paths {
		if n, ok := ParseName(path); ok {
			files = append(files, n)
		} else if strings.HasSuffix(path, "/") && path != folder { // some tools store a folder as an object
			folders = append(folders, path)
		}
	}
	return files, folders, err
}
