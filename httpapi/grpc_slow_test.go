package httpapi_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/v3kv"
)

// laggingNode is a real member whose watchers all claim to read the history. It counts the events that they have read.
type laggingNode struct {
	*cluster.Node
	read atomic.Int64
}

func (n *laggingNode) Flat() (v3kv.Space, error) {
	space, err := n.Node.Flat()
	return laggingSpace{space, n}, err
}

type laggingSpace struct {
	v3kv.Space
	node *laggingNode
}

func (s laggingSpace) Watch(r *pb.WatchCreateRequest) (v3kv.Watcher, error) {
	w, err := s.Space.Watch(r)
	return &laggingWatcher{Watcher: w, node: s.node}, err
}

type laggingWatcher struct {
	v3kv.Watcher
	node  *laggingNode
	polls int
}

func (*laggingWatcher) Lagging() bool { return true }

func (w *laggingWatcher) Poll(dst []*mvccpb.Event, upTo int64, waker v3kv.Waker) ([]*mvccpb.Event, error) {
	w.polls++
	if w.polls%2 == 0 { // a page of the history without a matching event
		waker.Wake()
		return dst, nil
	}
	events, err := w.Watcher.Poll(dst, upTo, waker)
	w.node.read.Add(int64(len(events) - len(dst)))
	return events, err
}

const (
	slowValueBytes = 300 << 10 // one fits into a response
	slowBuffer     = 8 << 20   // gives six such responses a turn
)

// readSlowly reads n responses, one a second, and calls got after each.
func readSlowly(t *testing.T, stream pb.Watch_WatchClient, n int, got func(i int)) {
	for i := range n {
		time.Sleep(time.Second)
		if _, err := stream.Recv(); err != nil {
			t.Errorf("response %d: %v", i, err)
			return
		}
		got(i)
	}
}

func TestWaitingWatchersHoldNoEventsFromTheHistory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const watchers, values = 30, 6
		node := &laggingNode{Node: apitest.V3Node(t)}
		address := apitest.Serve(t, node, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: slowBuffer}})
		var received atomic.Int64
		var readers sync.WaitGroup
		for range watchers {
			stream := apitest.DialGRPC(t, address).WatchKey(t.Context())
			readers.Go(func() {
				readSlowly(t, stream, values, func(i int) {
					held := node.read.Load() - received.Add(1)
					if i == values-2 && held > watchers/2 { // the first event was read before its size was known
						t.Errorf("%d events are read and not delivered", held)
					}
				})
			})
		}
		writer := apitest.DialGRPC(t, address)
		for range values {
			apitest.ExpectStatus(t, "put", writer.PutKey(slowValueBytes), "OK")
		}
		readers.Wait()
	})
}

// Both the member and the gateway have too little memory to serve the slow watchers at once.
func TestSlowWatchersOfAGatewayDelayNoOthers(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		limits := httpserver.Limits{MaxBufferBytes: slowBuffer}
		member := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{Limits: limits})
		address := apitest.ServeGatewayWith(t, gateway.Config{Limits: limits}, "http://"+member)
		var readers sync.WaitGroup
		defer readers.Wait()
		for range 30 {
			stream := apitest.DialGRPC(t, address).WatchKey(t.Context())
			readers.Go(func() { readSlowly(t, stream, 2, func(int) {}) })
		}
		healthy := apitest.DialGRPC(t, address)
		stream, err := pb.NewWatchClient(healthy).Watch(healthy.Ctx)
		apitest.ExpectStatus(t, "stream", err, "OK")
		apitest.ExpectStatus(t, "watch", addWatch(stream), "OK")
		writer := apitest.DialGRPC(t, member)
		for range 2 {
			apitest.ExpectStatus(t, "large put", writer.PutKey(slowValueBytes), "OK")
		}
		for range 10 {
			began := time.Now()
			apitest.ExpectStatus(t, "put", apitest.ErrOf(writer.Put(writer.Ctx, &pb.PutRequest{Key: []byte("k"), Value: make([]byte, 5000)})), "OK")
			apitest.ExpectStatus(t, "event", apitest.ErrOf(stream.Recv()), "OK")
			if took := time.Since(began); took > 50*time.Millisecond {
				t.Errorf("a small event took %v", took)
			}
			time.Sleep(200 * time.Millisecond)
		}
	})
}
