package httpapi_test

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// These tests check the order in which a server without memory rejects its clients (httpapi/admission/DESIGN.md).

const (
	fullHeap = 16 << 20
	noMemory = "no memory for more waiting clients"
)

// fullServer is a member or a gateway that watch streams on one connection have filled.
type fullServer struct {
	address string
	gateway bool                 // is the server that is full
	config  httpapi.Config       // has the guard of the server that is full
	shared  *apitest.GRPCClient  // has the streams
	open    pb.Watch_WatchClient // one of them
}

// onFullServers runs a test against a full member, a full member behind a gateway, and a full gateway.
func onFullServers(t *testing.T, test func(*testing.T, fullServer)) {
	for _, name := range []string{"member", "member behind a gateway", "gateway"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				s := fullServer{config: withHeap(fullHeap)}
				switch node := apitest.V3Node(t); name {
				case "member":
					s.address = apitest.Serve(t, node, s.config)
				case "member behind a gateway":
					s.address = apitest.ServeGateway(t, apitest.Serve(t, node, s.config))
				case "gateway":
					s.gateway = true
					s.address = apitest.ServeGatewayWith(t, gateway.Config{Admission: s.config.Admission}, "http://"+apitest.Serve(t, node, httpapi.Config{}))
				}
				s.fill(t)
				test(t, s)
			})
		})
	}
}

// fill lets one connection take all that it can, and gives the rest of the waiters' memory to others.
func (s *fullServer) fill(t *testing.T) {
	s.shared = apitest.DialGRPC(t, s.address)
	s.open = s.shared.WatchKey(t.Context())
	for {
		if _, err := leakWatches(t.Context(), s.shared, "k", 1); err != nil {
			apitest.ExpectStatus(t, "the last stream", err, "Unavailable this server has "+noMemory)
			break
		}
	}
	for guard := s.config.Admission.Memory; guard.Admit(admission.NewWaiter, 0, 0); {
		guard.Add(1 << 10)
	}
}

// addWatch adds a watch to a stream that is open.
func addWatch(stream pb.Watch_WatchClient) error {
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("k")}}}) // Recv has the error
	return apitest.ErrOf(stream.Recv())
}

// openRenewals opens a stream that stays open, and renews a lease on it.
func openRenewals(c *apitest.GRPCClient) error {
	stream, err := pb.NewLeaseClient(c).LeaseKeepAlive(c.T.Context())
	if err != nil {
		return err
	}
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: 1}) // Recv has the error
	return apitest.ErrOf(stream.Recv())
}

// callEmpty sends an empty request, and returns the error before the first response.
func callEmpty(c *apitest.GRPCClient, method string) error {
	ctx, cancel := context.WithTimeout(c.T.Context(), time.Second)
	defer cancel()
	stream, err := c.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	if err != nil {
		return err
	}
	_ = stream.SendMsg(&emptypb.Empty{}) // RecvMsg has the error
	_ = stream.CloseSend()
	return stream.RecvMsg(&emptypb.Empty{})
}

func TestFullServerRejectsOnlyCallsThatWait(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	waits := []string{"/etcdserverpb.Watch/Watch", "/v3lockpb.Lock/Lock", "/v3electionpb.Election/Campaign", "/v3electionpb.Election/Observe"}
	onFullServers(t, func(t *testing.T, s fullServer) {
		for _, rt := range route.Table {
			if rt.Protocol != route.GRPC || rt.Pattern == "" {
				continue
			}
			own := apitest.DialGRPC(t, s.address)
			if err := own.GetKey(); err != nil {
				t.Fatalf("a new connection: %v", err)
			}
			for connection, c := range map[string]*apitest.GRPCClient{"its own": own, "a shared": s.shared} {
				err := callEmpty(c, rt.Pattern)
				if rejected := strings.Contains(fmt.Sprint(err), noMemory); rejected != slices.Contains(waits, rt.Pattern) {
					t.Errorf("%s on %s connection: %v", rt.Pattern, connection, err)
				}
			}
			_ = own.Close()
		}
	})
}

func TestFullServerRejectsOnlyRequestsThatWait(t *testing.T) {
	t.Parallel()
	always := []string{"/v2/barriers/x", "/v3/watch", "/v3/lock/lock", "/v3/election/campaign", "/v3/election/observe"}
	parameter := regexp.MustCompile(`\{\w+\}|\*`)
	onFullServers(t, func(t *testing.T, s fullServer) {
		expect := func(method, target string, want bool) {
			t.Helper()
			c := apitest.OpenConn(t, s.address)
			defer c.Close()
			fmt.Fprintf(c, "%s %s HTTP/1.1\r\nHost: witan\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}", method, target)
			resp, err := http.ReadResponse(c.Reader, nil)
			if err != nil {
				t.Fatalf("%s %s: %v", method, target, err)
			}
			defer resp.Body.Close()
			if rejected := resp.StatusCode == http.StatusServiceUnavailable; rejected != want {
				t.Errorf("%s %s: %s", method, target, resp.Status)
			}
		}
		for _, rt := range route.Table {
			if rt.Protocol != route.HTTP1 || rt.Pattern == "" {
				continue
			}
			target := parameter.ReplaceAllString(rt.Pattern, "x")
			for _, method := range []string{"GET", "POST", "PUT", "DELETE"} {
				// A GET of a JSON path asks for a WebSocket, which stays open.
				if rt.Allows(method) && (rt.Call == "" || method == "POST") {
					expect(method, target, slices.Contains(always, target))
				}
			}
			if rt.Waits != route.Never && rt.Call == "" {
				expect("GET", target+"?wait=true", true)
			}
		}
	})
}

func TestOrderOfRejections(t *testing.T) {
	t.Parallel()
	onFullServers(t, func(t *testing.T, s fullServer) {
		guard := s.config.Admission.Memory
		apitest.ExpectStatus(t, "a watch on an open stream", addWatch(s.open), "OK")

		guard.Add(fullHeap / 16)
		if !s.gateway { // which does not look into streams
			apitest.ExpectStatus(t, "a watch beyond the reserve", addWatch(s.open), "Unavailable this server has "+noMemory)
		}
		operator := apitest.DialGRPC(t, s.address)
		apitest.ExpectStatus(t, "a new connection", operator.GetKey(), "OK")

		guard.Add(fullHeap / 32)
		apitest.ExpectStatus(t, "renewals on a shared connection", openRenewals(s.shared), "OK")
		apitest.ExpectStatus(t, "renewals on another connection", openRenewals(operator), "OK")

		guard.Add(fullHeap / 16)
		apitest.ExpectStatus(t, "renewals beyond their reserve", openRenewals(s.shared), "Unavailable this server has "+noMemory)
		apitest.ExpectStatus(t, "an ordinary call", operator.PutKey(1), "OK")
		apitest.Expect(t, s.address, "POST /v3/lease/keepalive", `{"ID":"1"}`, 200, `"ID":"1"`)
		apitest.Expect(t, s.address, "GET /health", "", 200, "true")
	})
}

// A reserve is not for one client alone.
func TestLeakedStreamsLeaveMemoryForOthers(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func(*apitest.GRPCClient) error{"renewals": openRenewals, "health watches": openHealthWatch} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				address := apitest.Serve(t, apitest.V3Node(t), withHeap(2<<20))
				leaker := apitest.DialGRPC(t, address)
				for open(leaker) == nil {
					continue
				}
				apitest.ExpectStatus(t, "another client", open(apitest.DialGRPC(t, address)), "OK")
			})
		})
	}
}

func openHealthWatch(c *apitest.GRPCClient) error {
	stream, err := healthpb.NewHealthClient(c).Watch(c.T.Context(), &healthpb.HealthCheckRequest{})
	if err != nil {
		return err
	}
	return apitest.ErrOf(stream.Recv())
}

func TestWatchLimitLeavesRoomForRenewals(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		address := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{Admission: admission.Limits{Watches: 6}})
		c := apitest.DialGRPC(t, address)
		for range 10 {
			_, _ = leakWatches(t.Context(), c, "k", 1) // the last ones are rejected
		}
		for i := range 6 {
			apitest.ExpectStatus(t, fmt.Sprint("stream ", i), openRenewals(c), "OK")
		}
		_ = openRenewals(c) // it may use the reserve
		apitest.ExpectStatus(t, "too many streams", openRenewals(c), "Unavailable too many watches")
		apitest.Expect(t, address, "POST /v3/lease/keepalive", `{"ID":"1"}`, 200, `"ID":"1"`)
	})
}

// A write that is on its way would fail if its connection were closed.
func TestRejectedWatchLeavesWritersConnected(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		config := withHeap(fullHeap)
		address := apitest.Serve(t, apitest.V3Node(t), config)
		config.Admission.Memory.Add(fullHeap - fullHeap/16)
		expectAfterRejection := func(ctx context.Context, c *apitest.GRPCClient, client string, want connectivity.State) {
			t.Helper()
			_, err := leakWatches(ctx, c, "k", 1)
			apitest.ExpectStatus(t, "a watch of "+client, err, "Unavailable this server has "+noMemory)
			time.Sleep(time.Second)
			if state := c.GetState(); state != want {
				t.Errorf("the connection of %s is %v, want %v", client, state, want)
			}
		}
		viaGateway := metadata.AppendToOutgoingContext(t.Context(), "via", "2 witan-gateway")
		expectAfterRejection(viaGateway, apitest.DialGRPC(t, address), "a gateway", connectivity.Ready)

		writer := apitest.DialGRPC(t, address)
		apitest.ExpectStatus(t, "a put", writer.PutKey(1), "OK")
		expectAfterRejection(t.Context(), writer, "a writer", connectivity.Ready)

		reader := apitest.DialGRPC(t, address)
		apitest.ExpectStatus(t, "a get", reader.GetKey(), "OK")
		_, err := healthpb.NewHealthClient(reader).Check(t.Context(), &healthpb.HealthCheckRequest{})
		apitest.ExpectStatus(t, "a health check", err, "OK")
		expectAfterRejection(t.Context(), reader, "a reader", connectivity.Idle)
	})
}
