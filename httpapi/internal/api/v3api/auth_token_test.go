package v3api_test

import (
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// A client that only holds a lock may send nothing but renewals for hours, all on one stream. Many libraries do not
// log in again, so their next call needs the token with which the stream was opened.
func TestRequestsOnAStreamUseTheToken(t *testing.T) {
	t.Parallel()
	const tokenTTL = 10 * time.Second
	tokens, err := httpapi.ParseTokens("simple", "10")
	if err != nil {
		t.Fatal(err)
	}

	// Each function opens a stream, and returns how to make one request on it.
	for name, open := range map[string]func(v3Session) (request func()){
		"renewals": func(s v3Session) func() {
			s.try(pb.Lease_LeaseGrant_FullMethodName, "ID:1 TTL:9000", "OK")
			stream, err := pb.NewLeaseClient(s).LeaseKeepAlive(s.Ctx)
			apitest.ExpectStatus(s.T, "opening the stream", err, "OK")
			return func() {
				_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: 1}) // Recv tells why a stream has ended
				apitest.ExpectStatus(s.T, "a renewal", apitest.ErrOf(stream.Recv()), "OK")
			}
		},
		"new watches": func(s v3Session) func() {
			stream := s.watches()
			return func() {
				stream.create(`key:"k"`)
				stream.expectPart(" created")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				root := visit(t, apitest.V3Node(t), httpapi.Config{Tokens: tokens}).enable()
				request := open(root)
				for range 4 {
					time.Sleep(tokenTTL / 2)
					request()
				}
				root.try(pb.KV_Range_FullMethodName, `key:"k"`, "OK")

				// A silent stream does not keep the token. The stream outlives it, but cannot bring it back.
				time.Sleep(2 * tokenTTL)
				request()
				root.try(pb.KV_Range_FullMethodName, `key:"k"`, invalidToken)
			})
		})
	}
}
