package treefile

import "github.com/witan-kv/witan/internal/flatten"

// Every reader in this package produces or consumes the values of package flatten, so they have short names here.
type (
	value   = flatten.Value
	visitor = flatten.Visitor
	syntax  = flatten.Syntax
)

const (
	null    = flatten.Null
	scalar  = flatten.Scalar
	mapping = flatten.Mapping
	list    = flatten.List

	maxNesting = flatten.MaxNesting
)

var (
	errEmpty    = flatten.ErrEmpty
	errCutShort = flatten.ErrCutShort
)

func errorAt(line int, format string, args ...any) error {
	return flatten.ErrorAt(line, format, args...)
}

func atLine(line int, err error) error { return flatten.AtLine(line, err) }
