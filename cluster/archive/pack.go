package archive

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// A pack is a run of frames without their checksums, which would not compress. It is stored with zstd as the payload
// of one frame. So damage is found before anything is decompressed.
const (
	fullPackBytes = 1 << 20
	// Frames of less than minPackBytes in all are stored as they are, so that a quiet member needs no encoder.
	minPackBytes = 1 << 10
)

// decoder is safe for concurrent use. Only invalid options make the constructors of zstd fail.
var decoder, _ = zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxFrameBytes))

type encoder struct {
	*zstd.Encoder
	out bytes.Buffer
}

var encoders = sync.Pool{New: func() any {
	e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
		zstd.WithWindowSize(fullPackBytes), zstd.WithLowerEncoderMem(true))
	return &encoder{Encoder: e}
}}

// compress passes the compressed pack to use, which must not keep it.
func compress(pack []byte, use func([]byte)) {
	e := encoders.Get().(*encoder)
	defer encoders.Put(e)
	e.out.Reset()
	// EncodeAll would create a channel, which tests in simulated time cannot share.
	e.ResetContentSize(&e.out, int64(len(pack)))
	_, _ = e.Write(pack) // a Buffer takes everything
	_ = e.Close()
	use(e.out.Bytes())
}

func decompress(payload []byte) ([]byte, error) {
	pack, err := decoder.DecodeAll(payload, nil)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return pack, nil
}

// cutFrame splits the first frame off a pack.
func cutFrame(pack []byte) (kind byte, payload, rest []byte, err error) {
	if len(pack) < frameHead || pack[0] == frameEnd {
		return 0, nil, nil, badFrame(framePack)
	}
	size, rest := uint64(binary.LittleEndian.Uint32(pack[1:])), pack[frameHead:]
	if size > uint64(len(rest)) {
		return 0, nil, nil, badFrame(framePack)
	}
	return pack[0], rest[:size:size], rest[size:], nil
}
