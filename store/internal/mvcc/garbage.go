package mvcc

import (
	"bytes"
	"math"
	"math/bits"

	"github.com/dgraph-io/badger/v4"
)

// Garbage says how many bytes of a database become obsolete when the history is cut at an index.
// Bytes are counted before compression. Its resolution halves with each doubling of the distance
// from the frontier.
type Garbage struct {
	Total   int64 // bytes of all entries
	Entries int

	base, frontier uint64
	obsolete       int64     // bytes that are obsolete at base
	byAge          [65]int64 // the others, by bits.Len64 of frontier minus the index at which they are
}

// add counts an entry that no read at index or above can see.
func (g *Garbage) add(index uint64, size int64) {
	switch {
	case index <= g.base:
		g.obsolete += size
	case index <= g.frontier:
		g.byAge[bits.Len64(g.frontier-index)] += size
	}
}

// newest returns the highest index of an age.
func (g *Garbage) newest(age int) uint64 {
	if age == 0 {
		return g.frontier
	}
	return g.frontier - min(1<<(age-1), g.frontier)
}

// Cut returns an index up to which the history must be dropped so that the rest holds at most keep
// bytes, or 0 if it does already.
func (g *Garbage) Cut(keep int64) uint64 {
	for age, size := range g.byAge {
		if keep -= size; keep < 0 {
			return g.newest(age)
		}
	}
	return 0
}

// Below returns an upper estimate of the bytes that are obsolete if index is the lowest that is read.
func (g *Garbage) Below(index uint64) int64 {
	sum := g.obsolete
	if index > g.base {
		for _, size := range g.byAge[bits.Len64(g.frontier-min(index, g.frontier)):] {
			sum += size
		}
	}
	return sum
}

// Garbage reads all entries on disk. base is the lowest index that is still read. It calls
// interrupted regularly, and stops at its first error.
func (v *View) Garbage(base uint64, interrupted func() error) (*Garbage, error) {
	txn := v.db.Guard.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{AllVersions: true})
	defer it.Close()
	g := &Garbage{base: base, frontier: v.frontier}
	var (
		key   []byte
		newer uint64 // index of the previous entry of key
	)
	for it.Rewind(); it.Valid(); it.Next() {
		if g.Entries++; g.Entries%checkInterval == 0 {
			if err := interrupted(); err != nil {
				return nil, err
			}
		}
		item := it.Item()
		size := item.EstimatedSize()
		g.Total += size
		index := max(item.Version(), firstVersion) - firstVersion // 0 for the versions of commits
		switch {
		case item.IsDeletedOrExpired():
			g.add(index, item.KeySize())
		case bytes.Equal(item.Key(), key):
			g.add(newer, size)
		case item.Key()[0] == SpaceHistory:
			end, _ := ParseHistoryKey(string(item.Key()))
			g.add(end, size)
		}
		key, newer = append(key[:0], item.Key()...), index
	}
	return g, v.db.Guard.ReadErr()
}
