package treefile

import "github.com/witan-kv/witan/internal/nested"

// Every reader in this package produces or consumes the values of package nested, so they have short names here.
type (
	value   = nested.Value
	visitor = nested.Visitor
	syntax  = nested.Syntax
)

const (
	null    = nested.Null
	scalar  = nested.Scalar
	mapping = nested.Mapping
	list    = nested.List

	maxNesting = nested.MaxNesting
)

var (
	errEmpty    = nested.ErrEmpty
	errCutShort = nested.ErrCutShort
)

func errorAt(line int, format string, args ...any) error {
	return nested.ErrorAt(line, format, args...)
}

func atLine(line int, err error) error { return nested.AtLine(line, err) }
