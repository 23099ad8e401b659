package httpapi_test

import (
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/simtest"
)

// linearizableReads are requests as "METHOD TARGET BODY". In base64, ZS8x is the key e/1, and ZQ== the election e.
var linearizableReads = []string{
	"GET /v2/keys/app/k?quorum=true",
	"GET /v2/keys/?quorum=true&recursive=true",
	"GET /v2/settings/app?quorum=true",
	"GET /v2/history/app/k?quorum=true",
	"GET /v2/changes/app?quorum=true",
	"GET /v2/services?quorum=true",
	"GET /v2/locks/l",
	"GET /v2/elections/e",
	"GET /v2/queues/q",
	"GET /v2/queues/q/jobs",
	"GET /v2/topics/t",
	"GET /v3/keys/e/1",
	"GET /v3/keys/e?prefix=true",
	"GET /v3/keys/e?prefix=true&count=true",
	"GET /v3/changes",
	`POST /v3/kv/range {"key":"ZS8x"}`,
	`POST /v3/kv/txn {"success":[{"request_range":{"key":"ZS8x"}}]}`,
	`POST /v3/kv/txn {"success":[{"request_range":{"key":"ZS8x","serializable":true}},{"request_range":{"key":"ZS8x"}}]}`,
	`POST /v3/lease/timetolive {"ID":1}`,
	`POST /v3/lease/leases {}`,
	`POST /v3/election/leader {"name":"ZQ=="}`,
	`POST /v3/cluster/member/list {"linearizable":true}`,
}

func TestIsolatedFollowerServesNoLinearizableRead(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		follower := 0
		if apitest.AwaitV3(t, c.Nodes[0]).Leader() == c.Nodes[0].Status().ID {
			follower = 1
		}
		apitest.AwaitV3(t, c.Nodes[follower])
		address := apitest.ServeMember(t, c, follower, httpapi.Config{})
		send := func(request string) bool {
			part := strings.SplitN(request+" ", " ", 3)
			resp, _ := apitest.Request(t, address, part[0], part[1], strings.TrimSpace(part[2]))
			return resp.StatusCode < 300
		}
		for _, write := range []string{
			"PUT /v2/keys/app/k?value=v", "POST /v2/locks/l?ttl=1h", "POST /v2/elections/e?ttl=1h v", "POST /v2/queues/q/jobs v", "POST /v2/topics/t/messages v",
			`POST /v3/lease/grant {"ID":1,"TTL":3600}`, "PUT /v3/keys/e/1 v",
		} {
			if !send(write) {
				t.Fatal(write, "fails")
			}
		}
		reads := map[string]func() bool{
			"Range": func() bool { return apitest.DialGRPC(t, address).GetKey() == nil },
			"RangeStream": func() bool {
				client := apitest.DialGRPC(t, address)
				stream, err := client.RangeStream(client.Ctx, &pb.RangeRequest{Key: []byte("e/1")})
				return err == nil && apitest.ErrOf(stream.Recv()) == nil
			},
		}
		for _, request := range linearizableReads {
			reads[request] = func() bool { return send(request) }
		}
		// All start at once, while the follower still believes in its leader.
		expectAll := func(want bool) {
			var wg sync.WaitGroup
			for name, read := range reads {
				wg.Go(func() {
					if got := read(); got != want {
						t.Errorf("%s succeeds: %v, with a quorum: %v", name, got, want)
					}
				})
			}
			wg.Wait()
		}
		expectAll(true)
		simtest.Partition([]*simtest.Host{c.Host(follower)}, []*simtest.Host{c.Host(1 - follower), c.Host(2)})
		expectAll(false)
		if !send("GET /v2/keys/app/k") || !send("GET /v3/keys/e/1?serializable=true") {
			t.Error("local reads fail too")
		}
	})
}
