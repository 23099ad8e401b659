package httpapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// readsOfSize stores keys below name, and returns reads of every kind whose responses have about size bytes.
// Each returns the length of its response.
func readsOfSize(t *testing.T, address, name string, size int) map[string]func() int {
	const (
		parts         = 8
		instanceBytes = 130 // in a list; it reserves five times as much
		tinyKeyBytes  = 28  // in a range; it reserves five times as much
	)
	c := apitest.DialGRPC(t, address)
	whole, part := strings.Repeat("v", size), strings.Repeat("v", size/parts)
	header, _ := apitest.Expect(t, address, "PUT /v2/keys/"+name+"/one?raw=true", whole, 201, "")
	index := header.Get("X-Etcd-Index")
	apitest.Expect(t, address, "PUT /v3/keys/"+name+"/one", whole, 201, "")
	for i := range parts {
		apitest.Expect(t, address, fmt.Sprintf("PUT /v2/keys/%s/dir/%d?raw=true", name, i), part, 201, "")
		apitest.Expect(t, address, fmt.Sprintf("PUT /v3/keys/%s/dir/%d", name, i), part, 201, "")
		apitest.Expect(t, address, "POST /v2/topics/"+name+"/messages", part, 201, "")
	}
	var ops []string
	for i := range size / instanceBytes {
		ops = append(ops, fmt.Sprintf(`{"op":"set","key":"/services/%s/i%04d","value":"10.100.100.100:%d"}`, name, i, 10000+i))
		if len(ops) == 100 {
			apitest.Expect(t, address, "POST /v2/batch", `{"ops":[`+strings.Join(ops, ",")+`]}`, 200, "", "Content-Type: application/json")
			ops = nil
		}
	}
	puts := &pb.TxnRequest{}
	for i := range size / tinyKeyBytes {
		put := &pb.PutRequest{Key: fmt.Appendf(nil, "%s/tiny/%06d", name, i)}
		puts.Success = append(puts.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
		if len(puts.Success) == 128 {
			apitest.ExpectStatus(t, "puts", apitest.ErrOf(c.Txn(c.Ctx, puts)), "OK")
			puts.Success = nil
		}
	}

	reads := map[string]func() int{}
	for _, target := range []string{
		"/v2/keys/NAME/one", "/v2/keys/NAME/one?raw=true", "/v2/keys/NAME/dir", "/v2/keys/NAME/dir?limit=100",
		"/v2/search?prefix=/NAME/dir&q=v&in=value", "/v2/history/NAME/one", "/v2/keys/NAME/one?wait=true&timeout=1&waitIndex=" + index,
		"/v2/settings/NAME/dir", "/v2/services/NAME", "/v2/topics/NAME/messages", "/v3/keys/NAME/one", "/v3/keys/NAME/dir/?prefix=true",
	} {
		target = strings.ReplaceAll(target, "NAME", name)
		reads[target] = func() int {
			resp, body := apitest.Request(t, address, http.MethodGet, target, "")
			if resp.StatusCode != http.StatusOK {
				t.Errorf("%s: %.200s", target, body)
			}
			return len(body)
		}
	}
	for _, prefix := range []string{name + "/one", name + "/dir", name + "/tiny"} {
		reads["gRPC "+prefix] = func() int {
			resp, err := c.Range(c.Ctx, &pb.RangeRequest{Key: []byte(prefix), RangeEnd: []byte(prefix + "0")})
			if err != nil {
				t.Errorf("%s: %v", prefix, err)
			}
			return proto.Size(resp)
		}
	}
	return reads
}

func TestSmallReadsDoNotWaitForLargeOnes(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		server := httpapi.NewServer(apitest.V3Node(t), httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 32 << 20}})
		address := apitest.Run(t, server)
		small, large := readsOfSize(t, address, "small", 250_000), readsOfSize(t, address, "large", 300_000)
		poll.Until(t, "the writes have returned their memory", func() bool { return server.MemoryUsed() == 0 })

		release := server.HoldBytes(24 << 20) // more than reads may use, even after a wait
		var fleet sync.WaitGroup
		var released atomic.Bool
		for name, read := range large {
			fleet.Go(func() {
				if size := read(); size <= budget.SmallResponse || !released.Load() {
					t.Errorf("%s has %d bytes, and has waited: %v", name, size, released.Load())
				}
			})
		}
		time.Sleep(2 * time.Second)
		for name, read := range small {
			begun := time.Now()
			size := read()
			if took := time.Since(begun); size < 200_000 || size > budget.SmallResponse || took > time.Second {
				t.Errorf("%s: %d bytes after %v", name, size, took)
			}
		}
		// These reserve much, whatever they return.
		apitest.Expect(t, address, "GET /v2/changes/small/one", "", 200, "/small/one")
		apitest.Expect(t, address, "GET /v3/changes?key=small/one", "", 200, "small/one")

		released.Store(true)
		release()
		fleet.Wait()
		poll.Until(t, "all memory is returned", func() bool { return server.MemoryUsed() == 0 })
	})
}
