package peer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"sync"
)

// A frame is a kind, the length and the CRC-32C of its payload, and the payload.
const (
	frameMessages byte = 1 // a raftpb.MessageBatch
	frameChunk    byte = 2 // a raftpb.Chunk of a snapshot
	framePost     byte = 3 // a shard as a uvarint, and a post
	frameLead     byte = 4 // a shard and the term in which the sender leads it, 64 bits each
	framePing     byte = 5 // nothing; it only asks for a keepalive
	framePoll     byte = 6 // a pollMessage as JSON
	frameAnswer   byte = 7 // the same

	frameHeader = 9

	// maxFrame is above the largest batch Dragonboat makes: 64 MiB of
	// messages and one entry more, where an entry is a command of a few MiB.
	maxFrame = 128 << 20

	// smallFrame is the largest frame that is not charged to the frameBudget.
	smallFrame = 1 << 20
	// largeFrames is the total size of the large frames that may be received at the same time.
	largeFrames = 2 * maxFrame
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	errFrameTooBig  = errors.New("peer: a frame is larger than any this cluster sends")
	errFrameCorrupt = errors.New("peer: a frame's checksum is wrong")
	errFrameBudget  = errors.New("peer: unfinished frames take all the room there is")
)

// putFrameHeader fills the first frameHeader bytes of b, whose payload follows.
func putFrameHeader(b []byte, kind byte) {
	payload := b[frameHeader:]
	b[0] = kind
	binary.BigEndian.PutUint32(b[1:], uint32(len(payload)))
	binary.BigEndian.PutUint32(b[5:], crc32.Checksum(payload, castagnoli))
}

func newFrame(kind byte, payload []byte) []byte {
	frame := append(make([]byte, frameHeader, frameHeader+len(payload)), payload...)
	putFrameHeader(frame, kind)
	return frame
}

// readFrame reads one frame. It allocates memory as the bytes arrive, so a header alone costs
// little. A large frame is charged to budget until it is complete.
func readFrame(r io.Reader, budget *frameBudget) (kind byte, payload []byte, err error) {
	var h [frameHeader]byte
	if _, err := io.ReadFull(r, h[:]); err != nil {
		return 0, nil, err
	}
	size := int(binary.BigEndian.Uint32(h[1:]))
	if size > maxFrame || h[0] == frameChunk && size > maxChunk {
		return 0, nil, errFrameTooBig
	}
	if size > smallFrame {
		if !budget.reserve(size) {
			return 0, nil, errFrameBudget
		}
		defer budget.release(size)
	}
	if payload, err = readPayload(r, size); err != nil {
		return 0, nil, fmt.Errorf("peer: read a frame of %d bytes: %w", size, err)
	}
	if crc32.Checksum(payload, castagnoli) != binary.BigEndian.Uint32(h[5:]) {
		return 0, nil, errFrameCorrupt
	}
	return h[0], payload, nil
}

// readPayload reads size bytes into a new buffer. Buffers cannot be reused, because decoded
// messages point into them.
func readPayload(r io.Reader, size int) ([]byte, error) {
	payload := make([]byte, 0, min(size, smallFrame))
	for {
		n, err := io.ReadFull(r, payload[len(payload):cap(payload)][:min(cap(payload), size)-len(payload)])
		payload = payload[:len(payload)+n]
		if err != nil || len(payload) == size {
			return payload, err
		}
		payload = slices.Grow(payload, min(len(payload), size-len(payload)))
	}
}

// frameBudget limits the memory of incomplete frames, in bytes.
type frameBudget struct {
	mu   sync.Mutex
	left int
}

func (b *frameBudget) reserve(n int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n > b.left {
		return false
	}
	b.left -= n
	return true
}

func (b *frameBudget) release(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.left += n
}
