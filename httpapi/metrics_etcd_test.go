package httpapi_test

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestV3OverHTTPCountsUnderEtcdsNames(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		address := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
		expect := func(code, labels string, n int) {
			t.Helper()
			apitest.ExpectMetric(t, address, fmt.Sprintf(`grpc_server_handled_total{grpc_code=%q,%s} %d`, code, labels, n))
		}
		for _, tt := range []struct {
			verb, target, body, method, code string
			total                            int
			headers                          []string
		}{
			{"POST", "/v3/kv/put", `{"key":"eA=="}`, "Put", "OK", 1, nil},
			{"POST", "/v3beta/kv/put", `{"key":"eA==","lease":5}`, "Put", "NotFound", 1, nil},
			{"POST", "/v3/kv/range", `{"key":"eA==","revision":99}`, "Range", "OutOfRange", 1, nil},
			{"PUT", "/v3/keys/x", "v", "Put", "OK", 2, []string{"If-None-Match: *"}},
			{"GET", "/v3/keys/missing", "", "Range", "OK", 1, nil},
			{"DELETE", "/v3/keys/x", "", "DeleteRange", "OK", 1, nil},
		} {
			apitest.Request(t, address, tt.verb, tt.target, tt.body, tt.headers...)
			expect(tt.code, `grpc_method="`+tt.method+`",grpc_service="etcdserverpb.KV",grpc_type="unary"`, tt.total)
		}
		apitest.ExpectMetric(t, address, "etcd_network_client_grpc_received_bytes_total 14")

		const watch = `grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"`
		apitest.OpenStream(t, address, "/v3/keys/x?wait=true", apitest.AcceptEvents)
		ws := apitest.DialSocket(t, address, "/v3/watch")
		defer ws.Close()
		apitest.ExpectMetric(t, address, "grpc_server_started_total{"+watch+"} 2")
		fmt.Fprint(ws, "{]")
		expect("InvalidArgument", watch, 1)
		expect("OK", watch, 0)

		lock := func() string { return `{"name":"bA==","lease":` + apitest.Grant(t, address) + `}` }
		apitest.Expect(t, address, "POST /v3/lock/lock", lock(), 200, `"key"`)
		waiter := waitForLock(t, address, "l", lock())
		time.Sleep(time.Second)
		waiter.HangUp()
		expect("Canceled", `grpc_method="Lock",grpc_service="v3lockpb.Lock",grpc_type="unary"`, 1)

		_, metrics := apitest.Request(t, address, "GET", "/metrics", "")
		if line := regexp.MustCompile(`grpc_server_handling.*"Lock".*|witan_grpc.*"Put".*|etcd_network_client.* 0\n`).FindString(metrics); line != "" {
			t.Errorf("/metrics has %s", line)
		}
	})
}
