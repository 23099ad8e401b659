package badgerguard

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
)

// garbageCounts is Badger's table of the bytes of garbage that compactions have found in each value log.
type garbageCounts interface {
	MaxDiscard() (log uint32, bytes int64)
	Update(log uint32, added int64) (bytes int64)
}

// countLead is more than compactions can add to a count during one rewrite.
const countLead = 1 << 40

// setGarbage replaces Badger's count of the garbage in a log.
func (d *DB) setGarbage(log valueLog, bytes int64) {
	counts := d.garbageCounts()
	counts.Update(uint32(log), -1) // resets it
	counts.Update(uint32(log), bytes)
}

// countsFile holds the table: pairs of a log's number and its count, 8 bytes each and big-endian,
// ascending and up to a number 0. It has no checksum.
const (
	countsFile = "DISCARD"
	countSize  = 16
)

// dropDamagedCounts removes a table that Badger cannot use: it would panic, or search it for ever.
// The counts are not needed, because RecountValueLog restores them.
func dropDamagedCounts(dir string) error {
	path := filepath.Join(dir, countsFile)
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	table := bufio.NewReader(f) // the file has a megabyte, and nearly all of it lies behind the end
	var last uint64
	for pair := make([]byte, countSize); ; {
		if _, err := io.ReadFull(table, pair); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			break
		} else if err != nil {
			return err
		}
		log, count := binary.BigEndian.Uint64(pair), binary.BigEndian.Uint64(pair[8:])
		if log == 0 {
			return nil
		}
		if log <= last || log > math.MaxUint32 || count > 1024*countLead {
			break
		}
		last = log
	}
	return os.Remove(path)
}
