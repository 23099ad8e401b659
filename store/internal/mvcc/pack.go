package mvcc

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/wire"
)

// A flush combines the versions of one key into packs of about 32 KB. A pack is one Badger entry,
// stored at the newest of its versions:
//
//	length value                the newest version
//	distance×2   length value   each older version, newest first
//	distance×2+1                or an older tombstone
//
// Numbers are varints, and a distance is the difference to the previous index. If the newest
// version is a tombstone, it is a separate entry above the pack.
//
// So the version at an index may be inside of a newer entry. Windows bound the search for it. A
// flush is divided into windows of about 1 MB of changes, whose ends are flagged on the history
// segments, and no pack crosses the end of a window. DB.get searches downwards from that end.
//
// Except at the end of a flush, the boundaries of packs and windows depend only on the versions and
// events. This makes the entries of a torn flush harmless. The torn flush began no later than any
// flush that repeats its versions, so its entry for a version reaches at least as far down as the
// later entry. Readers may see either of them.

// pack calls each for the entries that hold the given versions of a key. ends lists the last
// indexes of the flush's windows.
func pack(key string, versions []Version, ends []uint64, each func(badgerguard.Entry) error) error {
	for len(versions) > 0 {
		n := 1
		if len(versions) > 1 {
			n = packLength(versions, ends)
		}
		if err := emitPack(key, versions[:n], each); err != nil {
			return err
		}
		versions = versions[n:]
	}
	return nil
}

// packLength returns how many of the versions are in one pack with the first one.
func packLength(versions []Version, ends []uint64) int {
	end := uint64(math.MaxUint64)
	if i, _ := slices.BinarySearch(ends, versions[0].Index); i < len(ends) {
		end = ends[i]
	}
	n := 1
	for n < len(versions) && versions[n].Index <= end && !versions[n-1].endsPack() && len(versions[n].Value) < segmentBytes {
		n++
	}
	return n
}

// endsPack reports whether v is the last version of its pack. See event.endsSegment.
func (v *Version) endsPack() bool {
	return indexHash(v.Index, segmentBits) < uint64(len(v.Value)+packOverhead)
}

// packOverhead is the approximate size of a packed version beside its value.
const packOverhead = 4

// emitPack calls each for one pack, and for its trailing tombstones.
func emitPack(key string, versions []Version, each func(badgerguard.Entry) error) error {
	n := len(versions)
	for n > 1 && versions[n-1].Tombstone {
		n--
	}
	e := versionEntry(key, versions[n-1])
	if n > 1 {
		e.Value, e.Meta = encodePack(versions[:n]), metaPack
	}
	if err := each(e); err != nil {
		return err
	}
	for _, v := range versions[n:] {
		if err := each(versionEntry(key, v)); err != nil {
			return err
		}
	}
	return nil
}

func encodePack(versions []Version) []byte {
	size := 0
	for i := range versions {
		size += len(versions[i].Value) + 6
	}
	b := make([]byte, 0, size)
	newer := versions[len(versions)-1].Index
	for i, v := range slices.Backward(versions) {
		if i < len(versions)-1 {
			distance := (newer - v.Index) << 1
			if v.Tombstone {
				distance |= 1
			}
			b = binary.AppendUvarint(b, distance)
		}
		if !v.Tombstone {
			b = wire.AppendText(b, v.Value)
		}
		newer = v.Index
	}
	return b
}

// decodePack calls each for the versions of a pack, newest first, until it
// returns false. newest is the index of the first one.
func decodePack(s string, newest uint64, each func(Version) bool) error {
	in := wire.NewReader(s)
	for v := (Version{Index: newest}); ; {
		v.Value = ""
		if !v.Tombstone {
			v.Value = in.Text()
		}
		if in.Err() != nil || !each(v) || in.Rest() == "" {
			return in.Err()
		}
		distance := in.Uvarint()
		if distance>>1 == 0 || distance>>1 > v.Index {
			return wire.ErrMalformed
		}
		v.Index, v.Tombstone = v.Index-distance>>1, distance&1 == 1
	}
}
