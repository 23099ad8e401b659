package v3rest

import (
	"cmp"
	"context"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store/v3kv"
)

// A page is built in memory, because its headers say where the next one starts. It ends at the first of
// these bounds, or at the client's limit.
const (
	pageBytes = 4 << 20  // of its keys and values
	pageWork  = 32 << 20 // bytes read and compared, with keyWork for each key: about 100,000 small keys
	pageTime  = 10 * time.Second

	keyWork = 300
)

// page collects the keys and the sub-prefixes of one response.
type page struct {
	*params
	ctx      context.Context
	deadline time.Time
	share    budget.Share
	err      error

	shown       int64 // the revision
	keys        []listedKey
	subPrefixes []string
	bytes, work int
	last        string // the key or sub-prefix that was looked at last
	more        bool   // the next page begins after last
}

// listedKey is a key of a page.
type listedKey struct {
	*mvccpb.KeyValue
	ttl int64 // negative if it was not asked for, or the lease has ended
}

// readPage fills p. It is a call of RangeStream for permissions and the audit log, but walks the store:
// Range would count all remaining keys for each page, and can skip none.
func (q *request) readPage(p *page) error {
	r := &pb.RangeRequest{Revision: q.revision, Serializable: q.serializable}
	if r.Key, r.RangeEnd = q.keys(); len(q.after) > 0 {
		r.Key = append(q.after, 0)
	}
	return callStream(q, pb.KV_RangeStream_FullMethodName, r, func(stream grpc.ServerStream, r *pb.RangeRequest) (err error) {
		p.ctx, p.deadline = stream.Context(), time.Now().Add(pageTime)
		p.shown, err = q.services.Walk(p.ctx, r, p.visit)
		return cmp.Or(err, p.err)
	})
}

// visit takes the next key of the range, and reports whether the walk must go on. Every page moves on
// by at least one key.
func (p *page) visit(c v3kv.Cursor) bool {
	name, isPrefix := p.nameOf(c.Key())
	if isPrefix {
		if c.Skip(len(name)); name <= string(p.after) { // an earlier page has it
			return true
		}
	}
	if p.more = p.last != "" && p.isFull(); p.more {
		return false
	}
	p.last, p.work = name, p.work+keyWork+len(name)
	if isPrefix {
		p.subPrefixes, p.bytes = append(p.subPrefixes, name), p.bytes+len(c.Key()) // name keeps the key in memory
	} else {
		p.err = p.add(c)
	}
	if need := p.bytes - p.share.Held(); p.bytes > reply.Chunk && need > 0 && !p.share.Take(need) {
		p.err = budget.ErrExhausted
	}
	p.err = cmp.Or(p.err, p.ctx.Err())
	return p.err == nil
}

// nameOf returns the sub-prefix that stands for key in the page, or else key.
func (p *page) nameOf(key string) (name string, isPrefix bool) {
	if i := strings.Index(key[len(p.key):], p.delimiter); p.delimiter != "" && i >= 0 {
		return key[:len(p.key)+i+len(p.delimiter)], true
	}
	return key, false
}

func (p *page) isFull() bool {
	return len(p.keys)+len(p.subPrefixes) == cmp.Or(p.limit, defaultLimit) || p.bytes >= pageBytes ||
		p.work >= pageWork || time.Now().After(p.deadline)
}

// add appends the key at c, unless a search does not find it.
func (p *page) add(c v3kv.Cursor) (err error) {
	if found, err := p.finds(c); err != nil || !found {
		return err
	}
	k := listedKey{c.KeyValue(), -1}
	if !p.keysOnly {
		if k.Value, err = c.Value(); err != nil {
			return err
		}
	}
	switch {
	case p.withLeases && k.Lease != 0:
		k.ttl, err = c.TTL()
	case p.keysOnly: // leases=true asks for it
		k.Lease = 0
	}
	p.keys, p.bytes = append(p.keys, k), p.bytes+len(k.Key)+len(k.Value)
	return err
}

func (p *page) finds(c v3kv.Cursor) (bool, error) {
	if p.search == nil {
		return true, nil
	}
	p.work += p.search.KeyWork(c.Key())
	if found := p.search.MatchesKey(c.Key()); found || !p.search.InValues() {
		return found, nil
	}
	value, err := c.Value()
	p.work += len(value)
	return p.search.MatchesValue(string(value)), err
}
