package v3rest

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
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
	p := &page{params: &q.params, share: q.config.Memory.Share()}
	defer p.share.Close()
	err := p.share.Read(q.ctx, func() error {
		err := q.readPage(p)
		if err != nil {
			*p = page{params: p.params, share: p.share} // it may wait, and begin again
		}
		return err
	})
	if err != nil {
		return err
	}
	q.setRevision(p.shown)
	b := v3http.NewBuffer(q.w)
	begin(b, p.shown)
	if p.more {
		next := q.nextQuery(p.shown, "after", p.last)
		q.setNext(next)
		b.Text(`,"next":"` + next + `"`) // it needs no escapes
	}
	encodeObjects(b, `,"kvs":`, p.keys, func(k listedKey) {
		encodeFields(b, k.KeyValue, !q.keysOnly)
		if k.ttl >= 0 {
			b.Text(`,"ttl":`)
			b.Int(k.ttl)
		}
	})
	if q.delimiter != "" {
		encodeObjects(b, `,"prefixes":`, p.subPrefixes, func(prefix string) { encodeBytes(b, `"key`, []byte(prefix)) })
	}
	b.Text("}\n")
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
	values.Del("atTime")
	values.Set("revision", strconv.FormatInt(revision, 10))
	if len(other) > 0 {
		values.Set(other[0], other[1])
	}
	return "?" + values.Encode()
}
