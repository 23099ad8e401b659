package flat

import (
	"encoding/binary"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/store/internal/wire"
)

// HashKV returns a checksum of all keys at a revision, with their values, revisions and leases. 0 means
// the present revision. It is equal on all members. It returns store.ErrStopped once stop is closed.
func (s *Store) HashKV(revision int64, stop <-chan struct{}) (*pb.HashKVResponse, error) {
	var v view
	at, err := s.viewAt(&v, revision)
	if err != nil {
		return nil, err
	}
	defer v.Release()
	var b []byte
	sum := wire.NewHash()
	err = v.walk(at, stop, func(e *entry) error {
		b = appendInts(wire.AppendText(b[:0], e.key), e.create, e.mod, e.version, e.lease)
		_, _ = sum.Write(binary.AppendUvarint(b, uint64(e.size)))
		_, _ = sum.Write(asBytes(e.value))
		return nil
	})
	if err != nil {
		return nil, s.base.FailIfDamaged(err)
	}
	return &pb.HashKVResponse{
		Header: header(v.head.revision()), Hash: sum.Sum32(), CompactRevision: v.head.compacted(), HashRevision: int64(at),
	}, nil
}

// walkPage is the number of records that walk reads at once.
const walkPage = 512

// walk calls each for all keys at a revision, in order and with their values. It holds no iterator
// meanwhile, so each may block.
func (v *view) walk(at uint64, stop <-chan struct{}, each func(*entry) error) error {
	interrupted := v.store.base.Interrupted(stop)
	page := make([]entry, 0, walkPage)
	for rest := allRecords; ; page = page[:0] {
		err := v.scan(rest, at, func(e entry) error {
			if page = append(page, e); len(page) == walkPage {
				return errStop
			}
			return nil
		})
		for i := 0; i < len(page) && err == nil; i++ {
			e := page[i]
			if err = interrupted(); err == nil {
				err = v.load(&e, at)
			}
			if err == nil {
				err = each(&e)
			}
		}
		if err != nil || len(page) < walkPage {
			return err
		}
		rest.Start = recordSpace + page[walkPage-1].key + "\x00"
	}
}
