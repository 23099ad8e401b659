package mirror_test

import (
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// hour is a TTL that no test outlasts.
const hour = 3600

// v3server is a client of one side's v3 API that fails the test on errors.
type v3server struct {
	*clientv3.Client
	t *testing.T
}

// v3pair is the two sides of a copy into v3.
type v3pair struct {
	pair
	source, destination v3server
}

func connectV3(t *testing.T, from, to *binaries.Member) v3pair {
	dial := func(m *binaries.Member) v3server {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{m.URL}, Logger: zap.NewNop()})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return v3server{c, t}
	}
	return v3pair{pair{t, connect(t, from), connect(t, to)}, dial(from), dial(to)}
}

func (s v3server) check(_ any, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Error(err)
	}
}

// txn applies ops together, and returns the revision.
func (s v3server) txn(ops ...clientv3.Op) int64 {
	s.t.Helper()
	r, err := s.Txn(s.t.Context()).Then(ops...).Commit()
	if s.check(r, err); err != nil {
		return 0
	}
	return r.Header.Revision
}

func (s v3server) put(key, value string, lease clientv3.LeaseID) int64 {
	s.t.Helper()
	return s.txn(clientv3.OpPut(key, value, clientv3.WithLease(lease)))
}

// fill puts n keys with a prefix.
func (s v3server) fill(prefix string, n int, value string) {
	var ops []clientv3.Op
	for i := range n {
		if ops = append(ops, clientv3.OpPut(fmt.Sprint(prefix, i), value)); len(ops) == 100 || i == n-1 {
			s.txn(ops...)
			ops = nil
		}
	}
}

func (s v3server) grant(id clientv3.LeaseID, ttl int64) clientv3.LeaseID {
	s.t.Helper()
	r, err := clientv3.RetryLeaseClient(s.Client).LeaseGrant(s.t.Context(), &pb.LeaseGrantRequest{ID: int64(id), TTL: ttl})
	s.check(r, err)
	return clientv3.LeaseID(r.GetID())
}

func (s v3server) revoke(id clientv3.LeaseID) {
	s.t.Helper()
	s.check(s.Revoke(s.t.Context(), id))
}

// granted returns the TTL that a lease was granted with, or 0 if there is none.
func (s v3server) granted(id clientv3.LeaseID) int64 {
	s.t.Helper()
	r, err := s.TimeToLive(s.t.Context(), id)
	if err != nil {
		s.t.Fatal(err)
	}
	return r.GrantedTTL
}

func (s v3server) list(key string, options ...clientv3.OpOption) []*mvccpb.KeyValue {
	s.t.Helper()
	r, err := s.Get(s.t.Context(), key, options...)
	if err != nil {
		s.t.Fatal(err)
	}
	return r.Kvs
}

// key returns nil if it is missing.
func (s v3server) key(key string) *mvccpb.KeyValue {
	if kvs := s.list(key); len(kvs) > 0 {
		return kvs[0]
	}
	return nil
}

// keys describes the keys with a prefix.
func (s v3server) keys(prefix string) map[string]string {
	keys := map[string]string{}
	for _, kv := range s.list(prefix, clientv3.WithPrefix()) {
		keys[strings.TrimPrefix(string(kv.Key), prefix)] = fmt.Sprintf("%.20q crc=%x lease=%x", kv.Value, crc32.ChecksumIEEE(kv.Value), kv.Lease)
	}
	return keys
}

func (p v3pair) expectEqual(from, to string) {
	p.t.Helper()
	if want, got := p.source.keys(from), p.destination.keys(to); len(want) == 0 || !cmp.Equal(want, got) {
		p.t.Errorf("the source has %d keys; differences:\n%s", len(want), cmp.Diff(want, got))
	}
}

func (p v3pair) awaitKeys(prefix string) {
	p.t.Helper()
	binaries.Eventually(p.t, prefix+" is equal", func() bool { return cmp.Equal(p.source.keys(prefix), p.destination.keys(prefix)) })
}

// relay returns a URL that leads to a server. It calls hook once, before it passes on a response with text.
func relay(t *testing.T, url, text string, hook func()) string {
	listener, err := net.Listen("tcp", binaries.FreeAddr(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	hook = sync.OnceFunc(hook)
	go func() {
		for in, err := listener.Accept(); err == nil; in, err = listener.Accept() {
			out, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
			if err != nil {
				in.Close()
				continue
			}
			go func() { _, _ = io.Copy(out, in); out.Close() }()
			go func() { _, _ = io.Copy(in, io.TeeReader(out, trigger{text, hook})); in.Close() }()
		}
	}()
	return "http://" + listener.Addr().String()
}

type trigger struct {
	text string
	hook func()
}

func (w trigger) Write(data []byte) (int, error) {
	if strings.Contains(string(data), w.text) {
		w.hook()
	}
	return len(data), nil
}
