package undoapi_test

import (
	"context"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/v3kv"
)

// racedNode is a member at which another client writes the v3 key k just before each transaction.
type racedNode struct{ *cluster.Node }

func (n racedNode) Flat() (v3kv.Space, error) {
	space, err := n.Node.Flat()
	return racedSpace{space}, err
}

type racedSpace struct{ v3kv.Space }

func (s racedSpace) Txn(ctx context.Context, r *pb.TxnRequest, reserve v3kv.Reserve) (*pb.TxnResponse, error) {
	if _, err := s.Put(ctx, &pb.PutRequest{Key: []byte("k"), Value: []byte("concurrent")}); err != nil {
		return nil, err
	}
	return s.Space.Txn(ctx, r, reserve)
}

func TestV3UndoKeepsAConcurrentWrite(t *testing.T) {
	t.Parallel()
	for name, writes := range map[string][2]string{
		"add":    {"/v3/kv/put", "bw=="},
		"change": {"/v3/kv/put", "aw=="},
		"remove": {"/v3/kv/deleterange", "aw=="},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				mistake, existing := writes[0], writes[1]
				address := apitest.Serve(t, racedNode{apitest.V3Node(t)}, httpapi.Config{})
				apitest.Expect(t, address, "POST /v3/kv/put", `{"key":"`+existing+`","value":"MQ=="}`, 200, "")
				apitest.Expect(t, address, "POST "+mistake, `{"key":"aw=="}`, 200, `"revision":"3"`)
				apitest.Expect(t, address, "POST /v3/undo?index=3&dryRun=true", "", 200, `"complete":true`)
				apitest.Expect(t, address, "POST /v3/undo?index=3", "", 409, "later changes of k")
				apitest.Expect(t, address, "GET /v3/keys/k", "", 200, "concurrent")
			})
		})
	}
}

// Each row makes the undo plan another kind of write, which must be conditional.
func TestV2UndoKeepsAConcurrentWrite(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		mistake, concurrent string
		status              int
	}{
		"add":                       {"PUT /v2/keys/app/new?value=bad", "/app/new", 409},
		"change":                    {"PUT /v2/keys/app/old?value=bad", "/app/old", 409},
		"remove":                    {"DELETE /v2/keys/app/old", "/app/old", 409},
		"new directory is filled":   {"PUT /v2/keys/app/dir?dir=true", "/app/dir/k", 200}, // the directory stays
		"new directory is replaced": {"PUT /v2/keys/app/dir?dir=true", "/app/dir", 409},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
				s.Write("/app/old=good")
				method, target, _ := strings.Cut(tt.mistake, " ")
				resp, _ := apitest.Request(t, s.Address, method, target, "")
				s.BeforeWrite = func() error {
					s.BeforeWrite = nil
					_, _ = s.Try("-" + tt.concurrent) // the key may not exist
					s.Write(tt.concurrent + "=concurrent")
					return nil
				}
				s.Expect("POST /v2/undo?index="+resp.Header.Get("X-Etcd-Index"), tt.status, "")
				s.Expect("GET /v2/keys"+tt.concurrent, 200, "concurrent")
			})
		})
	}
}
