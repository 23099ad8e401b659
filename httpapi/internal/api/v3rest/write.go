package v3rest

import (
	"net/http"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// put sets the key to the body, and responds with what the key is now, without its value.
func (q *request) put() error {
	r := &pb.PutRequest{Key: q.key, Value: httpserver.RetainBody(q.r), Lease: q.lease, PrevKv: true}
	var ttl int64
	if q.ttl != 0 {
		lease, err := q.grantLease()
		if err != nil {
			return err
		}
		r.Lease, ttl = lease.ID, lease.TTL
	}
	kv := &mvccpb.KeyValue{Key: q.key, Lease: r.Lease}
	done, err := q.callPut(r)
	if err != nil {
		if q.ttl != 0 && isRejection(err) { // otherwise the key may be on the lease, now or later
			q.releaseLease(kv.Lease)
		}
		return err
	}
	kv.ModRevision = done.Header.Revision
	status := http.StatusCreated
	kv.CreateRevision, kv.Version = kv.ModRevision, 1
	if before := done.PrevKv; before != nil {
		status, kv.CreateRevision, kv.Version = http.StatusOK, before.CreateRevision, before.Version+1
		if before.Lease != kv.Lease {
			q.releaseLease(before.Lease)
		}
	}
	q.setRevision(kv.ModRevision)
	q.describe(kv)
	if ttl != 0 {
		setNumber(q.w.Header(), headerTTL, ttl)
	}
	b := v3http.NewBuffer(nil) // kept whole, because the status may not be 200
	defer b.Release()
	b.Text("{")
	encodeFields(b, kv, false)
	encodeNumber(b, `,"ttl":`, ttl)
	b.Text("}\n")
	reply.Document(q.w, status, b.B)
	return nil
}

func (q *request) callPut(r *pb.PutRequest) (*pb.PutResponse, error) {
	compare := q.condition.compare(q.key)
	if compare == nil {
		return call(q.ctx, q.Server, pb.KV_Put_FullMethodName, q.kv.Put, r)
	}
	done, err := q.callIf(compare, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: r}})
	return done.GetResponsePut(), err
}

// delete removes the key, or all keys that have the prefix, and responds with their number.
func (q *request) delete() error {
	r := &pb.DeleteRangeRequest{PrevKv: !q.prefix}
	r.Key, r.RangeEnd = q.keys()
	done, err := q.callDelete(r)
	if err != nil {
		return err
	}
	if done.Deleted == 0 && !q.prefix {
		q.setRevision(done.Header.Revision)
		return notFound()
	}
	for _, before := range done.PrevKvs {
		q.releaseLease(before.Lease)
	}
	q.respondWithNumber(done.Header.Revision, "deleted", done.Deleted)
	return nil
}

func (q *request) callDelete(r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	compare := q.condition.compare(q.key)
	if compare == nil {
		return call(q.ctx, q.Server, pb.KV_DeleteRange_FullMethodName, q.kv.DeleteRange, r)
	}
	done, err := q.callIf(compare, &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}})
	return done.GetResponseDeleteRange(), err
}

// callIf does a write if compare holds. If not, the response gets the headers of the key as it is.
func (q *request) callIf(compare *pb.Compare, write *pb.RequestOp) (*pb.ResponseOp, error) {
	read := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: q.key}}}
	done, err := call(q.ctx, q.Server, pb.KV_Txn_FullMethodName, q.kv.Txn,
		&pb.TxnRequest{Compare: []*pb.Compare{compare}, Success: []*pb.RequestOp{write}, Failure: []*pb.RequestOp{read}})
	if err != nil {
		return nil, err
	}
	if done.Succeeded {
		return done.Responses[0], nil
	}
	q.setRevision(done.Header.Revision)
	found := done.Responses[0].GetResponseRange().Kvs
	switch {
	case len(found) == 0 && q.op == opDelete:
		return nil, notFound() // as without the condition (RFC 9110 §13.2.1)
	case len(found) == 0:
		return nil, conditionFailed("the key does not exist, so If-Match fails")
	}
	q.describe(found[0])
	if q.condition.match == nil {
		return nil, conditionFailed("the key exists, so If-None-Match fails")
	}
	return nil, changed(found[0])
}

func changed(kv *mvccpb.KeyValue) error {
	return conditionFailed("the key's modRevision is %d, so If-Match fails", kv.ModRevision)
}
