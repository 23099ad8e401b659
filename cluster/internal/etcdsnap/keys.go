package etcdsnap

import (
	"context"
	"encoding/binary"
	"fmt"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/flat"
)

// A revision is stored as two big-endian numbers: itself, and the place of a change within it.
const (
	revisionSize      = 8 + 1 + 8
	revisionSeparator = '_'
	tombstoneMark     = 't' // follows the revision of a deletion
)

// The keys of the meta bucket that have the revision of the last compaction.
const (
	scheduledCompaction = "scheduledCompactRev"
	finishedCompaction  = "finishedCompactRev"
)

func encodeRevision(revision int64, place uint64) []byte {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, revisionSize+1), uint64(revision))
	return binary.BigEndian.AppendUint64(append(b, revisionSeparator), place)
}

func decodeRevision(b []byte) (revision int64, deleted bool, err error) {
	deleted = len(b) == revisionSize+1 && b[revisionSize] == tombstoneMark
	if len(b) != revisionSize && !deleted || b[8] != revisionSeparator || int64(binary.BigEndian.Uint64(b)) < 0 {
		return 0, false, damaged("%.32x is not a revision", b)
	}
	return int64(binary.BigEndian.Uint64(b)), deleted, nil
}

// decode reports whether b is a message with known fields only.
func decode(b []byte, m proto.Message) bool {
	return proto.Unmarshal(b, m) == nil && len(m.ProtoReflect().GetUnknown()) == 0
}

// Read calls lease for each lease, and then key for each key that exists at the snapshot's revision, in
// ascending order. An error of theirs ends the call. It may be called once.
func (s *Snapshot) Read(ctx context.Context, lease func(*backup.Lease) error, key func(*backup.FlatKey) error) error {
	granted := map[int64]bool{}
	err := s.db.scan(ctx, leaseBucket, func(id, value []byte) error {
		l, err := decodeLease(id, value)
		if err != nil {
			return err
		}
		granted[l.ID] = true
		s.Leases++
		return lease(&l)
	})
	if err != nil {
		return err
	}
	latest := newSorter(s.tempDir)
	defer latest.close()
	if err := s.db.scan(ctx, keyBucket, func(at, value []byte) error { return addChange(ctx, latest, at, value) }); err != nil {
		return err
	}
	return latest.each(ctx, func(_ string, value []byte) error {
		k, err := decodeKey(value)
		if err != nil {
			return err
		}
		if k.Lease != 0 && !granted[k.Lease] { // etcd keeps such a key for ever, too
			k.Lease = 0
			s.Detached++
		}
		s.Keys++
		return key(&k)
	})
}

// addChange checks a record of the key bucket, and makes it the latest one of its key. A compaction removes
// records in the order of their revisions, so even an unfinished one never uncovers a deleted version.
func addChange(ctx context.Context, latest *sorter, at, value []byte) error {
	revision, deleted, err := decodeRevision(at)
	if err != nil {
		return err
	}
	if len(value) == 0 && !deleted { // what etcdutl's --bump-revision leaves
		return nil
	}
	var kv mvccpb.KeyValue
	switch {
	case !decode(value, &kv) || len(kv.Key) == 0:
		return damaged("a change at revision %d cannot be read", revision)
	case deleted:
		return latest.set(ctx, string(kv.Key), nil)
	case kv.ModRevision != revision || kv.CreateRevision < 1 || kv.CreateRevision > revision || kv.Version < 1:
		return damaged("the key %.200q has revisions that cannot be at revision %d", kv.Key, revision)
	}
	return latest.set(ctx, string(kv.Key), value)
}

// decodeKey returns the key of a record that addChange has accepted, unless witan cannot hold it.
func decodeKey(value []byte) (backup.FlatKey, error) {
	var kv mvccpb.KeyValue
	if err := proto.Unmarshal(value, &kv); err != nil {
		return backup.FlatKey{}, fmt.Errorf("a temporary file was altered: %w", err)
	}
	if len(kv.Key) > flat.MaxKeyBytes {
		return backup.FlatKey{}, fmt.Errorf("the key that begins with %.100q has %d bytes, and witan's have at most %d; "+
			"delete such keys in etcd, and save a new snapshot", kv.Key, len(kv.Key), flat.MaxKeyBytes)
	}
	return backup.FlatKey{
		Key: string(kv.Key), Value: string(kv.Value),
		CreateRevision: kv.CreateRevision, ModRevision: kv.ModRevision, Version: kv.Version, Lease: kv.Lease,
	}, nil
}
