package counter

import (
	"encoding/binary"

	"github.com/witan-kv/witan/internal/envelope"
)

// Codec is the proposal.Codec of a Command: all its fields, eight bytes each.
type Codec struct{}

// Append implements proposal.Codec.
func (Codec) Append(b []byte, cmd Command, id envelope.ID) []byte {
	cmd.ID = id
	b, _ = binary.Append(b, binary.BigEndian, cmd) // fails only for types without a fixed size
	return b
}

// Decode implements proposal.Codec.
func (Codec) Decode(b []byte) (cmd Command, err error) {
	_, err = binary.Decode(b, binary.BigEndian, &cmd)
	return cmd, err
}

// Envelope implements proposal.Codec.
func (Codec) Envelope(cmd *Command) (e envelope.Envelope, hasOperation bool) {
	return cmd.Envelope, cmd.Add != 0 || cmd.Reset != 0
}

// Bare implements proposal.Codec.
func (Codec) Bare(e envelope.Envelope) Command { return Command{Envelope: e} }

// Cost implements proposal.Codec.
func (Codec) Cost(cmd Command) (bytes int, alone bool) { return binary.Size(cmd), false }

// Check implements proposal.Codec.
func (Codec) Check(*Command) error { return nil }
