package httpapi_test

import (
	"net/http"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// The only request of a server may exceed the budget. Its own body must not count as another one.
func TestBodyAndResponseAreOneUserOfTheBudget(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		node := apitest.V3Node(t)
		fresh := func() string {
			return apitest.Serve(t, node, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 1 << 20}})
		}
		c := apitest.DialGRPC(t, fresh())
		apitest.ExpectStatus(t, "put", c.PutKey(1<<20), "OK")
		txn := &pb.TxnRequest{
			Compare: []*pb.Compare{{Key: c.Key(), Target: pb.Compare_VALUE, TargetUnion: &pb.Compare_Value{Value: make([]byte, 100<<10)}}},
			Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: c.Key()}}}},
		}
		if _, err := apitest.DialGRPC(t, fresh()).Txn(c.Ctx, txn); err != nil {
			t.Errorf("gRPC: %v", err)
		}
		for path, body := range map[string]string{
			"/v3/kv/txn": protojson.Format(txn),
			"/v2/batch":  `{"ops":[{"op":"set","key":"/big","value":"` + strings.Repeat("v", 500<<10) + `"}]}`,
		} {
			if resp, text := apitest.Request(t, fresh(), http.MethodPost, path, body); resp.StatusCode != http.StatusOK {
				t.Errorf("%s: %s %.200s", path, resp.Status, text)
			}
		}
	})
}
