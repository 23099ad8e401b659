package v3rest

import (
	"cmp"
	"net/http"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

// read responds with the value of a key and nothing else.
func (q *request) read() error {
	// The limit tells a read of the key "health" from etcdctl's probe, which may get an empty result in place of an error.
	found, err := q.callRange(&pb.RangeRequest{Key: q.key, Limit: 1, Revision: q.revision, Serializable: q.serializable})
	if err != nil {
		return err
	}
	q.setRevision(cmp.Or(q.revision, found.Header.Revision))
	if q.revision != 0 {
		if made := q.services.TimeOf(q.revision); made != "" {
			q.w.Header().Set(headerRevisionTime, made)
		}
	}
	if len(found.Kvs) == 0 {
		return notFound()
	}
	kv, h := found.Kvs[0], q.w.Header()
	q.describe(kv)
	if match := q.condition.match; match != nil && !match.has(kv.ModRevision) {
		return changed(kv)
	}
	if kv.Lease != 0 && q.revision == 0 && !q.serializable { // the time that is left needs a quorum
		lease, err := q.timeToLive(q.leaseContext(), &pb.LeaseTimeToLiveRequest{ID: kv.Lease})
		if err != nil {
			return err
		}
		setNumber(h, headerTTL, max(lease.TTL, 0)) // it may have ended since the read
	}
	rest.ProtectValue(h)
	if q.condition.noneMatch.has(kv.ModRevision) {
		q.w.WriteHeader(http.StatusNotModified)
		return nil
	}
	setNumber(h, reply.HeaderContentLength, int64(len(kv.Value)))
	h.Set(reply.HeaderContentType, rest.ValueContentType(q.r, kv.Value))
	clientconn.ExpectBody(q.r, len(kv.Value))
	q.w.WriteHeader(http.StatusOK)
	reply.Body(q.w, kv.Value)
	return nil
}
