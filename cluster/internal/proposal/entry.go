package proposal

import (
	"encoding/binary"
	"errors"

	"github.com/witan-kv/witan/internal/stored"
	"github.com/witan-kv/witan/store"
)

// An entry of a key group's log is a sequence of commands. Each is preceded by its length as a
// uvarint.

// appendCommand appends cmd to entry. It encodes into scratch, and returns that buffer for reuse.
func appendCommand(entry, scratch []byte, cmd *store.Command) (newEntry, newScratch []byte) {
	scratch = cmd.AppendTo(scratch[:0])
	if cap(entry) == 0 {
		entry = make([]byte, 0, binary.MaxVarintLen32+len(scratch))
	}
	entry = binary.AppendUvarint(entry, uint64(len(scratch)))
	return append(entry, scratch...), scratch
}

// EncodeEntry returns an entry that holds only cmd.
func EncodeEntry(cmd *store.Command) []byte {
	entry, _ := appendCommand(nil, nil, cmd)
	return entry
}

var errEntry = errors.New("an entry with a broken length")

// DecodeEntry appends the commands of an entry to commands. They share no memory with entry. An
// error wraps stored.ErrNotUnderstood, and comes with the commands decoded so far.
func DecodeEntry(entry []byte, commands []store.Command) ([]store.Command, error) {
	for len(entry) > 0 {
		size, n := binary.Uvarint(entry)
		if n <= 0 || size > uint64(len(entry)-n) {
			return commands, stored.NotUnderstood(errEntry)
		}
		cmd, err := store.Decode(entry[n : n+int(size)])
		if err != nil {
			return commands, stored.NotUnderstood(err)
		}
		commands = append(commands, cmd)
		entry = entry[n+int(size):]
	}
	return commands, nil
}
