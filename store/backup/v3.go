package backup

import (
	"encoding/binary"
	"errors"
	"io"
	"math"
	"time"

	"github.com/witan-kv/witan/store/internal/wire"
)

// This file has the part of a backup that holds the v3 key space, which etcd's v3 API serves.

// Lease is a lease of the v3 key space.
type Lease struct {
	ID   int64         // not 0
	TTL  int64         // as granted, in seconds
	Left time.Duration // until it ends on the group clock
}

// FlatKey is a key of the v3 key space.
type FlatKey struct {
	Key, Value                  string // any bytes; the key is not empty
	CreateRevision, ModRevision int64
	Version                     int64 // the number of puts since its creation
	Lease                       int64 // 0 for none
}

// ErrFlatUnread is returned by Reader.Next for a backup with keys or leases of the v3 API, until
// ReadFlat has read them. So a program that knows only the tree cannot take it for the whole backup.
var ErrFlatUnread = errors.New("store: the backup has keys or leases of the v3 API, which this program does not read")

var errMisplaced = errors.New("store: a backup has leases, flat keys and nodes in this order, and the first two only with Info.HasFlat")

func (l *Lease) appendTo(b []byte) []byte {
	b = binary.AppendVarint(b, l.ID)
	b = binary.AppendUvarint(b, uint64(l.TTL))
	return binary.AppendUvarint(b, uint64(l.Left))
}

// readLease is the inverse of appendTo.
func readLease(in *wire.Reader) (Lease, error) {
	l := Lease{ID: in.Varint(), TTL: int64(in.Uvarint()), Left: time.Duration(in.Uvarint())}
	if l.ID == 0 || l.TTL < 1 || l.TTL > int64(math.MaxInt64/time.Second) || l.Left < 0 {
		in.Fail()
	}
	return l, in.Err()
}

func (k *FlatKey) appendTo(b []byte) []byte {
	b = wire.AppendText(b, k.Key)
	b = binary.AppendUvarint(b, uint64(k.CreateRevision))
	b = binary.AppendUvarint(b, uint64(k.ModRevision-k.CreateRevision))
	b = binary.AppendUvarint(b, uint64(k.Version))
	b = binary.AppendVarint(b, k.Lease)
	return wire.AppendText(b, k.Value)
}

// readV3Key is the inverse of appendTo. The key shares in's memory.
func readV3Key(in *wire.Reader) (FlatKey, error) {
	k := FlatKey{Key: in.Text(), CreateRevision: int64(in.Uvarint())}
	k.ModRevision = k.CreateRevision + int64(in.Uvarint())
	k.Version, k.Lease, k.Value = int64(in.Uvarint()), in.Varint(), in.Text()
	if k.Key == "" || k.CreateRevision < 1 || k.ModRevision < k.CreateRevision || k.Version < 1 {
		in.Fail()
	}
	return k, in.Err()
}

// AddLease appends a lease. All leases come before the first key, in any order.
func (w *Writer) AddLease(l *Lease) error {
	if err := w.enter(blockLeases); err != nil {
		return err
	}
	w.chunk = l.appendTo(w.chunk)
	w.counts.Leases++
	return w.flushIfFull()
}

// AddFlatKey appends a key of the v3 key space. Keys must be ascending, and come before the first node.
func (w *Writer) AddFlatKey(k *FlatKey) error {
	if err := w.enter(blockV3Keys); err != nil {
		return err
	}
	w.chunk = k.appendTo(w.chunk)
	w.counts.FlatKeys++
	return w.flushIfFull()
}

// Leases returns how many leases were read.
func (r *Reader) Leases() uint64 { return r.counts.Leases }

// FlatKeys returns how many keys of the v3 key space were read.
func (r *Reader) FlatKeys() uint64 { return r.counts.FlatKeys }

// ReadFlat calls lease for each lease, and then key for each key of the v3 key space, in ascending
// order. Either may be nil, and an error of theirs ends the call. It must be called once before Next if
// Info.HasFlat is set, and otherwise does nothing.
//
// What it has read can be trusted only after Next has returned io.EOF. The strings of a key share
// memory with its whole chunk.
func (r *Reader) ReadFlat(lease func(*Lease) error, key func(*FlatKey) error) error {
	flat := v3Reader{Reader: r, leases: map[int64]struct{}{}, visitLease: lease, visitKey: key}
	for r.v3Unread {
		err := r.fill()
		switch {
		case errors.Is(err, io.EOF), err == nil && r.section == blockChunk:
			r.v3Unread = false
			return nil
		case err == nil && r.section == blockLeases:
			err = flat.nextLease()
		case err == nil:
			err = flat.nextKey()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// v3Reader is the state of ReadFlat. It checks the records against each other, so even a forged file
// with correct checksums can only produce a valid key space.
type v3Reader struct {
	*Reader
	visitLease func(*Lease) error
	visitKey   func(*FlatKey) error
	leases     map[int64]struct{} // the ids so far
	key        FlatKey            // the last one read
}

func (r *v3Reader) nextLease() error {
	l, err := readLease(&r.chunk)
	if err != nil {
		return r.damaged("lease %d cannot be read", r.counts.Leases+1)
	}
	if _, twice := r.leases[l.ID]; twice {
		return r.damaged("the lease %x is there twice", l.ID)
	}
	r.leases[l.ID] = struct{}{}
	if r.counts.Leases++; r.visitLease == nil {
		return nil
	}
	return r.visitLease(&l)
}

func (r *v3Reader) nextKey() error {
	k, err := readV3Key(&r.chunk)
	switch _, granted := r.leases[k.Lease]; {
	case err != nil:
		return r.damaged("v3 key %d cannot be read", r.counts.FlatKeys+1)
	case k.Key <= r.key.Key:
		return r.damaged("the v3 key %.200q is out of order", k.Key)
	case k.ModRevision > r.info.Revision:
		return r.damaged("the v3 key %.200q was changed at %d, after the backup's revision %d", k.Key, k.ModRevision, r.info.Revision)
	case k.Lease != 0 && !granted:
		return r.damaged("the v3 key %.200q has the unknown lease %x", k.Key, k.Lease)
	}
	r.key = k
	if r.counts.FlatKeys++; r.visitKey == nil {
		return nil
	}
	return r.visitKey(&r.key)
}
