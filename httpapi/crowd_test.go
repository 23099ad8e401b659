package httpapi_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// Every kind of large read waits for memory, holds none meanwhile, and is then served in full.
func TestLargeReadsWaitForMemory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const clients = 4
		server := httpapi.NewServer(apitest.V3Node(t), httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 2 << 20}})
		address, value := apitest.Run(t, server), strings.Repeat("v", 99_000)
		header, _ := apitest.Expect(t, address, "PUT /v2/keys/dir/k?value="+value, "", 201, "")
		index := header.Get("X-Etcd-Index")
		for _, line := range []string{"POST /v2/topics/t/messages", "POST /v2/queues/q/jobs", "POST /v2/elections/e?ttl=600", "PUT /v3/keys/a/0", "PUT /v3/keys/a/1", "PUT /v3/keys/a/2"} {
			apitest.Expect(t, address, line, value, 201, "")
		}
		get := func(target string, headers ...string) func() string {
			return func() string {
				_, body := apitest.Request(t, address, http.MethodGet, target, "", headers...)
				return body
			}
		}
		c := apitest.DialGRPC(t, address)
		one, all := &pb.RangeRequest{Key: []byte("a/0")}, &pb.RangeRequest{Key: []byte("a/"), RangeEnd: []byte("a0")}
		txn := &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: one}}}}
		reads := map[string]func() string{
			"gRPC":          func() string { return fmt.Sprint(c.Range(c.Ctx, one)) },
			"gRPC in parts": func() string { return fmt.Sprint(c.Range(c.Ctx, all)) },
			"transaction":   func() string { return fmt.Sprint(c.Txn(c.Ctx, txn)) },
			"JSON": func() string {
				_, body := apitest.Request(t, address, http.MethodPost, "/v3/kv/range", `{"key":"`+apitest.B64("a/0")+`"}`)
				return strings.ReplaceAll(body, apitest.B64(value), value)
			},
			"stream of a topic": get("/v2/topics/t/messages?timeout=3", apitest.AcceptEvents),
		}
		for _, target := range []string{
			"/v2/keys/dir/k", "/v2/keys/dir/k?raw=true", "/v2/keys/dir?quorum=true", "/v2/keys/dir?limit=5", "/v2/search?prefix=/dir&q=k",
			"/v2/history/dir/k", "/v2/events?prefix=/dir&since=" + index, "/v2/keys/dir/k?wait=true&timeout=1&waitIndex=" + index,
			"/v2/keys/dir/k?wait=true&stream=true&timeout=3&waitIndex=" + index,
			"/v2/topics/t/messages", "/v2/queues/q/jobs", "/v2/elections", "/v2/elections/e", "/v3/keys/a/0", "/v3/keys/a/?prefix=true",
		} {
			reads[target] = get(target)
		}
		poll.Until(t, "the writes have returned their memory", func() bool { return server.MemoryUsed() == 0 })

		release := server.HoldMemory()
		held := server.MemoryUsed()
		var fleet sync.WaitGroup
		for name, read := range reads {
			for range clients {
				fleet.Go(func() {
					if got := read(); !strings.Contains(got, value) {
						t.Errorf("%s: %.200s", name, got)
					}
				})
			}
		}
		time.Sleep(2 * time.Second)
		if more := server.MemoryUsed() - held; more != 0 {
			t.Errorf("the waiting reads hold %d bytes", more)
		}
		release()
		fleet.Wait()
		poll.Until(t, "all memory is returned", func() bool { return server.MemoryUsed() == 0 })
	})
}

// A long poll from "now" gets the change that woke it, although it begins again after it has waited for memory.
func TestLongPollsKeepTheirPlaceWhileTheyWaitForMemory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		server, address := serveWith(t, apitest.V3Node(t), time.Minute)
		value := strings.Repeat("v", 99_000)
		var polls sync.WaitGroup
		for _, target := range []string{"/v2/topics/t/messages?after=now&wait=true&timeout=5", "/v2/keys/k?wait=true&timeout=5", "/v2/events?prefix=/k&wait=true&timeout=5"} {
			polls.Go(func() {
				if _, body := apitest.Request(t, address, http.MethodGet, target, ""); !strings.Contains(body, value) {
					t.Errorf("%s: %.200s", target, body)
				}
			})
		}
		time.Sleep(time.Second)
		release := server.HoldMemory()
		apitest.Expect(t, address, "POST /v2/topics/t/messages", value, 201, "")
		apitest.Expect(t, address, "PUT /v2/keys/k?value="+value, "", 201, "")
		time.Sleep(time.Second)
		release()
		polls.Wait()
	})
}

func TestReadIsAuthorizedAgainAfterItHasWaited(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := apitest.StartTwoAPIs(t)
		server, address := serveWith(t, m.Node, time.Minute)
		apitest.Expect(t, address, "PUT /v3/keys/app/k", strings.Repeat("v", 99_000), 201, "")
		m.SetAuth(false, true)
		release := server.HoldMemory()
		var read sync.WaitGroup
		read.Go(func() {
			if resp, body := apitest.Request(t, address, http.MethodGet, "/v3/keys/app/k", "", apitest.Basic("app:v3")); resp.StatusCode != http.StatusForbidden {
				t.Errorf("got %d %.100s", resp.StatusCode, body)
			}
		})
		time.Sleep(time.Second)
		m.ChangeV3(v3auth.Command{Op: v3auth.OpRevokeRole, User: "app", Role: "app"})
		release()
		read.Wait()
	})
}

// A transaction whose response does not fit has been applied, so it must not wait and run again.
func TestWriteIsNotRepeatedForMemory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		server, address := serveWith(t, apitest.V3Node(t), time.Minute)
		c := apitest.DialGRPC(t, address)
		apitest.ExpectStatus(t, "put", c.PutKey(99_000), "OK")
		time.AfterFunc(time.Second, server.HoldMemory())
		_, _ = c.Txn(c.Ctx, &pb.TxnRequest{Success: []*pb.RequestOp{
			{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("counter")}}},
			{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: c.Key()}}},
		}})
		time.Sleep(2 * time.Second)
		if got, err := c.Range(c.Ctx, &pb.RangeRequest{Key: []byte("counter")}); err != nil || got.Kvs[0].Version != 1 {
			t.Errorf("got %v, %v", got, err)
		}
	})
}

// What the server has received of a call counts until the call ends.
func TestReceivedBytesAreCounted(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const calls, size = 40, 15 << 10
		config := withHeap(16 << 20)
		stalled := make(chan struct{})
		address := apitest.Serve(t, &faultyNode{Node: apitest.V3Node(t), put: func(context.Context, *pb.PutRequest) error {
			<-stalled
			return status.Error(codes.Aborted, "admitted")
		}}, config)
		c := apitest.DialGRPC(t, address)
		before := config.Admission.Memory.Free()
		var burst sync.WaitGroup
		var admitted atomic.Int64
		for range calls {
			burst.Go(func() {
				if status.Code(c.PutKey(size)) == codes.Aborted {
					admitted.Add(1)
				}
			})
		}
		time.Sleep(time.Second)
		if counted := before - config.Admission.Memory.Free(); counted < calls*size {
			t.Errorf("%d bytes are counted for %d calls of %d bytes", counted, calls, size)
		}
		close(stalled)
		burst.Wait()
		if left := before - config.Admission.Memory.Free(); admitted.Load() != calls || left > calls*size/2 {
			t.Errorf("%d calls were admitted, and %d bytes are still counted", admitted.Load(), left)
		}
	})
}
