package httpapi_test

import (
	"context"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
)

// etcd's Go client repeats a write that was refused before anything was done.
func TestRefusedWritesAreRepeated(t *testing.T) {
	t.Parallel()
	node := clustertest.Start(t, clustertest.Options{}).Nodes[0]
	for name, refusing := range map[string]*httpapi.Server{
		"starting": httpapi.NewStartingServer(httpapi.Config{}),
		"rate":     httpapi.NewServer(node, httpapi.Config{Admission: admission.Limits{Rate: 1}}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, err := clientv3.New(clientv3.Config{Endpoints: []string{run(t, refusing), serve(t, node, httpapi.Config{})}, Logger: zap.NewNop()})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
			defer cancel()
			const puts = 6
			for range puts {
				if _, err := c.Put(ctx, name, "v"); err != nil {
					t.Fatal(err)
				}
			}
			if r, err := c.Get(ctx, name); err != nil || r.Kvs[0].Version != puts {
				t.Errorf("after %d puts: %v, %v", puts, r, err)
			}
		})
	}
}
