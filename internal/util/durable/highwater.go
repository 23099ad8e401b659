package durable

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// HighWater is a file of high-water marks, which say how far a log had grown.
//
// Badger and Pebble treat the first bad record of a log as a write that a crash
// interrupted, and drop the rest without an error. A log that is behind its mark
// has therefore lost data. The caller records a mark after the log is on disk,
// and need not sync it: after a power cut a mark may be too low, but never too
// high. Before it truncates the log, the caller must lower the mark and Sync.
//
// The file is an array of slots. A slot holds the numbers of one mark (8 bytes
// each, little-endian), their CRC-32C, and zeros up to the slot size.
//
// A HighWater is not safe for concurrent use.
type HighWater struct {
	file *os.File
	slot []byte // buffer for encoding
}

// OpenHighWater opens or creates a file with slots of slotSize bytes. A mark of
// n numbers needs 8n + 4 bytes.
func OpenHighWater(path string, slotSize int) (*HighWater, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	return &HighWater{file: f, slot: make([]byte, slotSize)}, nil
}

// Record writes a mark into a slot. It does not sync.
func (h *HighWater) Record(slot int, mark ...uint64) error {
	_, err := h.file.WriteAt(h.encode(mark), int64(slot*len(h.slot)))
	return err
}

// Recorded returns the n numbers of the mark in a slot. A missing or damaged
// slot gives zeros: the loss of a mark is not a loss of data.
func (h *HighWater) Recorded(slot, n int) ([]uint64, error) {
	b := make([]byte, len(h.slot))
	if _, err := h.file.ReadAt(b, int64(slot*len(b))); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	mark := make([]uint64, n)
	for i := range mark {
		mark[i] = binary.LittleEndian.Uint64(b[8*i:])
	}
	if !bytes.Equal(h.encode(mark), b) {
		clear(mark)
	}
	return mark, nil
}

// Sync writes the recorded marks to disk.
func (h *HighWater) Sync() error { return h.file.Sync() }

// Close closes the file. It does not sync.
func (h *HighWater) Close() error { return h.file.Close() }

func (h *HighWater) encode(mark []uint64) []byte {
	clear(h.slot)
	for i, n := range mark {
		binary.LittleEndian.PutUint64(h.slot[8*i:], n)
	}
	end := 8 * len(mark)
	binary.LittleEndian.PutUint32(h.slot[end:], crc32.Checksum(h.slot[:end], castagnoli))
	return h.slot
}
