package treefile

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/klauspost/compress/zstd"
)

// The layout of a backup is described in store/backup.go. This second reader
// keeps the storage engine out of witanctl; tests feed it real backups.
const (
	blockBytes    = 512
	blockMagic    = "\x57\x2a\x4d\x18"
	maxChunkBytes = 256 << 20
	flagDir       = 1
	flagTTL       = 2
)

var errDamaged = errors.New("the backup is damaged")

// BackupInfo says what a backup holds.
type BackupInfo struct {
	Format    string `json:"format"`
	ClusterID string `json:"clusterID"`
	Index     uint64 `json:"index"`
	Nodes     int    `json:"nodes"`
	SHA256    string `json:"sha256"` // of all but the last block
}

// ReadBackup calls visit for each node of a backup. The checksum is verified at
// the end, so the nodes may be used only after it has returned without an error.
func ReadBackup(r io.Reader, visit func(Node)) (info BackupInfo, err error) {
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxChunkBytes))
	if err != nil {
		return info, err
	}
	defer decoder.Close()
	hash := sha256.New()
	r = io.TeeReader(r, hash)
	for block := make([]byte, blockBytes); err == nil; {
		sum := hex.EncodeToString(hash.Sum(nil))
		_, err = io.ReadFull(r, block)
		letter, content := block[8], block[9:]
		switch {
		case info.Format == "" && (!bytes.HasPrefix(block, []byte(blockMagic)) || letter != 'H'):
			err = errors.New("not a backup of witan; for a dump use 'witanctl load'")
		case err != nil, letter == 'A': // users and roles are skipped
		case letter == 'C':
			err = readChunk(r, binary.LittleEndian.Uint32(content[8:]), decoder, visit)
		case json.NewDecoder(bytes.NewReader(content)).Decode(&info) != nil, letter == 'E' && info.SHA256 != sum:
			err = errDamaged
		case info.Format != "witan-backup/1" && info.Format != "witan-backup/2":
			err = fmt.Errorf("the format %q needs a newer witanctl", info.Format)
		case letter == 'E':
			return info, nil
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("the backup is cut short")
	}
	return info, err
}

func readChunk(r io.Reader, size uint32, decoder *zstd.Decoder, visit func(Node)) error {
	var frame bytes.Buffer
	if _, err := io.CopyN(&frame, r, int64(size)); err != nil {
		return err
	}
	data, err := decoder.DecodeAll(frame.Bytes(), nil)
	in := chunk{rest: data, damaged: err != nil}
	for len(in.rest) > 0 && !in.damaged {
		visit(in.node())
	}
	if in.damaged {
		return errDamaged
	}
	return nil
}

// chunk is the unread part of a decompressed frame.
type chunk struct {
	rest    []byte
	damaged bool
}

func (c *chunk) node() Node {
	flags := c.number()
	n := Node{Key: c.text(), Dir: flags&flagDir != 0}
	c.number() // created index
	c.number() // modified index
	if flags&flagTTL != 0 {
		n.TTL = max(int64(c.number()/uint64(time.Second)), 1) //nolint:gosec // the quotient fits
		c.number()                                            // expiration
	}
	if !n.Dir {
		n.Value = c.text()
	}
	return n
}

func (c *chunk) number() uint64 {
	v, size := binary.Uvarint(c.rest)
	c.rest, c.damaged = c.rest[max(size, 0):], c.damaged || size <= 0
	return v
}

func (c *chunk) text() string {
	size := c.number()
	if size > uint64(len(c.rest)) {
		size, c.damaged = 0, true
	}
	text := string(c.rest[:size])
	c.rest = c.rest[size:]
	return text
}
