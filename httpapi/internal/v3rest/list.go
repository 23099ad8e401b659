package v3rest

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strconv"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/v3http"
)

const (
	// pageBytes is the size of keys and values at which a page ends.
	pageBytes = 4 << 20

	// maxAttempts is how often the first page is tried, if a compaction passes the revision that it chose.
	maxAttempts = 3
)

// count responds with the number of keys that have the prefix.
func (q *request) count() error {
	key, end := q.keys()
	found, err := q.callRange(&pb.RangeRequest{Key: key, RangeEnd: end, Revision: q.revision, Serializable: q.serializable, CountOnly: true})
	if err != nil {
		return err
	}
	q.respondWithNumber(cmp.Or(q.revision, found.Header.Revision), "count", found.Count)
	return nil
}

func (q *request) respondWithNumber(revision int64, name string, n int64) {
	q.setRevision(revision)
	b := v3http.NewBuffer(q.w)
	begin(b, revision)
	b.Text(`,"` + name + `":`)
	b.Int(n)
	b.Text("}\n")
	b.Finish(q.r, http.StatusOK)
}

// list responds with one page of the keys that have the prefix.
func (q *request) list() error {
	p := &page{limit: cmp.Or(q.limit, defaultLimit), share: q.config.Memory.Share()}
	defer p.share.Close()
	err := q.readPage(p)
	for n := 1; n < maxAttempts && q.revision == 0 && errors.Is(err, rpctypes.ErrGRPCCompacted); n++ {
		err = q.readPage(p)
	}
	if err != nil {
		return err
	}
	q.setRevision(p.revision)
	b := v3http.NewBuffer(q.w)
	begin(b, p.revision)
	if p.more {
		next := q.nextQuery(p.revision, "after", string(p.kvs[len(p.kvs)-1].Key))
		q.setNext(next)
		b.Text(`,"next":"` + next + `"`) // it needs no escapes
	}
	b.Text(`,"kvs":[`)
	for i, kv := range p.kvs {
		if i > 0 {
			b.Text(",")
		}
		b.Text("{")
		encodeFields(b, kv, !q.keysOnly)
		b.Text("}")
	}
	b.Text("]}\n")
	b.Finish(q.r, http.StatusOK)
	return nil
}

// nextQuery returns the query of the request, which is known to be valid, with a revision and perhaps
// another name and value.
func (q *request) nextQuery(revision int64, other ...string) string {
	values := url.Values{}
	for name, value := range parseQuery(q.r.URL.RawQuery).values {
		values.Set(name, value)
	}
	values.Set("revision", strconv.FormatInt(revision, 10))
	if len(other) > 0 {
		values.Set(other[0], other[1])
	}
	return "?" + values.Encode()
}

// readPage uses RangeStream and leaves it early. Range would count all remaining keys for each page, and
// has no limit in bytes. A stream names its revision only at its end, so a first call chooses one.
func (q *request) readPage(p *page) error {
	r := &pb.RangeRequest{Revision: q.revision, Serializable: q.serializable, KeysOnly: q.keysOnly}
	if r.Key, r.RangeEnd = q.keys(); len(q.after) > 0 {
		r.Key = append(q.after, 0)
	}
	if r.Revision == 0 {
		now, err := q.callRange(&pb.RangeRequest{Key: r.Key, Serializable: q.serializable, CountOnly: true})
		if err != nil {
			return err
		}
		r.Revision, r.Serializable = now.Header.Revision, true // this member has that revision
	}
	p.revision, p.kvs, p.bytes = r.Revision, nil, 0
	return callStream(q, pb.KV_RangeStream_FullMethodName, r, func(stream grpc.ServerStream, r *pb.RangeRequest) error {
		p.ServerStream = stream
		if err := q.kv.RangeStream(r, p); !p.more {
			return err
		}
		return nil
	})
}

// page collects the chunks of a RangeStream until it is full.
type page struct {
	grpc.ServerStream
	limit int
	share budget.Share

	revision int64
	kvs      []*mvccpb.KeyValue
	bytes    int
	more     bool // a key did not fit
}

var errPageFull = errors.New("the page is full")

func (p *page) Send(chunk *pb.RangeStreamResponse) error {
	for _, kv := range chunk.RangeResponse.GetKvs() {
		if p.more = len(p.kvs) == p.limit || p.bytes >= pageBytes; p.more {
			break
		}
		p.kvs, p.bytes = append(p.kvs, kv), p.bytes+len(kv.Key)+len(kv.Value)
	}
	if need := p.bytes - p.share.Held(); p.bytes > reply.Chunk && need > 0 && !p.share.Take(need) {
		p.more = false
		return budget.ErrExhausted
	}
	if p.more {
		return errPageFull
	}
	return nil
}
