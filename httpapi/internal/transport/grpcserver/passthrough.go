package grpcserver

import (
	"encoding/binary"
	"io"

	"google.golang.org/grpc/mem"
)

const (
	// relayPiece is how much of a message is relayed at a time. One that is no longer needs no reservation.
	relayPiece = 32 << 10

	// maxWhole is the longest message that is received before it is sent. A small budget lowers it to an eighth
	// of itself.
	maxWhole = 4 << 20
)

// Receive reads a response of size bytes from another server, if there is memory to hold it. Then the caller
// must send it, and call release. Otherwise m is nil, and the response must be passed on with Relay.
func (c *Call) Receive(from io.Reader, size int) (m *Message, release func(), err error) {
	memory := c.conn.server.config.Memory
	share := memory.Share()
	if size > relayPiece && (int64(size) > min(maxWhole, memory.Limit()/8) || !share.Take(2*size)) { // SendMsg copies it
		return nil, nil, nil
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(from, b); err != nil {
		share.Close()
		return nil, nil, err
	}
	return &Message{Data: mem.BufferSlice{mem.SliceBuffer(b)}}, share.Close, nil
}

// Relay sends a response of size bytes while it reads it, and so holds little of it. After an error the call
// must end, since the client may have a part of the message. readErr is that of from.
func (c *Call) Relay(from io.Reader, size int) (readErr, sendErr error) {
	prefix := binary.BigEndian.AppendUint32([]byte{0}, uint32(size))
	for ; size > 0 && readErr == nil && sendErr == nil; size, prefix = size-relayPiece, nil {
		if err := c.AwaitMemory(); err != nil {
			return nil, err
		}
		piece, b, err := c.buffer(min(size, relayPiece))
		if err != nil {
			return nil, err
		}
		if _, readErr = io.ReadFull(from, b); readErr == nil {
			sendErr = c.writePart(prefix, piece)
		}
		c.free(piece)
	}
	return readErr, sendErr
}
