package httpapi_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// smallGateway has a budget of 1 MiB.
var smallGateway = gateway.Config{Limits: httpserver.Limits{MaxBufferBytes: 1 << 20}}

// serveFakeMember returns the URL of a member that is healthy, and passes its posts to post.
func serveFakeMember(t *testing.T, post http.HandlerFunc) string {
	t.Helper()
	return apitest.ServeHandler(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			_, _ = io.WriteString(w, `{"health":"true"}`)
			return
		}
		w.Header().Set("Content-Type", r.Header.Get("Content-Type"))
		post(w, r)
	})
}

// The member never ends its message, so the client gets the start only if the gateway does not hold it.
func TestGatewayHoldsNoLargeMessage(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		start := append(binary.BigEndian.AppendUint32([]byte{0}, 1<<30), bytes.Repeat([]byte("abcdefg"), 1<<19)...)
		address := apitest.ServeGatewayWith(t, smallGateway, serveFakeMember(t, func(w http.ResponseWriter, r *http.Request) {
			_, _ = w.Write(start)
			<-r.Context().Done()
		}))
		for _, path := range []string{pb.KV_Range_FullMethodName, pb.Watch_Watch_FullMethodName, "/v3/watch"} {
			ctx, cancel := context.WithTimeout(t.Context(), apitest.Timeout)
			req := httptest.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+path, bytes.NewReader(make([]byte, 5)))
			req.RequestURI = ""
			transport := simtest.Transport(t, simtest.NetworkOf(t))
			transport.Protocols = new(http.Protocols)
			if path != "/v3/watch" {
				transport.Protocols.SetUnencryptedHTTP2(true)
				req.Header.Set("Content-Type", "application/grpc")
			}
			resp, err := transport.RoundTrip(req)
			if err != nil {
				t.Fatalf("%s: %v", path, err)
			}
			got := make([]byte, len(start)/2)
			if _, err := io.ReadFull(resp.Body, got); err != nil || !bytes.HasPrefix(start, got) {
				t.Errorf("%s: got %.20q, %v", path, got, err)
			}
			cancel()
			_ = resp.Body.Close()
			transport.CloseIdleConnections()
		}
	})
}

// A read goes to another member if the client has got nothing of the response that broke off.
func TestGatewayRepeatsABrokenRead(t *testing.T) {
	t.Parallel()
	breaking := func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte{0, 0, 0, 1, 0, 'x'})
		_ = http.NewResponseController(w).Flush()
		panic(http.ErrAbortHandler)
	}
	c := apitest.DialGRPC(t, apitest.ServeGatewayWith(t, smallGateway, serveFakeMember(t, breaking), serveFakeMember(t, breaking)))
	apitest.ExpectStatus(t, "get", c.GetKey(), "Unavailable proxy: unable to get response from 2 endpoint(s)")
	apitest.ExpectStatus(t, "put", c.PutKey(1), "Unavailable proxy: no answer came from")
}

func TestGatewayPassesBinaryMetadataAndAnyStatus(t *testing.T) {
	t.Parallel()
	c := apitest.DialGRPC(t, apitest.ServeGatewayWith(t, smallGateway, serveFakeMember(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Grpc-Status", "9")
		w.Header().Set("Grpc-Message", "100%25 sch%C3%B6n")
		w.Header().Set("Back-Bin", r.Header.Get("Forth-Bin"))
	})))
	c.Ctx = metadata.AppendToOutgoingContext(c.Ctx, "forth-bin", "\x00\xff", "upgrade", "no")
	var trailer metadata.MD
	apitest.ExpectStatus(t, "put", c.PutKey(1, grpc.Trailer(&trailer)), "FailedPrecondition 100% schön")
	if got := strings.Join(trailer["back-bin"], ","); got != "\x00\xff" {
		t.Errorf("the trailer has %q", got)
	}
}

func TestGatewayRelaysLargeResponses(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const size = 1<<20 + 7
		member := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{Limits: httpserver.Limits{MaxHeaderBytes: 8 << 10}})
		c := apitest.DialGRPC(t, apitest.ServeGatewayWith(t, smallGateway, "http://"+member))
		events := c.WatchKey(c.Ctx)
		for range 2 {
			apitest.ExpectStatus(t, "put", c.PutKey(size), "OK")
			if r, err := events.Recv(); err != nil || bytes.Count(r.Events[0].Kv.Value, []byte("v")) != size {
				t.Fatalf("the event: %v", err)
			}
		}
		if r, err := c.Range(c.Ctx, &pb.RangeRequest{Key: c.Key()}); err != nil || bytes.Count(r.Kvs[0].Value, []byte("v")) != size {
			t.Fatalf("the range: %v", err)
		}
		c.Ctx = metadata.AppendToOutgoingContext(c.Ctx, "long", strings.Repeat("x", 16<<10))
		apitest.ExpectStatus(t, "a call that is the client's fault", c.GetKey(), "Internal proxy: the metadata")
	})
}
