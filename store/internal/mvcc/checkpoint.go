package mvcc

import (
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/dgraph-io/badger/v4"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store/internal/wire"
)

// Checkpoint is the state at the end of a flush. Its record is written after the versions, and
// declares them complete.
type Checkpoint[H Head] struct {
	Head    H
	Trimmed uint64 // no history segment on disk ends below this index
	Record  []byte // the writer's encoding of the fields above, and of any other state it needs
	Journal string // set only by Engine.CheckpointView
}

// layout is the version of the whole on-disk format. It is stored in the byte before the checkpoint
// record. A database without that byte begins with 1 or 2, and is rejected as too old.
const layout = formats.LayoutHistory

// oldestLayout is the oldest layout that this release reads. The layouts up to the current one
// differ only in what they may contain: lazy removals from 6 on, and the times, users and batches of
// the history from 7 on.
const oldestLayout = formats.LayoutPlain

// errLayout means that a database is intact but has a layout that this release cannot read.
var errLayout = errors.New("the database was written by another version of this program")

// writeCheckpoint writes a checkpoint record. The versions that it covers must be durable already.
// They cannot share its transaction: Badger logs entries of different versions without transaction
// markers and in map order, so a power cut could keep the checkpoint and lose them.
func (d *DB) writeCheckpoint(record []byte) error {
	if err := d.Guard.Commit(checkpointKey, append([]byte{layout}, record...), d.commit+1); err != nil {
		return fmt.Errorf("store: write checkpoint: %w", err)
	}
	d.commit++
	return nil
}

// readCheckpoint returns the newest checkpoint record, or io.EOF if there is none.
func (d *DB) readCheckpoint() (string, error) {
	txn := d.Guard.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	item, err := txn.Get([]byte(checkpointKey))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return "", io.EOF
	}
	if err != nil {
		return "", fmt.Errorf("store: read checkpoint: %w", err)
	}
	d.commit = item.Version()
	record, err := itemValue(item)
	if err != nil {
		return "", err
	}
	if record == "" {
		return "", wire.ErrMalformed
	}
	if record[0] < oldestLayout || record[0] > layout {
		return "", fmt.Errorf("%w: its layout is %d, this version reads %d", errLayout, record[0], layout)
	}
	d.layout = record[0]
	return record[1:], nil
}

// PeekCheckpoint returns the checkpoint record of the closed database in dir, or io.EOF if it has
// none. Unlike OpenDB it accepts a database whose creation was interrupted.
func PeekCheckpoint(dir string, o DBOptions) (string, error) {
	d, err := open(o.Memory.badgerOptions(dir), o)
	if err != nil {
		return "", err
	}
	record, err := d.readCheckpoint()
	if err := d.Close(); err != nil {
		return "", err
	}
	return record, err
}

// Layout returns the layout that the database had when it was opened, and the one that it gets.
func (d *DB) Layout() (found, current int) { return int(d.layout), layout }

// UpgradeLayout rewrites the checkpoint if the database has an older layout, so that older
// releases refuse to open it. It must be called before [Engine.Use].
func (d *DB) UpgradeLayout(record []byte) error {
	if d.layout == layout {
		return nil
	}
	return d.writeCheckpoint(record)
}
