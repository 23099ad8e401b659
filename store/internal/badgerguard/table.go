package badgerguard

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"

	"github.com/dgraph-io/badger/v4/fb"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/y"
	"github.com/klauspost/compress/snappy"

	"github.com/witan-kv/witan/store/internal/wire"
)

// verifyTables verifies the given tables in parallel. It must run before Badger opens them.
// It returns the keys that point into the value log.
//
// If a table is truncated or its index is damaged, Badger panics in its own goroutine, where we
// cannot recover. A block with a wrong checksum is silently treated as the end of the table:
// reads miss its keys, and a compaction makes the loss permanent.
func verifyTables(dir string, all tables) ([]keySpan, error) {
	next := make(chan string)
	errs := make([]error, min(runtime.GOMAXPROCS(0), len(all)))
	pointers := make([][]keySpan, len(errs))
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			for path := range next {
				err := verifyTable(path)
				if err == nil {
					pointers[i], err = appendTablePointers(pointers[i], path)
				}
				errs[i] = errors.Join(errs[i], err)
			}
		})
	}
	for number := range all {
		next <- tablePath(dir, number)
	}
	close(next)
	wg.Wait()
	return slices.Concat(pointers...), errors.Join(errs...)
}

func tablePath(dir string, number uint64) string {
	return filepath.Join(dir, fmt.Sprintf("%06d.sst", number))
}

// verifyTable verifies one table. The file holds the blocks, the index of the blocks, the length
// of the index, its checksum, and the length of the checksum. Lengths are 4 bytes, big-endian.
func verifyTable(path string) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("store: %s: %w", path, err)
		}
	}()
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %w", err, ErrDamaged)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	tail := tableTail{f: f, end: info.Size()}
	sum := parseChecksum(tail.part())
	index := tail.part()
	if tail.err != nil {
		return tail.err
	}
	if len(index) == 0 || y.CalculateChecksum(index, sum.Algo) != sum.Sum {
		return fmt.Errorf("the checksum of its index is wrong: %w", ErrDamaged)
	}
	return verifyBlocks(io.NewSectionReader(f, 0, tail.end), fb.GetRootAsTableIndex(index, 0))
}

// verifyBlocks verifies that the blocks are intact and cover r without gaps.
func verifyBlocks(r *io.SectionReader, index *fb.TableIndex) error {
	in := bufio.NewReaderSize(r, 1<<16)
	var at uint64
	var raw, plain []byte
	var o fb.BlockOffset
	for i := range index.OffsetsLength() {
		if !index.Offsets(&o, i) || uint64(o.Offset()) != at || at+uint64(o.Len()) > uint64(r.Size()) {
			return fmt.Errorf("block %d has a wrong offset or length: %w", i, ErrDamaged)
		}
		raw = slices.Grow(raw[:0], int(o.Len()))[:o.Len()]
		if _, err := io.ReadFull(in, raw); err != nil {
			return err
		}
		var err error
		if plain, err = snappy.Decode(plain[:cap(plain)], raw); err != nil || !validBlock(plain) {
			return fmt.Errorf("the checksum of the block at byte %d is wrong: %w", at, ErrDamaged)
		}
		at += uint64(o.Len())
	}
	if at != uint64(r.Size()) {
		return fmt.Errorf("byte %d belongs to no block: %w", at, ErrDamaged)
	}
	return nil
}

// validBlock verifies a decompressed block, which ends with its checksum and the length of the
// checksum.
func validBlock(b []byte) bool {
	if len(b) < 4 {
		return false
	}
	rest, n := b[:len(b)-4], uint64(binary.BigEndian.Uint32(b[len(b)-4:]))
	if n > uint64(len(rest)) {
		return false
	}
	content, raw := rest[:uint64(len(rest))-n], rest[uint64(len(rest))-n:]
	sum := parseChecksum(raw)
	return y.CalculateChecksum(content, sum.Algo) == sum.Sum
}

// tableTail reads a table from its end.
type tableTail struct {
	f   *os.File
	end int64
	err error
}

// part reads a length and the bytes that precede it, and moves backwards over both.
func (t *tableTail) part() []byte {
	var n [4]byte
	t.read(n[:])
	b := make([]byte, min(int64(binary.BigEndian.Uint32(n[:])), t.end+1))
	t.read(b)
	return b
}

func (t *tableTail) read(b []byte) {
	if t.err != nil {
		return
	}
	if t.end -= int64(len(b)); t.end < 0 {
		t.end, t.err = 0, fmt.Errorf("it is cut off: %w", ErrDamaged)
		return
	}
	_, t.err = t.f.ReadAt(b, t.end)
}

// parseChecksum decodes Badger's Checksum message: field 1 is the algorithm, field 2 the sum. For
// malformed input it returns a checksum that matches no data.
func parseChecksum(b []byte) *pb.Checksum {
	sum := &pb.Checksum{}
	in := wire.NewReader(string(b))
	for in.Rest() != "" && in.Err() == nil {
		switch tag := in.Uvarint(); tag {
		case 1 << 3:
			sum.Algo = pb.Checksum_Algorithm(in.Uvarint())
		case 2 << 3:
			sum.Sum = in.Uvarint()
		default:
			in.Fail()
		}
	}
	if in.Err() != nil || len(b) == 0 || sum.Algo != pb.Checksum_CRC32C && sum.Algo != pb.Checksum_XXHash64 {
		return &pb.Checksum{Sum: ^uint64(0)} // no CRC-32C is that high
	}
	return sum
}
