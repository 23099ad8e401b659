package flat

import (
	"cmp"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// stepsBeforeSeek is how many skipped keys a walk steps over before it seeks. A seek costs as much as
// many steps, and most prefixes have few keys.
const stepsBeforeSeek = 32

// Cursor is the key at which a walk stands. It is valid only during the call that gets it.
type Cursor struct {
	view    view
	at      uint64
	entry   entry
	skipped string // the prefix of the records that are left out, or ""
}

// KeyValue returns the key with its revisions and its lease, but without its value. The caller may keep it.
func (c *Cursor) KeyValue() *mvccpb.KeyValue {
	kv := c.entry.fill(new(mvccpb.KeyValue))
	kv.Value = nil
	return kv
}

// Key returns the key. The caller may keep it.
func (c *Cursor) Key() string { return c.entry.key }

// Value reads the value. The caller may keep it, and must not modify it.
func (c *Cursor) Value() ([]byte, error) {
	err := c.view.load(&c.entry, c.at)
	return asBytes(c.entry.value), c.view.store.base.FailIfDamaged(err)
}

// TTL returns the seconds that the key's lease has left now, or -1 if there is no such lease any more.
func (c *Cursor) TTL() (int64, error) {
	lease, err := c.view.store.TimeToLive(&pb.LeaseTimeToLiveRequest{ID: c.entry.lease}, 0)
	return lease.GetTTL(), err
}

// Skip leaves out the further keys that begin with the first n bytes of this one. They are not read.
func (c *Cursor) Skip(n int) { c.skipped = recordSpace + c.entry.key[:n] }

// Walk calls visit for the keys of r's range in key order, until it returns false, and returns the revision
// that it has shown. Of r it uses only the range and the revision. Unlike Range it counts nothing, and reads
// no value unless asked. The revision is pinned throughout, so visit must not block.
func (s *Store) Walk(r *pb.RangeRequest, visit func(*Cursor) bool) (revision int64, err error) {
	if err := CheckRange(r); err != nil {
		return 0, err
	}
	var c Cursor
	if c.at, err = s.viewAt(&c.view, r.Revision); err != nil {
		return 0, err
	}
	defer c.view.Release()
	for rest, seek := recordsOf(r.Key, r.RangeEnd), true; seek && !rest.Empty(); rest.Start = keyrange.Prefix(c.skipped).End {
		if seek, err = c.scan(rest, visit); err != nil {
			return 0, s.base.FailIfDamaged(err)
		}
	}
	return int64(c.at), nil
}

// scan visits the keys in s, and reports whether the walk must go on past the skipped prefix.
func (c *Cursor) scan(s keyrange.Range, visit func(*Cursor) bool) (seek bool, err error) {
	var failed error
	steps := 0
	err = c.view.scanRecords(s, c.at, func(stored string, record mvcc.Version) bool {
		if c.skipped != "" && strings.HasPrefix(stored, c.skipped) {
			steps++
			seek = steps == stepsBeforeSeek
			return !seek
		}
		steps, c.skipped = 0, ""
		failed = c.entry.decode(stored[len(recordSpace):], record)
		return failed == nil && visit(c)
	})
	return seek, cmp.Or(err, failed)
}
