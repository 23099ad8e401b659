package archive

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strings"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

// A file is a line with its format, and then frames:
//
//	kind (1 byte) | length (4) | checksum (4) | payload | checksum (4)
//
// Each checksum is the CRC-32C of all kinds, lengths and payloads so far. So a length is checked before it
// is used, and frames cannot be swapped or left out. Numbers are little-endian.
const (
	frameName     = 'N' // first: the file's own path, without the suffix of age
	frameBase     = 'B' // a BaseHeader in JSON
	frameSnapshot = 'S' // a part of a store's snapshot; an empty frame ends the snapshot
	frameEntry    = 'E' // time (8), group (1), raft index (8), hash (8), the log entry
	frameUsers    = 'U' // time (8), Users in JSON
	framePack     = 'P' // other frames, compressed; see pack.go
	frameEnd      = 'Z' // last, and empty

	frameHead     = 5 // kind and length
	frameBuffer   = 64 << 10
	maxFrameBytes = 1 << 30
)

// ErrDamaged means that a file is cut off, altered, or not the file that its name says.
var ErrDamaged = errors.New("the file is damaged")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// frameWriter writes one file. It keeps its first error, so finish reports any failure.
type frameWriter struct {
	w    *bufio.Writer
	sum  uint32
	pack []byte // the frames that are not written yet
}

func newFrameWriter(w io.Writer, n Name) *frameWriter {
	f := &frameWriter{w: bufio.NewWriterSize(w, frameBuffer)}
	n.Encrypted = false // a file stays valid after age -d
	_, _ = f.w.WriteString(formats.Archive + "\n")
	f.writeFrame(frameName, []byte(n.String()))
	return f
}

// frame adds a frame whose payload is head and then body.
func (f *frameWriter) frame(kind byte, head, body []byte) error {
	f.pack = append(append(appendHead(f.pack, kind, len(head)+len(body)), head...), body...)
	if len(f.pack) < fullPackBytes {
		return nil
	}
	f.writePack()
	return f.w.Flush()
}

func appendHead(b []byte, kind byte, size int) []byte {
	return binary.LittleEndian.AppendUint32(append(b, kind), uint32(size))
}

func (f *frameWriter) writePack() {
	pack := f.pack
	if f.pack = pack[:0]; len(pack) >= minPackBytes {
		compress(pack, func(compressed []byte) { f.writeFrame(framePack, compressed) })
		return
	}
	for len(pack) > 0 {
		kind, payload, rest, _ := cutFrame(pack) // frame has encoded it
		f.writeFrame(kind, payload)
		pack = rest
	}
}

func (f *frameWriter) writeFrame(kind byte, payload []byte) {
	f.writeChecked(appendHead(f.w.AvailableBuffer(), kind, len(payload)))
	f.writeChecked(payload)
}

func (f *frameWriter) writeChecked(p []byte) {
	f.sum = crc32.Update(f.sum, castagnoli, p)
	_, _ = f.w.Write(p)
	_, _ = f.w.Write(binary.LittleEndian.AppendUint32(f.w.AvailableBuffer(), f.sum))
}

func (f *frameWriter) finish() error {
	f.writePack()
	f.writeFrame(frameEnd, nil)
	return f.w.Flush()
}

// frameReader reads one file.
type frameReader struct {
	r    *bufio.Reader
	sum  uint32
	pack []byte // the frames of the last pack that are not read yet
}

// newFrameReader checks the format of a file, and that it was written under the name n.
func newFrameReader(r io.Reader, n Name) (*frameReader, error) {
	f := &frameReader{r: bufio.NewReader(r)}
	line := make([]byte, len(formats.Archive)+1)
	if err := f.fill(line); err != nil {
		return nil, err
	}
	if format := strings.TrimSuffix(string(line), "\n"); format != formats.Archive && format != formats.ArchivePlain {
		if strings.HasPrefix(format, "witan-archive/") {
			return nil, strictjson.NotUnderstood(fmt.Errorf("the format %q is unknown", format))
		}
		return nil, fmt.Errorf("%w: it does not begin like a file of an archive", ErrDamaged)
	}
	written, err := f.expect(frameName)
	if n.Encrypted = false; err == nil && string(written) != n.String() {
		err = fmt.Errorf("%w: it has the content of %q", ErrDamaged, written)
	}
	return f, err
}

// next returns a verified frame. The caller may keep the payload.
func (f *frameReader) next() (kind byte, payload []byte, err error) {
	if len(f.pack) == 0 {
		if kind, payload, err = f.readFrame(); err != nil || kind != framePack {
			return kind, payload, err
		}
		if f.pack, err = decompress(payload); err != nil {
			return 0, nil, err
		}
	}
	kind, payload, f.pack, err = cutFrame(f.pack)
	return kind, payload, err
}

func (f *frameReader) readFrame() (kind byte, payload []byte, err error) {
	head, err := f.checked(frameHead)
	if err != nil {
		return 0, nil, err
	}
	kind, size := head[0], binary.LittleEndian.Uint32(head[1:])
	if size > maxFrameBytes {
		return 0, nil, badFrame(kind)
	}
	if payload, err = f.checked(int(size)); err != nil || kind != frameEnd {
		return kind, payload, err
	}
	if _, err = f.r.ReadByte(); err == nil {
		err = fmt.Errorf("%w: data follows its end", ErrDamaged)
	} else if errors.Is(err, io.EOF) {
		err = nil
	}
	return kind, nil, err
}

func (f *frameReader) expect(want byte) ([]byte, error) {
	kind, payload, err := f.next()
	if err == nil && kind != want {
		return nil, badFrame(kind)
	}
	return payload, err
}

// checked reads size bytes and the checksum after them.
func (f *frameReader) checked(size int) ([]byte, error) {
	b := make([]byte, size+crc32.Size)
	if err := f.fill(b); err != nil {
		return nil, err
	}
	if f.sum = crc32.Update(f.sum, castagnoli, b[:size]); f.sum != binary.LittleEndian.Uint32(b[size:]) {
		return nil, fmt.Errorf("%w: a checksum is wrong", ErrDamaged)
	}
	return b[:size:size], nil
}

func (f *frameReader) fill(b []byte) error {
	_, err := io.ReadFull(f.r, b)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: it is cut off", ErrDamaged)
	}
	return err
}

func badFrame(kind byte) error { return fmt.Errorf("%w: an unexpected frame %q", ErrDamaged, kind) }
