package mvcc

import "context"

// Versions is what a state machine uses of its *Engine, which explains the methods.
//
// A machine's struct holds this interface and not the Engine. The compiler builds the methods of every generic type
// that it reaches through a struct's fields again in each package that uses the struct, and that is most of witan.
type Versions[H Head] interface {
	Head() H
	Checkpoint() Checkpoint[H]
	View(low uint64) (View, H, error)
	HistoryView() (View, H, error)
	WriterView() (View, H)
	DB() *DB
	Hold() (db *DB, release func(), err error)

	Publish(mutations []Mutation, head H)
	PublishPurge(keys []string, index uint64)
	SetHead(head H)

	Flush()
	Sync() error
	Busy() bool
	WaitForBacklog(ctx context.Context) error
	SimulatePowerCut(keep func() bool) error

	Failed() <-chan struct{}
	Err() error
}
