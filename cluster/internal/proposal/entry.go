package proposal

import (
	"encoding/binary"
	"errors"
	"slices"
	"sync"

	"github.com/witan-kv/witan/internal/util/strictjson"
	"github.com/witan-kv/witan/store/envelope"
)

// An entry of the log is a sequence of commands. Each is preceded by its length as a
// uvarint.

// appendCommand appends cmd to entry. size is its Cost. It encodes in place, and moves the encoding
// only if its length needs another number of bytes than size suggests.
func appendCommand[C any](codec Codec[C], entry []byte, cmd *C, id envelope.ID, size int) []byte {
	const usualRest = 64 // bytes of a command beside those that Cost counts
	var room [binary.MaxVarintLen64]byte
	begin := len(entry)
	entry = binary.AppendUvarint(slices.Grow(entry, size+2*usualRest), uint64(size+usualRest))
	end := len(entry)
	entry = codec.Append(entry, *cmd, id)
	length := binary.AppendUvarint(room[:0], uint64(len(entry)-end))
	if len(length) != end-begin {
		return slices.Replace(entry, begin, end, length...)
	}
	copy(entry[begin:], length)
	return entry
}

// entryBuffer holds an entry until it is no longer sent. Dragonboat makes its own copy.
type entryBuffer struct{ bytes []byte }

// maxPooledEntry is the largest buffer that is reused. The pool is emptied by the garbage collector.
const maxPooledEntry = largeInFlight

var entryBuffers = sync.Pool{New: func() any { return new(entryBuffer) }}

func takeEntryBuffer() *entryBuffer { return entryBuffers.Get().(*entryBuffer) }

func (e *entryBuffer) release() {
	if cap(e.bytes) <= maxPooledEntry {
		e.bytes = e.bytes[:0]
		entryBuffers.Put(e)
	}
}

var errEntry = errors.New("an entry with a broken length")

// DecodeEntry appends the commands of an entry to commands. They may refer to entry, which must
// not be changed afterwards. An error wraps strictjson.ErrNotUnderstood, and comes with the commands
// decoded so far.
func DecodeEntry[C any](codec Codec[C], entry []byte, commands []C) ([]C, error) {
	for len(entry) > 0 {
		size, n := binary.Uvarint(entry)
		if n <= 0 || size > uint64(len(entry)-n) {
			return commands, strictjson.NotUnderstood(errEntry)
		}
		cmd, err := codec.Decode(entry[n : n+int(size)])
		if err != nil {
			return commands, strictjson.NotUnderstood(err)
		}
		commands = append(commands, cmd)
		entry = entry[n+int(size):]
	}
	return commands, nil
}
