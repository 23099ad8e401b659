package buildinfo

import (
	"strconv"
	"strings"
)

// This file has the versions of etcd that witan claims to be. Clients choose their API and its
// features by them (docs/internals/v3-contract.md §11).

// The releases whose APIs witan follows. Clients parse three numbers, so there is no suffix.
const (
	V2 = "2.3.8"
	V3 = "3.7.4"
)

// Series returns the MAJOR.MINOR of a version.
func Series(version string) string {
	parts := strings.SplitN(version, ".", 3)
	return strings.Join(parts[:min(len(parts), 2)], ".")
}

// AtLeast reports whether a version is of the series major.minor or a later one.
func AtLeast(version string, major, minor int) bool {
	first, second, _ := strings.Cut(Series(version), ".")
	x, _ := strconv.Atoi(first) // what is no number counts as 0
	y, _ := strconv.Atoi(second)
	return x > major || x == major && y >= minor
}
