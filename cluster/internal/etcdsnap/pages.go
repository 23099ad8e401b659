package etcdsnap

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
)

// This file checks the pages of a database before bbolt sees them. bbolt trusts every number in a page: it
// reads beyond the file, and follows a cycle until memory or the stack is exhausted, which no recover stops.
// It also passes over a damaged meta page, and so over the last transaction, without a word.

// The layout of bbolt's pages. Its numbers have the byte order of the machine.
const (
	boltMagic   = 0xED0CDAED
	boltVersion = 2

	pageHeaderSize   = 16 // id (8), kind (2), elements (2), further pages (4)
	metaSize         = 64 // magic, version, page size, flags (4 each); root, sequence, free list, pages, transaction, FNV-1a (8 each)
	elementSize      = 16 // of a branch: offset, key length (4 each), child (8); of a leaf: flags, offset, key length, value length
	bucketHeaderSize = 16 // root, sequence (8 each); with root 0, the bucket's only page follows

	branchPage    = 1
	leafPage      = 2
	bucketElement = 1

	minPageSize = 512
	maxPageSize = 16 << 20
	maxDepth    = 40 // a branch has two children at least, so no real tree comes near this
)

var order = binary.NativeEndian

// Begins reports whether head is the beginning of a database of bbolt. It needs 20 bytes.
func Begins(head []byte) bool {
	return len(head) >= pageHeaderSize+4 && order.Uint32(head[pageHeaderSize:]) == boltMagic
}

// meta is the content of one of the first two pages.
type meta struct{ pageSize, root, pages, transaction uint64 }

// currentMeta returns the newer meta page. Both must be intact.
func currentMeta(f io.ReaderAt) (meta, error) {
	first, err := readMeta(f, 0)
	if err != nil {
		return meta{}, err
	}
	second, err := readMeta(f, first.pageSize)
	switch {
	case err != nil:
		return meta{}, err
	case second.pageSize != first.pageSize:
		return meta{}, damaged("it has two sizes of pages")
	case second.transaction > first.transaction:
		return second, nil
	}
	return first, nil
}

func readMeta(f io.ReaderAt, offset uint64) (meta, error) {
	b := make([]byte, metaSize)
	if _, err := f.ReadAt(b, int64(offset+pageHeaderSize)); errors.Is(err, io.EOF) {
		return meta{}, fmt.Errorf("%w in its first pages; it was not written or copied to its end", ErrTruncated)
	} else if err != nil {
		return meta{}, err
	}
	sum := fnv.New64a()
	_, _ = sum.Write(b[:56])
	m := meta{pageSize: uint64(order.Uint32(b[8:])), root: order.Uint64(b[16:]), pages: order.Uint64(b[40:]), transaction: order.Uint64(b[48:])}
	if sum.Sum64() != order.Uint64(b[56:]) || order.Uint32(b) != boltMagic || order.Uint32(b[4:]) != boltVersion ||
		m.pageSize < minPageSize || m.pageSize > maxPageSize {
		return meta{}, damaged("the meta page at byte %d is invalid", offset)
	}
	return m, nil
}

// pageChecker walks the trees of a file that has all of meta.pages.
type pageChecker struct {
	meta
	file    io.ReaderAt
	visited uint64 // pages; more than there are means that some have several parents
}

// place is where in the database a page is.
type place struct {
	depth  int  // 0 for the root of a tree
	inRoot bool // it belongs to the tree whose values are the buckets
}

// checkPages verifies that the buckets are finite trees, and that every key and value lies inside its page.
// It does not enter buckets within buckets, which etcd does not have and nothing here opens.
func checkPages(ctx context.Context, f io.ReaderAt, m meta) error {
	c := pageChecker{meta: m, file: f}
	return c.page(ctx, m.root, place{inRoot: true})
}

func (c *pageChecker) page(ctx context.Context, id uint64, at place) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if id >= c.pages {
		return damaged("it refers to page %d and has only %d", id, c.pages)
	}
	var header [pageHeaderSize]byte
	if _, err := c.file.ReadAt(header[:], int64(id*c.pageSize)); err != nil {
		return err
	}
	span := 1 + uint64(order.Uint32(header[12:]))
	if order.Uint64(header[:]) != id || id+span > c.pages {
		return invalidPage(id)
	}
	if c.visited += span; c.visited > c.pages || at.depth > maxDepth {
		return damaged("its pages do not form a tree at page %d", id)
	}
	p := page{id: id, offset: id * c.pageSize, size: span * c.pageSize}
	return c.content(ctx, p, header[:], at)
}

func invalidPage(id uint64) error { return damaged("page %d is invalid", id) }

// page is a range of the file that begins with a page header.
type page struct {
	id, offset, size uint64
	inline           bool // it is a value inside the page id
}

// content checks the elements of a page and all below them. bbolt writes keys and values behind the elements
// in order and without gaps, so a wrong count or length shows.
func (c *pageChecker) content(ctx context.Context, p page, header []byte, at place) error {
	kind, count := order.Uint16(header[8:]), uint64(order.Uint16(header[10:]))
	end := pageHeaderSize + count*elementSize
	if kind != leafPage && (kind != branchPage || p.inline) || count == 0 && (kind != leafPage || at.depth > 0) || end > p.size {
		return invalidPage(p.id)
	}
	elements := make([]byte, count*elementSize)
	if _, err := c.file.ReadAt(elements, int64(p.offset+pageHeaderSize)); err != nil {
		return err
	}
	for i := range count {
		e := decodeElement(kind, elements[i*elementSize:])
		begin := pageHeaderSize + i*elementSize + e.offset
		if begin != end || e.keySize == 0 || begin+e.keySize+e.valueSize > p.size {
			return invalidPage(p.id)
		}
		end = begin + e.keySize + e.valueSize
		var err error
		switch {
		case kind == branchPage:
			err = c.page(ctx, e.child, place{at.depth + 1, at.inRoot})
		case at.inRoot && (e.flags != bucketElement || e.valueSize < bucketHeaderSize):
			err = invalidPage(p.id)
		case at.inRoot:
			err = c.bucket(ctx, page{id: p.id, offset: p.offset + end - e.valueSize, size: e.valueSize})
		}
		if err != nil {
			return err
		}
	}
	return c.unused(p, end)
}

// unused checks that the zeros which fill a page begin at end. A last value whose length is too short could
// otherwise pass for a message with fewer fields.
func (c *pageChecker) unused(p page, end uint64) error {
	if end == p.size {
		return nil
	}
	var next [1]byte
	if _, err := c.file.ReadAt(next[:], int64(p.offset+end)); err != nil {
		return err
	}
	if next[0] != 0 {
		return invalidPage(p.id)
	}
	return nil
}

// bucket checks the bucket whose header is at the beginning of value.
func (c *pageChecker) bucket(ctx context.Context, value page) error {
	b := make([]byte, min(value.size, bucketHeaderSize+pageHeaderSize))
	if _, err := c.file.ReadAt(b, int64(value.offset)); err != nil {
		return err
	}
	if root := order.Uint64(b); root != 0 {
		return c.page(ctx, root, place{})
	}
	if len(b) < bucketHeaderSize+pageHeaderSize {
		return invalidPage(value.id)
	}
	inline := page{id: value.id, offset: value.offset + bucketHeaderSize, size: value.size - bucketHeaderSize, inline: true}
	return c.content(ctx, inline, b[bucketHeaderSize:], place{})
}

// element describes a key with its value or child. The offset counts from the element itself.
type element struct{ flags, offset, keySize, valueSize, child uint64 }

func decodeElement(kind uint16, b []byte) element {
	word := func(i int) uint64 { return uint64(order.Uint32(b[4*i:])) }
	if kind == branchPage {
		return element{offset: word(0), keySize: word(1), child: order.Uint64(b[8:])}
	}
	return element{flags: word(0), offset: word(1), keySize: word(2), valueSize: word(3)}
}
