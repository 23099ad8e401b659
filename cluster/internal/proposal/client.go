package proposal

import "context"

// Client is what the owner of a group uses of its *Proposer, which explains the methods. Exported structs hold this
// interface, or the compiler would build the generic Proposer again in each package that uses them.
type Client[C, R any] interface {
	Do(ctx context.Context, cmd C) (*Result[R], error)
	Tick(ctx context.Context, floor uint64) error
	Stats() Stats
}
