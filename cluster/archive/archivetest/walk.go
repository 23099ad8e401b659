package archivetest

import (
	"context"
	"slices"
	"strings"
)

// Lister is the part of an archive.Target that Walk needs.
type Lister interface {
	List(ctx context.Context, prefix string) ([]string, error)
}

// Walk returns the files below a folder that parse accepts: first its own, then those of its folders.
// parse is archive.ParseName, which this package cannot import, because the tests in that package use it.
func Walk[Name any](ctx context.Context, t Lister, folder string, parse func(path string) (Name, bool)) ([]Name, error) {
	paths, err := t.List(ctx, folder)
	if err != nil {
		return nil, err
	}
	slices.Sort(paths)
	var files, nested []Name
	for _, path := range paths {
		if n, ok := parse(path); ok {
			files = append(files, n)
		} else if strings.HasSuffix(path, "/") && path != folder {
			below, err := Walk(ctx, t, path, parse)
			if err != nil {
				return nil, err
			}
			nested = append(nested, below...)
		}
	}
	return append(files, nested...), nil
}
