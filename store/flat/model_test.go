package flat

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/store/envelope"
)

// model is the v3 key space in its simplest form: a copy of all keys for each revision.
type model struct {
	states    []state           // by revision
	events    [][]*mvccpb.Event // by revision
	compacted int64
	clock     time.Duration
	leases    map[int64]modelLease

	next   state // during a request
	staged []*mvccpb.Event
}

type state map[string]*mvccpb.KeyValue

type modelLease struct {
	ttl  int64
	ends time.Duration
}

func newModel() *model {
	return &model{states: []state{nil, {}}, events: make([][]*mvccpb.Event, 2), compacted: -1, leases: map[int64]modelLease{}}
}

func (m *model) revision() int64 { return int64(len(m.states) - 1) }

func (m *model) header() *pb.ResponseHeader {
	return header(m.revision() + int64(min(len(m.staged), 1)))
}

// write runs f, and makes a revision of its changes unless it fails.
func (m *model) write(f func() error) error {
	m.next = maps.Clone(m.states[m.revision()])
	err := f()
	if err == nil && len(m.staged) > 0 {
		m.states, m.events = append(m.states, m.next), append(m.events, m.staged)
	}
	m.staged = nil
	return err
}

func within(k, key, end []byte) bool {
	if len(end) == 0 {
		return bytes.Equal(k, key)
	}
	return bytes.Compare(k, key) >= 0 && (string(end) == "\x00" || bytes.Compare(k, end) < 0)
}

func (s state) in(key, end []byte) (kvs []*mvccpb.KeyValue) {
	for _, k := range slices.Sorted(maps.Keys(s)) {
		if within([]byte(k), key, end) {
			kvs = append(kvs, s[k])
		}
	}
	return kvs
}

func (m *model) read(r *pb.RangeRequest, s state) (*pb.RangeResponse, error) {
	switch {
	case r.Revision > m.revision():
		return nil, rpctypes.ErrGRPCFutureRev
	case r.Revision > 0 && r.Revision < m.compacted:
		return nil, rpctypes.ErrGRPCCompacted
	case r.Revision > 0:
		s = m.states[r.Revision]
	}
	kvs := s.in(r.Key, r.RangeEnd)
	resp := &pb.RangeResponse{Header: m.header(), Count: int64(len(kvs))}
	kvs = slices.DeleteFunc(kvs, func(kv *mvccpb.KeyValue) bool {
		return r.CountOnly || kv.ModRevision < r.MinModRevision || kv.ModRevision > cmp.Or(r.MaxModRevision, kv.ModRevision) ||
			kv.CreateRevision < r.MinCreateRevision || kv.CreateRevision > cmp.Or(r.MaxCreateRevision, kv.CreateRevision)
	})
	slices.SortStableFunc(kvs, func(a, b *mvccpb.KeyValue) int {
		if r.SortOrder == pb.RangeRequest_DESCEND {
			a, b = b, a
		}
		return []int{
			bytes.Compare(a.Key, b.Key), int(a.Version - b.Version), int(a.CreateRevision - b.CreateRevision),
			int(a.ModRevision - b.ModRevision), bytes.Compare(a.Value, b.Value),
		}[r.SortTarget]
	})
	if resp.More = r.Limit > 0 && int64(len(kvs)) > r.Limit; resp.More {
		kvs = kvs[:r.Limit]
	}
	for _, kv := range kvs {
		if kv = proto.CloneOf(kv); r.KeysOnly {
			kv.Value = nil
		}
		resp.Kvs = append(resp.Kvs, kv)
	}
	return resp, nil
}

func (m *model) put(r *pb.PutRequest) (*pb.PutResponse, error) {
	old, revision := m.next[string(r.Key)], m.revision()+1
	if _, ok := m.leases[r.Lease]; !ok && r.Lease != 0 {
		return nil, rpctypes.ErrGRPCLeaseNotFound
	}
	if old == nil && (r.IgnoreValue || r.IgnoreLease) {
		return nil, rpctypes.ErrGRPCKeyNotFound
	}
	kv := &mvccpb.KeyValue{
		Key: r.Key, Value: r.Value, Lease: r.Lease,
		CreateRevision: cmp.Or(old.GetCreateRevision(), revision), ModRevision: revision, Version: old.GetVersion() + 1,
	}
	if r.IgnoreValue {
		kv.Value = old.Value
	}
	if r.IgnoreLease {
		kv.Lease = old.Lease
	}
	m.next[string(r.Key)], m.staged = kv, append(m.staged, &mvccpb.Event{Kv: kv, PrevKv: old})
	if !r.PrevKv {
		old = nil
	}
	return &pb.PutResponse{Header: m.header(), PrevKv: old}, nil
}

func (m *model) remove(kv *mvccpb.KeyValue) {
	delete(m.next, string(kv.Key))
	m.staged = append(m.staged, &mvccpb.Event{
		Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: kv.Key, ModRevision: m.revision() + 1}, PrevKv: kv,
	})
}

func (m *model) deleteRange(r *pb.DeleteRangeRequest) *pb.DeleteRangeResponse {
	kvs := m.next.in(r.Key, r.RangeEnd)
	for _, kv := range kvs {
		m.remove(kv)
	}
	resp := &pb.DeleteRangeResponse{Header: m.header(), Deleted: int64(len(kvs))}
	if r.PrevKv {
		resp.PrevKvs = kvs
	}
	return resp
}

func (m *model) holds(c *pb.Compare) bool {
	kvs := m.states[m.revision()].in(c.Key, c.RangeEnd)
	if len(kvs) == 0 && c.Target == pb.Compare_VALUE {
		return false
	} else if len(kvs) == 0 {
		kvs = append(kvs, &mvccpb.KeyValue{})
	}
	return !slices.ContainsFunc(kvs, func(kv *mvccpb.KeyValue) bool {
		order := []int64{
			kv.Version - c.GetVersion(), kv.CreateRevision - c.GetCreateRevision(), kv.ModRevision - c.GetModRevision(),
			int64(bytes.Compare(kv.Value, c.GetValue())), kv.Lease - c.GetLease(),
		}[c.Target]
		return ![]bool{order == 0, order > 0, order < 0, order != 0}[c.Result]
	})
}

// leaves returns the puts and deletions that op may make.
func leaves(op *pb.RequestOp) (all []*pb.RequestOp) {
	if op.GetRequestTxn() == nil {
		return []*pb.RequestOp{op}
	}
	for _, inner := range slices.Concat(op.GetRequestTxn().Success, op.GetRequestTxn().Failure) {
		all = append(all, leaves(inner)...)
	}
	return all
}

func clash(a, b *pb.RequestOp) bool {
	put, del := a.GetRequestPut(), b.GetRequestDeleteRange()
	return put != nil && (bytes.Equal(put.Key, b.GetRequestPut().GetKey()) || del != nil && within(put.Key, del.Key, del.RangeEnd))
}

func hasDuplicate(r *pb.TxnRequest) bool {
	for _, ops := range branches(r) {
		for i, op := range ops {
			if hasDuplicate(op.GetRequestTxn()) {
				return true
			}
			for _, a := range leaves(op) {
				for j, other := range ops {
					if i != j && slices.ContainsFunc(leaves(other), func(b *pb.RequestOp) bool { return clash(a, b) }) {
						return true
					}
				}
			}
		}
	}
	return false
}

func (m *model) txn(r *pb.TxnRequest) (*pb.TxnResponse, error) {
	resp, ops := &pb.TxnResponse{Header: header(0), Succeeded: true}, r.Success
	for _, c := range r.Compare {
		if !m.holds(c) {
			resp.Succeeded, ops = false, r.Failure
		}
	}
	for _, op := range ops {
		var err error
		out := new(pb.ResponseOp)
		switch op := op.Request.(type) {
		case *pb.RequestOp_RequestRange:
			r := new(pb.ResponseOp_ResponseRange)
			r.ResponseRange, err = m.read(op.RequestRange, m.next)
			out.Response = r
		case *pb.RequestOp_RequestPut:
			r := new(pb.ResponseOp_ResponsePut)
			r.ResponsePut, err = m.put(op.RequestPut)
			out.Response = r
		case *pb.RequestOp_RequestDeleteRange:
			out.Response = &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: m.deleteRange(op.RequestDeleteRange)}
		case *pb.RequestOp_RequestTxn:
			r := new(pb.ResponseOp_ResponseTxn)
			r.ResponseTxn, err = m.txn(op.RequestTxn)
			out.Response = r
		}
		if err != nil {
			return nil, err
		}
		resp.Responses = append(resp.Responses, out)
	}
	return resp, nil
}

func (m *model) renew(id, ttl int64) {
	m.leases[id] = modelLease{ttl, m.clock + time.Duration(ttl)*time.Second + envelope.Tick}
}

func (m *model) leasedKeys(id int64) []*mvccpb.KeyValue {
	return slices.DeleteFunc(m.states[m.revision()].in([]byte{0}, []byte{0}), func(kv *mvccpb.KeyValue) bool { return kv.Lease != id })
}

func (m *model) revoke(id int64) (keys int) {
	kvs := m.leasedKeys(id)
	_ = m.write(func() error {
		for _, kv := range kvs {
			m.remove(kv)
		}
		return nil
	})
	delete(m.leases, id)
	return len(kvs)
}

// queue returns the leases in the order in which they end.
func (m *model) queue() []int64 {
	ids := slices.Sorted(maps.Keys(m.leases))
	slices.SortStableFunc(ids, func(a, b int64) int { return cmp.Compare(m.leases[a].ends, m.leases[b].ends) })
	return ids
}

func (m *model) advance(step time.Duration, work int) (overdue bool) {
	m.clock += step
	for _, id := range m.queue() {
		if m.leases[id].ends > m.clock {
			break
		}
		if work <= 0 {
			return true
		}
		work -= max(m.revoke(id), 1)
	}
	return false
}

func (m *model) history(q EventQuery) (events []*mvccpb.Event, err error) {
	if q.From < m.compacted {
		return nil, rpctypes.ErrGRPCCompacted
	}
	for _, e := range slices.Concat(m.events[min(q.From, m.revision()+1):]...) {
		if !q.PrevKV || e.Kv.ModRevision == m.compacted {
			e = &mvccpb.Event{Type: e.Type, Kv: e.Kv}
		}
		if within(e.Kv.Key, q.Key, q.RangeEnd) {
			events = append(events, e)
		}
	}
	return events, nil
}
