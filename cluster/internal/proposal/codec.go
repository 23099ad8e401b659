package proposal

import "github.com/witan-kv/witan/store/envelope"

// Codec is all that this package knows about the commands C of one kind of group. The methods that
// a write passes take the command by value: a pointer would move it to the heap.
type Codec[C any] interface {
	// Append appends the encoding of cmd with the given id to b.
	Append(b []byte, cmd C, id envelope.ID) []byte
	// Decode is the inverse of Append. The command may refer to b, which is never changed.
	Decode(b []byte) (C, error)

	// Envelope returns the envelope of cmd, and whether there is an operation in it.
	Envelope(cmd *C) (e envelope.Envelope, hasOperation bool)
	// Bare returns a command without an operation. It advances the clock if e has a Step, and
	// otherwise only raises the frontier to the floor.
	Bare(e envelope.Envelope) C

	// Cost estimates the bytes of cmd in the log, and counts its work in the store as bytes too. From
	// LargeCommand on it is throttled.
	Cost(cmd C) (bytes int)
	// Check returns an error for an operation that no member may propose.
	Check(cmd *C) error
}
