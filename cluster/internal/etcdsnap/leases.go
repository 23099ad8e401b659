package etcdsnap

import (
	"cmp"
	"encoding/binary"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/witan-kv/witan/store/backup"
)

// The fields of the message of a lease, which is declared only in etcd's server module. All are varints.
const (
	leaseID = 1 + iota
	leaseTTL
	leaseRemaining // 0 without a checkpoint
)

// maxTTL is the longest TTL that etcd grants, in seconds.
const maxTTL = 9_000_000_000

// encodeLease returns a record of the lease bucket. It has no checkpoint: an etcd that makes none itself never clears
// one, and would renew the lease by the time that was left, for ever.
func encodeLease(l *backup.Lease) []byte {
	b := protowire.AppendVarint(protowire.AppendTag(nil, leaseID, protowire.VarintType), uint64(l.ID))
	return protowire.AppendVarint(protowire.AppendTag(b, leaseTTL, protowire.VarintType), uint64(l.TTL))
}

// decodeLease decodes a record of the lease bucket. As in etcd, a lease without a checkpoint begins anew.
func decodeLease(id, value []byte) (backup.Lease, error) {
	field, ok := leaseFields(value)
	if !ok || len(id) != 8 || field[leaseID] != int64(binary.BigEndian.Uint64(id)) || field[leaseID] == 0 ||
		max(field[leaseTTL], field[leaseRemaining]) > maxTTL {
		return backup.Lease{}, damaged("the lease %.32x cannot be read", id)
	}
	ttl := max(field[leaseTTL], 1) // etcd also raises it to its minimum
	left := cmp.Or(max(field[leaseRemaining], 0), ttl)
	return backup.Lease{ID: field[leaseID], TTL: ttl, Left: time.Duration(min(left, ttl)) * time.Second}, nil
}

func leaseFields(b []byte) (field [leaseRemaining + 1]int64, ok bool) {
	for len(b) > 0 {
		number, kind, n := protowire.ConsumeTag(b)
		if n < 0 || kind != protowire.VarintType || number > leaseRemaining {
			return field, false
		}
		v, m := protowire.ConsumeVarint(b[n:])
		if m < 0 {
			return field, false
		}
		field[number], b = int64(v), b[n+m:]
	}
	return field, true
}
