package httpapi_test

import (
	"bufio"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/v3kv"
)

// linearizableReads are requests as "METHOD TARGET BODY". In base64, ZS8x is the key e/1, and ZQ== the election e.
var linearizableReads = []string{
	"GET /v2/keys/app/k?quorum=true",
	"GET /v2/keys/?quorum=true&recursive=true",
	"GET /v2/settings/app?quorum=true",
	"GET /v2/history/app/k?quorum=true",
	"GET /v2/changes/app?quorum=true",
	"GET /v2/search?prefix=/app&q=v&quorum=true",
	`PUT /v2/settings/app {"k":"v"}`, // it changes nothing, so it only reads
	"GET /v2/services?quorum=true",
	"GET /v2/services/s?quorum=true",
	"GET /v2/services/s/1",
	"GET /v2/locks", "GET /v2/elections", "GET /v2/queues", "GET /v2/topics",
	"GET /v2/locks/l",
	"GET /v2/elections/e",
	"GET /v2/queues/q",
	"GET /v2/queues/q/jobs",
	"GET /v2/queues/q/failed",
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
	`POST /v3/maintenance/alarm {}`,
	`POST /v3/cluster/member/list {"linearizable":true}`,
}

// splitNode serves v2 from one member, and v3 from another.
type splitNode struct {
	*cluster.Node
	v3 *cluster.Node
}

func (n splitNode) Flat() (v3kv.Space, error) { return n.v3.Flat() }

func TestIsolatedFollowerServesNoLinearizableRead(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		follower := 0
		if apitest.AwaitV3(t, c.Nodes[0]).Leader() == c.Nodes[0].Status().ID {
			follower = 1
		}
		space := apitest.AwaitV3(t, c.Nodes[follower])
		address := apitest.ServeMember(t, c, follower, httpapi.Config{})
		send := func(request string) bool {
			part := strings.SplitN(request+" ", " ", 3)
			resp, _ := apitest.Request(t, address, part[0], part[1], strings.TrimSpace(part[2]))
			return resp.StatusCode < 300
		}
		for _, write := range []string{
			"PUT /v2/keys/app/k?value=v", "POST /v2/locks/l?ttl=1h", "POST /v2/elections/e?ttl=1h v", "POST /v2/queues/q/jobs v", "POST /v2/topics/t/messages v",
			`POST /v3/lease/grant {"ID":1,"TTL":3600}`, "PUT /v3/keys/e/1 v", "PUT /v2/services/s/1?ttl=1h host:80",
		} {
			if !send(write) {
				t.Fatal(write, "fails")
			}
		}
		time.Sleep(2 * time.Second) // so that RevisionAt has a past
		reads := map[string]func() bool{
			"RevisionAt": func() bool {
				_, _, err := space.RevisionAt(t.Context(), "1s")
				return err == nil
			},
			"Observe": func() bool {
				conn := apitest.OpenConn(t, address)
				defer conn.HangUp()
				resp, err := conn.Do("POST", "/v3/election/observe", `{"name":"ZQ=="}`, nil)
				if err != nil {
					return false
				}
				first, _ := bufio.NewReader(resp.Body).ReadString('\n')
				return strings.Contains(first, "ZS8x")
			},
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
		// A list of services reads both APIs, so the failure of one read could hide that the other is stale.
		isolated, connected := c.Nodes[follower], c.Nodes[2]
		apitest.AwaitV3(t, connected)
		for api, node := range map[string]splitNode{"v2": {isolated, connected}, "v3": {connected, isolated}} {
			split := apitest.Serve(t, node, httpapi.Config{})
			reads["the services of "+api] = func() bool {
				resp, _ := apitest.Request(t, split, "GET", "/v2/services?quorum=true", "")
				return resp.StatusCode < 300
			}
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
