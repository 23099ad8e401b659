package replicated

import (
	"io"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// Base is the methods of a *Store, which explains them. A state machine holds this interface, for the reason that
// mvcc.Versions gives.
type Base interface {
	Open() error
	Close() error
	Closing() <-chan struct{}
	Interrupted(stop <-chan struct{}) func() error
	Go(work func())
	Inspect(read func() error) error

	Applied() uint64
	BeginEntry(raftIndex uint64) error
	EndEntry()

	Lineage() string
	StartLineage(lineage string) error
	Snapshot() (*Snapshot, error)
	CheckSnapshot(r io.Reader) (raftIndex uint64, err error)
	Restore(r io.Reader, stop <-chan struct{}) error

	TrimHistory(v *mvcc.View, h *mvcc.Bounds, keep int, staged []mvcc.Mutation) error
	ForgetTrim()
	LimitHistory(limit int64, maxIndex func() uint64, stop <-chan struct{}) (dropped int, err error)
	Reclaim(o ReclaimOptions) (dropped int, err error)
	RunCollector(needed func() int64)
	Measure(stop <-chan struct{}) (Sizes, error)
	Sizes() Sizes
	CompactionBytes() int64
	Poll() (ok bool)

	Fail(err error) error
	FailIfDamaged(err error) error
	ClearCorrupt() error
}
