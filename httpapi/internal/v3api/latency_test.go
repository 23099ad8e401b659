package v3api_test

import (
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/simtest"
)

func TestLargeRequestTakesOneRoundTrip(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const roundTrip = 200 * time.Millisecond
		members, limits := clustertest.Start(t, clustertest.Options{}), httpserver.Limits{MaxBufferBytes: 1 << 30}
		apitest.AwaitV3(t, members.Nodes[0])
		address := apitest.ServeMember(t, members, 0, httpapi.Config{Limits: limits})
		direct, proxy := apitest.DialGRPC(t, address), apitest.NewProxyClient(t, "http://"+address, 2)
		front := apitest.DialGRPC(t, apitest.ServeGatewayWith(t, gateway.Config{Limits: limits}, "http://"+address))
		members.Host(0).SetLink(simtest.Of(t).Client, simtest.Link{Delay: roundTrip / 2})
		simtest.Of(t).Client.SetLink(members.Host(0), simtest.Link{Delay: roundTrip / 2})
		for way, put := range map[string]func(*pb.PutRequest){
			"gRPC":    func(r *pb.PutRequest) { apitest.ExpectStatus(t, "put", apitest.ErrOf(direct.Put(direct.Ctx, r)), "OK") },
			"gateway": func(r *pb.PutRequest) { apitest.ExpectStatus(t, "put", apitest.ErrOf(front.Put(front.Ctx, r)), "OK") },
			"proxy":   func(r *pb.PutRequest) { proxy.Call(pb.KV_Put_FullMethodName, r, "code 0", "Via", "2 proxy") },
			"JSON": func(r *pb.PutRequest) {
				proxy.Expect("POST /v3/kv/put", `{"key":"aw==","value":"`+apitest.B64(string(r.Value))+`"}`, "200 OK", "Via", "2 proxy")
			},
		} {
			put(&pb.PutRequest{Key: []byte("k")}) // connects
			begun := time.Now()
			put(&pb.PutRequest{Key: []byte("k"), Value: make([]byte, 150<<10)}) // within the window of the simulated TCP
			if took := time.Since(begun); took < roundTrip || took >= 2*roundTrip {
				t.Errorf("%s: %v with a round trip of %v", way, took, roundTrip)
			}
		}
	})
}
