package flat

import (
	"cmp"
	"math"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// maxTTL is the longest TTL of a lease in seconds (docs/internals/v3-contract.md §7).
const maxTTL = 9_000_000_000

// deadline returns the reading of the group clock at which a lease ends that has so much time left. It is
// a tick later, because the next advance may cover a tick that has mostly passed.
func deadline(clock int64, left time.Duration) int64 {
	clock += int64(envelope.Tick)
	return clock + min(int64(left), math.MaxInt64-clock)
}

// left is the inverse of deadline, but never negative.
func (l lease) left(clock int64) time.Duration {
	return max(time.Duration(l.deadline-clock)-envelope.Tick, 0)
}

// renew stages a lease with its full TTL.
func (tx *txn) renew(id, ttl int64) {
	tx.leased = append(tx.leased, lease{id: id, ttl: ttl, deadline: deadline(tx.head.clock, time.Duration(ttl)*time.Second)})
}

func (tx *txn) grant(id, ttl int64) error {
	switch {
	case id == 0:
		return rpctypes.ErrGRPCLeaseNotFound
	case ttl > maxTTL:
		return rpctypes.ErrGRPCLeaseTTLTooLarge
	case tx.store.leases.byID[id] != nil:
		return rpctypes.ErrGRPCLeaseExist
	}
	tx.renew(id, max(ttl, 1))
	return nil
}

func (tx *txn) keepAlive(ids []int64) (ttls []int64) {
	ttls = make([]int64, len(ids))
	for i, id := range ids {
		if l := tx.store.leases.byID[id]; l != nil {
			ttls[i] = l.ttl
			tx.renew(id, l.ttl)
		}
	}
	return ttls
}

func (tx *txn) revoke(id int64) error {
	if tx.store.leases.byID[id] == nil {
		return rpctypes.ErrGRPCLeaseNotFound
	}
	tx.endLease(id)
	return nil
}

// endLease stages the end of a lease and of its keys, and returns their number.
func (tx *txn) endLease(id int64) (keys int) {
	var d deletion
	tx.check(tx.scanLease(id, func(indexKey string, size int) bool {
		stored := recordSpace + indexKey[leasePrefixBytes:]
		e := entry{key: stored[len(recordSpace):], size: size}
		if tx.wantsEvent() {
			_, err := tx.get(&e, e.key, tx.head.Frontier)
			tx.check(err)
		}
		d.index = push(d.index, indexKey)
		tx.deleteKey(&d, stored, &e)
		return tx.failure == nil
	}))
	tx.stageDeletion(&d)
	tx.leased = append(tx.leased, lease{id: id})
	return len(d.records)
}

// advance moves the group clock and ends the leases that are due, each in a revision of its own.
// Leases beyond the limit are left for the next advance.
func (tx *txn) advance(e envelope.Envelope) {
	step := envelope.StepAt(e, tx.head.clock, tx.previous)
	if step == 0 {
		return
	}
	tx.next.clock += step
	leases := &tx.store.leases
	due := func() bool { return len(leases.queue) > 0 && leases.queue[0].deadline <= tx.next.clock }
	for work := 0; due() && work < tx.store.limits.expired; {
		if work += max(tx.endLease(leases.queue[0].id), 1); tx.failure != nil {
			return
		}
		tx.commit()
	}
	tx.next.overdue = due()
}

// Clock returns the group clock in nanoseconds and the number of leases. While there are none the clock
// need not run.
func (s *Store) Clock() (now int64, leases int) {
	h := s.engine.Head()
	return h.clock, int(h.leases.count)
}

// Due reports whether an advance to clock would end a lease.
func (s *Store) Due(clock int64) bool {
	s.leases.mu.RLock()
	defer s.leases.mu.RUnlock()
	return len(s.leases.queue) > 0 && s.leases.queue[0].deadline <= clock
}

// Overdue reports whether the last advance has left leases that are due. The next one should come soon.
func (s *Store) Overdue() bool {
	h := s.engine.Head()
	return h.overdue && h.leases.count > 0
}

// TimeToLive describes a lease, with its keys in key order. An unknown one has a TTL of -1.
// The group clock has reached at least the reading clock, which may be 0.
func (s *Store) TimeToLive(r *pb.LeaseTimeToLiveRequest, clock int64) (*pb.LeaseTimeToLiveResponse, error) {
	var (
		v view
		l lease
	)
	s.leases.mu.RLock()
	if q := s.leases.byID[r.GetID()]; q != nil {
		l = q.lease
	}
	_, err := s.viewAt(&v, 0)
	s.leases.mu.RUnlock()
	if err != nil {
		return nil, err
	}
	defer v.Release()
	resp := &pb.LeaseTimeToLiveResponse{Header: header(v.head.revision()), ID: r.GetID(), TTL: -1}
	if l.ttl == 0 {
		return resp, nil
	}
	// Some time has passed since the grant, even if the clock has not moved yet.
	resp.TTL, resp.GrantedTTL = int64((l.left(max(clock, v.head.clock))-1)/time.Second), l.ttl
	if r.GetKeys() {
		err = v.scanLease(l.id, func(indexKey string, _ int) bool {
			resp.Keys = append(resp.Keys, asBytes(indexKey[leasePrefixBytes:]))
			return true
		})
	}
	if err != nil {
		return nil, s.base.FailIfDamaged(err)
	}
	return resp, nil
}

// FirstLeaseKey returns the lowest key of a lease that is not below from, or nil.
func (s *Store) FirstLeaseKey(id int64, from []byte) (key []byte, _ error) {
	var v view
	if _, err := s.viewAt(&v, 0); err != nil {
		return nil, err
	}
	defer v.Release()
	err := v.Scan(leaseKey(id, string(from)), leaseRange(id).End, v.head.Frontier, 0, func(indexKey string, _ mvcc.Version) bool {
		key = []byte(indexKey[leasePrefixBytes:])
		return false
	})
	if err != nil {
		return nil, s.base.FailIfDamaged(err)
	}
	return key, nil
}

// Leases lists all leases, those that end first at the start.
func (s *Store) Leases() *pb.LeaseLeasesResponse {
	s.leases.mu.RLock()
	all, revision := s.leases.all(), s.Revision()
	s.leases.mu.RUnlock()
	slices.SortFunc(all, compareLeases)
	resp := &pb.LeaseLeasesResponse{Header: header(revision), Leases: make([]*pb.LeaseStatus, len(all))}
	room := make([]pb.LeaseStatus, len(all))
	for i, l := range all {
		room[i].ID, resp.Leases[i] = l.id, &room[i]
	}
	return resp
}

// all returns a copy of the leases, in no order.
func (t *leaseTable) all() []lease {
	all := make([]lease, len(t.queue))
	for i, q := range t.queue {
		all[i] = q.lease
	}
	return all
}

// compareLeases is the order in which leases end.
func compareLeases(a, b lease) int {
	return cmp.Or(cmp.Compare(a.deadline, b.deadline), cmp.Compare(a.id, b.id))
}
