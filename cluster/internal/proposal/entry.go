package proposal

import (
	"encoding/binary"
	"errors"

	"github.com/witan-kv/witan/internal/envelope"
	"github.com/witan-kv/witan/internal/stored"
)

// An entry of the log is a sequence of commands. Each is preceded by its length as a
// uvarint.

// appendCommand appends cmd to entry. It encodes into scratch, and returns that buffer for reuse.
func appendCommand[C any](codec Codec[C], entry, scratch []byte, cmd *C, id envelope.ID) (newEntry, newScratch []byte) {
	scratch = codec.Append(scratch[:0], *cmd, id)
	if cap(entry) == 0 {
		entry = make([]byte, 0, binary.MaxVarintLen32+len(scratch))
	}
	entry = binary.AppendUvarint(entry, uint64(len(scratch)))
	return append(entry, scratch...), scratch
}

var errEntry = errors.New("an entry with a broken length")

// DecodeEntry appends the commands of an entry to commands. They share no memory with entry. An
// error wraps stored.ErrNotUnderstood, and comes with the commands decoded so far.
func DecodeEntry[C any](codec Codec[C], entry []byte, commands []C) ([]C, error) {
	for len(entry) > 0 {
		size, n := binary.Uvarint(entry)
		if n <= 0 || size > uint64(len(entry)-n) {
			return commands, stored.NotUnderstood(errEntry)
		}
		cmd, err := codec.Decode(entry[n : n+int(size)])
		if err != nil {
			return commands, stored.NotUnderstood(err)
		}
		commands = append(commands, cmd)
		entry = entry[n+int(size):]
	}
	return commands, nil
}
