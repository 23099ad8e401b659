package httpapi_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// A burst that is many times the budget is held back, and small calls on its connection go on.
func TestBurstOfLargePuts(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const puts, size, putTime = 80, 150 << 10, 20 * time.Millisecond
		limits, value := httpserver.Limits{MaxBufferBytes: 4 << 20}, strings.Repeat("v", size)
		member := apitest.Serve(t, &faultyNode{Node: apitest.V3Node(t), put: func(_ context.Context, r *pb.PutRequest) error {
			r.Value = nil
			time.Sleep(putTime)
			return nil
		}}, httpapi.Config{Limits: limits})
		for server, address := range map[string]string{"member": member, "gateway": apitest.ServeGatewayWith(t, gateway.Config{Limits: limits}, "http://"+member)} {
			c := apitest.DialGRPC(t, address)
			send := func(method, path, body string) error {
				if resp, text := apitest.Request(t, address, method, path, body); resp.StatusCode > http.StatusCreated {
					return errors.New(text)
				}
				return nil
			}
			apitest.ExpectStatus(t, "put", c.PutKey(1), "OK")
			for way, put := range map[string]func() error{
				"gRPC":     func() error { return c.PutKey(size) },
				"JSON":     func() error { return send(http.MethodPost, "/v3/kv/put", `{"key":"aw==","value":"`+value+`"}`) },
				"/v3/keys": func() error { return send(http.MethodPut, "/v3/keys/k", value) },
				"HTTP/2": func() error { // on a shared connection, the client would wait for a mutex and stop the clock
					apitest.NewProxyClient(t, "http://"+address, 2).Expect("PUT /v3/keys/k", value, `"version"`)
					return nil
				},
			} {
				if server == "gateway" && way == "gRPC" {
					continue // the gateway's client of HTTP/2 would stop the clock in the same way
				}
				var burst sync.WaitGroup
				errs := make([]error, puts)
				for i := range errs {
					burst.Go(func() { errs[i] = put() })
				}
				time.Sleep(putTime)
				begun := time.Now()
				if err := c.GetKey(); err != nil || time.Since(begun) > 5*putTime {
					t.Errorf("%s, %s: a read during the burst takes %v: %v", server, way, time.Since(begun), err)
				}
				burst.Wait()
				if err := errors.Join(errs...); err != nil {
					t.Errorf("%s, %s: %.200s", server, way, err)
				}
			}
		}
	})
}
