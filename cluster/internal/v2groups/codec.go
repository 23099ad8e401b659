package v2groups

import (
	"errors"
	"slices"
	"unsafe"

	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/envelope"
)

// DecodeEntry returns the commands in an entry of a key group's log. They may refer to entry, which
// must not be changed afterwards.
func DecodeEntry(entry []byte) ([]store.Command, error) {
	return proposal.DecodeEntry(codec{}, entry, nil)
}

// CheckEntry is proposal.CheckEntry for an entry of any key group.
func (k *Keyspace) CheckEntry(entry []byte, member, bootCount uint64) error {
	return proposal.CheckEntry(codec{}, entry, member, bootCount, k.Frontier())
}

// codec implements proposal.Codec for the commands of the tree.
type codec struct{}

func (codec) Append(b []byte, cmd store.Command, id envelope.ID) []byte {
	cmd.Origin, cmd.Boot, cmd.Seq, cmd.Settled = id.Origin, id.Boot, id.Seq, id.Settled
	return cmd.AppendTo(b)
}

// Decode copies a command that may share its entry, so that its event does not keep the others in memory.
func (codec) Decode(b []byte) (store.Command, error) {
	if len(b) < proposal.LargeCommand {
		return store.Decode(b)
	}
	return store.DecodeString(unsafe.String(unsafe.SliceData(b), len(b)))
}

func (codec) Envelope(cmd *store.Command) (e envelope.Envelope, hasOperation bool) {
	e.ID = envelope.ID{Origin: cmd.Origin, Boot: cmd.Boot, Seq: cmd.Seq, Settled: cmd.Settled}
	e.Floor, e.Clock, e.Step, e.After = cmd.Floor, cmd.Clock, cmd.Step, cmd.After
	return e, cmd.Op != store.OpAdvance && cmd.Op != store.OpTick
}

func (codec) Bare(e envelope.Envelope) store.Command {
	if e.Step > 0 {
		return store.Command{Op: store.OpAdvance, Floor: e.Floor, Clock: e.Clock, Step: e.Step, After: e.After}
	}
	return store.Command{Op: store.OpTick, Floor: e.Floor}
}

func (codec) Cost(cmd store.Command) (bytes int) { return commandBytes(&cmd) }

const (
	// batchOpBytes is charged for the work of each operation of a store.OpBatch.
	batchOpBytes = 512
	// smallBatchOps is the most operations of a batch that shares a log entry, as those of locks and queues do.
	smallBatchOps = 6
)

// commandBytes estimates the size of a command in the log. A store.OpBatch counts as large unless it
// has only a few operations on single keys, because a short one can be much work for the store.
func commandBytes(cmd *store.Command) int {
	if cmd.Op != store.OpBatch {
		return len(cmd.Value) + len(cmd.PrevValue)
	}
	size := 0
	if len(cmd.Batch) > smallBatchOps || slices.ContainsFunc(cmd.Batch, touchesDir) {
		size = proposal.LargeCommand
	}
	for i := range cmd.Batch {
		size += batchOpBytes + len(cmd.Batch[i].Key.String()) + commandBytes(&cmd.Batch[i])
	}
	return size
}

func touchesDir(op store.Command) bool { return op.Dir || op.Recursive || op.Op == store.OpCheckDir }

func (codec) Check(cmd *store.Command) error {
	if cmd.Old {
		if !cmd.IsDeep() {
			return errors.New("a command of an earlier version")
		}
		return nil
	}
	if rejected := cmd.Check(); rejected != nil {
		return rejected
	}
	return nil
}
