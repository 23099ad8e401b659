package httpapi_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestGRPC runs the tests of gRPC on the client port.
func TestGRPC(t *testing.T) {
	t.Parallel()
	apitest.RunParts(t, apitest.V3Node, apitest.Parts{
		"rows": testEveryMethodHasARow, "errors": testErrorsOfAMember, "hasleader": testHasLeader, "no space": testNoV3Space,
		"start and stop": testStartAndStop, "split": testSplit, "users": testUsersOfV3, "no JSON": testNoJSONAPI,

		"size": testRequestSize, "in flight": testCallsInFlight, "time": testTimeLimits, "pings": testIdlePings,
		"large requests": testLargeRequestsQueue, "unread": testUnreadResponses, "records": testCallsAreRecorded,

		"gateway": testGatewayForwardsCalls, "gateway fails over": testGatewayFailsOver, "gateway reads": testReadOnlyGateway,
		"gateway with JSON": testGatewayForwardsJSONStreams,

		"relay": testRelay, "relay and limits": testRelayKeepsLimits, "relay and pages": testRelayRejectsPages, "relay and stop": testRelayStops,
		"relay and direct clients": testRelayTakesOnlyProxies,
	})
	apitest.RunPartsInRealTime(t, apitest.V3Node, apitest.Parts{"TLS": testGRPCOverTLS})
}

// rowChecker is a grpc.ServiceRegistrar that compares methods with their rows.
type rowChecker struct {
	t    *testing.T
	seen map[*route.Route]bool
}

func (c rowChecker) RegisterService(desc *grpc.ServiceDesc, _ any) {
	all := desc.Streams
	for _, m := range desc.Methods {
		all = append(all[:len(all):len(all)], grpc.StreamDesc{StreamName: m.MethodName})
	}
	for _, m := range all {
		name := "/" + desc.ServiceName + "/" + m.StreamName
		rt := route.OfCall(name)
		if c.seen[rt] = true; rt.Pattern != name {
			c.t.Errorf("route.Table has no row for %s", name)
		} else if rt.Streams != m.ClientStreams || rt.StreamsResponses != (m.ServerStreams && !m.ClientStreams) {
			c.t.Errorf("the row of %s has the wrong streams", name)
		}
	}
}

func testEveryMethodHasARow(t *testing.T, node *cluster.Node) {
	c := rowChecker{t, map[*route.Route]bool{}}
	v3api.New(node, v3api.Config{Closing: t.Context()}).Register(c)
	healthpb.RegisterHealthServer(c, healthpb.UnimplementedHealthServer{})
	for _, rt := range route.Table {
		if rt.Protocol == route.GRPC && rt.Pattern != "" && !c.seen[rt] || rt.Call != "" && !c.seen[route.OfCall(rt.Call)] {
			t.Errorf("no method is registered for %s", rt.Pattern)
		}
	}
}

func testErrorsOfAMember(t *testing.T, node *cluster.Node) {
	causes := map[string]error{
		"Unavailable etcdserver: request timed out":                           cluster.ErrTimeout,
		"Unavailable etcdserver: request timed out, possibly due to previous": cluster.ErrTimeoutLeader,
		"Unavailable etcdserver: server stopped":                              cluster.ErrStopped,
		"ResourceExhausted etcdserver: mvcc: database space exceeded":         cluster.ErrReadOnly,
		"Unavailable this server holds as much":                               budget.ErrExhausted,
		"DeadlineExceeded context deadline exceeded":                          context.DeadlineExceeded,
		"NotFound as it is":                                  status.Error(codes.NotFound, "as it is"),
		"Internal while putting: the disk":                   errors.New("the disk"),
		"Internal an error of the server; its log says more": nil,
	}
	c := apitest.DialGRPC(t, apitest.Serve(t, &faultyNode{Node: node, put: func(_ context.Context, r *pb.PutRequest) error {
		if cause := causes[string(r.Key)]; cause != nil {
			return fmt.Errorf("while putting: %w", cause)
		}
		panic("a bug")
	}}, httpapi.Config{}))
	for want := range causes {
		apitest.ExpectStatus(t, "put", apitest.ErrOf(c.Put(c.Ctx, &pb.PutRequest{Key: []byte(want)})), want)
	}
	apitest.ExpectStatus(t, "a call after those", c.GetKey(), "OK")
	apitest.ExpectStatus(t, "an unknown method", c.Invoke(c.Ctx, "/a.B/C", &pb.PutRequest{}, &pb.PutResponse{}), `Unimplemented unknown method "a.B/C"`)
	apitest.ExpectStatus(t, "another message", c.Invoke(c.Ctx, pb.KV_Txn_FullMethodName, &pb.PutRequest{Key: []byte{0xff}}, &pb.PutResponse{}),
		"Internal grpc: error unmarshalling request")
}

func testHasLeader(t *testing.T, node *cluster.Node) {
	const noLeader = "Unavailable etcdserver: no leader"
	n := &faultyNode{Node: node}
	address := apitest.Serve(t, n, httpapi.Config{ElectionTimeout: time.Millisecond})
	c := apitest.DialGRPC(t, address)
	picky := metadata.AppendToOutgoingContext(c.Ctx, "hasleader", "true")
	ends, stays := c.WatchKey(picky), c.WatchKey(c.Ctx)

	n.leaderless.Store(true)
	apitest.ExpectStatus(t, "an open watch", apitest.ErrOf(ends.Recv()), noLeader)
	apitest.ExpectStatus(t, "a call", apitest.ErrOf(c.Range(picky, &pb.RangeRequest{Key: c.Key(), Serializable: true})), noLeader)
	rejected, err := pb.NewWatchClient(c).Watch(picky)
	apitest.ExpectStatus(t, "opening a stream", err, "OK")
	apitest.ExpectStatus(t, "a new stream", apitest.ErrOf(rejected.Recv()), noLeader)
	resp, body := apitest.Request(t, address, "POST", "/v3/kv/range", `{"key":"YQ=="}`, "Grpc-Metadata-hasleader: true")
	if resp.StatusCode != http.StatusServiceUnavailable || !strings.Contains(body, "etcdserver: no leader") {
		t.Errorf("JSON: %s %s", resp.Status, body)
	}
	apitest.ExpectStatus(t, "a call without hasleader", c.PutKey(1), "OK")
	apitest.ExpectStatus(t, "a watch without hasleader", apitest.ErrOf(stays.Recv()), "OK")
}

// expectOnlyChecks checks that c is answered the calls with which operators check a cluster, and no others.
func expectOnlyChecks(c *apitest.GRPCClient, rejection string) {
	t, maintenance := c.T, pb.NewMaintenanceClient(c)
	t.Helper()
	apitest.ExpectStatus(t, "member list", apitest.ErrOf(pb.NewClusterClient(c).MemberList(c.Ctx, &pb.MemberListRequest{})), "OK")
	apitest.ExpectStatus(t, "status", apitest.ErrOf(maintenance.Status(c.Ctx, &pb.StatusRequest{})), "OK")
	apitest.ExpectStatus(t, "alarm list", apitest.ErrOf(maintenance.Alarm(c.Ctx, &pb.AlarmRequest{})), "OK")
	if r, err := c.Range(c.Ctx, &pb.RangeRequest{Key: []byte("health")}); err != nil || len(r.Kvs) > 0 || r.Count > 0 {
		t.Errorf("the key health: %v, %v", r, err)
	}
	apitest.ExpectStatus(t, "a range from health", apitest.ErrOf(c.Range(c.Ctx, &pb.RangeRequest{Key: []byte("health"), RangeEnd: []byte{0}})), rejection)
	apitest.ExpectStatus(t, "raising an alarm", apitest.ErrOf(maintenance.Alarm(c.Ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE})), rejection)
	apitest.ExpectStatus(t, "get", c.GetKey(), rejection)
	apitest.ExpectStatus(t, "put", c.PutKey(1), rejection)
}

func testNoV3Space(t *testing.T, node *cluster.Node) {
	n := &faultyNode{Node: node, noSpace: status.Error(codes.Unavailable, "not yet")}
	expectOnlyChecks(apitest.DialGRPC(t, apitest.Serve(t, n, httpapi.Config{})), "Unavailable not yet")
}

func TestV3IsLockedWhileAuthIsEnabled(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const locked = "PermissionDenied auth is enabled only in the v2 API"
		address := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
		apitest.Expect(t, address, "DELETE /v2/auth/unified", "", 200, "")
		c := apitest.DialGRPC(t, address)
		v2 := func(method, target, body string) {
			t.Helper()
			resp, text := apitest.Request(t, address, method, target, body, "Content-Type: application/json", "Authorization: Basic cm9vdDpwdw==")
			if resp.StatusCode >= http.StatusBadRequest {
				t.Fatalf("%s %s: %s %s", method, target, resp.Status, text)
			}
		}
		apitest.ExpectStatus(t, "put", apitest.ErrOf(c.Put(c.Ctx, &pb.PutRequest{Key: []byte("health"), Value: []byte("secret")})), "OK")
		open := c.WatchKey(c.Ctx)
		v2("PUT", "/v2/auth/users/root", `{"user":"root","password":"pw"}`)
		v2("PUT", "/v2/auth/enable", "")

		apitest.ExpectStatus(t, "an open watch", apitest.ErrOf(open.Recv()), locked)
		expectOnlyChecks(c, locked)
		for _, rt := range route.Table {
			if rt.Protocol != route.GRPC || rt.Write == route.Public || rt.Pattern == pb.Maintenance_Alarm_FullMethodName ||
				rt.Pattern == pb.Auth_Authenticate_FullMethodName {
				continue
			}
			apitest.ExpectStatus(t, rt.Pattern, c.Invoke(c.Ctx, rt.Pattern, &pb.StatusRequest{}, &pb.StatusResponse{}), locked)
		}
		for _, r := range [][3]string{{"POST", "/v3/kv/range", `{"key":"YQ=="}`}, {"POST", "/v3/watch", "{}"}, {"GET", "/v3/keys/a"},
			{"GET", "/v3/keys/?prefix=true"}, {"GET", "/v3/keys/a?wait=true"}, {"PUT", "/v3/keys/a?ttl=5", "x"}, {"DELETE", "/v3/keys/a"}} {
			if resp, body := apitest.Request(t, address, r[0], r[1], r[2]); resp.StatusCode != http.StatusForbidden || !strings.Contains(body, "auth is enabled") {
				t.Errorf("%s: %s %s", r, resp.Status, body)
			}
		}
		if _, body := apitest.Request(t, address, "GET", "/v3/keys/health", ""); strings.Contains(body, "secret") {
			t.Errorf("the key health is shown: %s", body)
		}
		v2("DELETE", "/v2/auth/enable", "")
		apitest.ExpectStatus(t, "put after auth is disabled", c.PutKey(1), "OK")
	})
}

func testUsersOfV3(t *testing.T, node *cluster.Node) {
	c := apitest.DialGRPC(t, apitest.Serve(t, node, httpapi.Config{}))
	auth := pb.NewAuthClient(c)
	apitest.ExpectStatus(t, "login", apitest.ErrOf(auth.Authenticate(c.Ctx, &pb.AuthenticateRequest{Name: "a"})), "FailedPrecondition etcdserver: authentication is not enabled")
	if r, err := auth.AuthStatus(c.Ctx, &pb.AuthStatusRequest{}); err != nil || r.Enabled || r.Header.MemberId == 0 {
		t.Errorf("auth status: %v, %v", r, err)
	}
}

func testNoJSONAPI(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{NoJSONAPI: true})
	apitest.ExpectStatus(t, "put", apitest.DialGRPC(t, address).PutKey(1), "OK")
	if resp, body := apitest.Request(t, address, "POST", "/v3/kv/range", `{"key":"YQ=="}`); resp.StatusCode != http.StatusNotFound {
		t.Errorf("%s %s", resp.Status, body)
	}
}

// One connection sees a member start, drain and close.
func testStartAndStop(t *testing.T, node *cluster.Node) {
	s := httpapi.NewStartingServer(httpapi.Config{})
	s.Waiting("it waits for a test")
	address := apitest.Run(t, s)
	c := apitest.DialGRPC(t, address)
	health, err := healthpb.NewHealthClient(c).Watch(c.Ctx, &healthpb.HealthCheckRequest{})
	apitest.ExpectStatus(t, "watching the health", err, "OK")
	expectHealth := func(want healthpb.HealthCheckResponse_ServingStatus) {
		t.Helper()
		if r, err := health.Recv(); r.GetStatus() != want {
			t.Fatalf("health: %v, %v; want %v", r, err, want)
		}
	}
	expectHealth(healthpb.HealthCheckResponse_NOT_SERVING)
	apitest.ExpectStatus(t, "get", c.GetKey(), "Unavailable the member has not started yet: it waits for a test")

	s.Start(node)
	expectHealth(healthpb.HealthCheckResponse_SERVING)
	open := c.WatchKey(c.Ctx)
	unread := apitest.DialGRPC(t, address)
	unread.WatchKey(unread.Ctx)
	for range 3 {
		apitest.ExpectStatus(t, "put", c.PutKey(200<<10), "OK")
		apitest.ExpectStatus(t, "its event", apitest.ErrOf(open.Recv()), "OK")
	}

	s.Drain(0)
	expectHealth(healthpb.HealthCheckResponse_NOT_SERVING)
	if !c.WaitForStateChange(c.Ctx, connectivity.Ready) {
		t.Error("the client was not told to go away")
	}
	if err := s.Close(c.Ctx); err != nil {
		t.Errorf("closing with open streams: %v", err)
	}
	apitest.ExpectStatus(t, "the watch", apitest.ErrOf(open.Recv()), "Unavailable etcdserver: server stopped")
}

// trickle is a connection that sends its first bytes one by one.
type trickle struct {
	net.Conn
	sent int
}

func (c *trickle) Write(p []byte) (n int, err error) {
	for ; c.sent < 30 && n < len(p) && err == nil; c.sent, n = c.sent+1, n+1 {
		_, err = c.Conn.Write(p[n : n+1])
		time.Sleep(time.Millisecond) // so that no read gets two
	}
	rest, err := c.Conn.Write(p[n:])
	return n + rest, err
}

// Each protocol finds its server, however the first bytes are cut.
func testSplit(t *testing.T, node *cluster.Node) {
	dialTrickle := func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := simtest.NetworkOf(t).Dial(ctx, address)
		return &trickle{Conn: conn}, err
	}
	member := apitest.Serve(t, node, httpapi.Config{})
	for _, address := range []string{member, apitest.ServeGateway(t, member)} {
		apitest.ExpectStatus(t, "gRPC", apitest.DialGRPC(t, address, grpc.WithContextDialer(dialTrickle)).PutKey(1), "OK")
		for _, http2 := range []bool{false, true} {
			transport := &http.Transport{Protocols: new(http.Protocols), DisableKeepAlives: true}
			transport.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) { return dialTrickle(ctx, address) }
			transport.Protocols.SetHTTP1(!http2)
			transport.Protocols.SetUnencryptedHTTP2(http2)
			r, _ := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+address+"/v2/keys/split", nil)
			resp, err := transport.RoundTrip(r)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(resp.Body)
			if !strings.Contains(string(body), `"key":"/split"`) || http2 != (resp.ProtoMajor == 2) {
				t.Errorf("%s: %s %s, %v", resp.Proto, resp.Status, body, err)
			}
		}
	}
}
