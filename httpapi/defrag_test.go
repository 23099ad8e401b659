package httpapi_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/usage"
)

// The garbage is too little for the member to collect it by itself.
func TestDefragmentFreesV2(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		node := clustertest.Start(t, clustertest.Options{Groups: 4}).Nodes[0]
		apitest.AwaitV3(t, node)
		address := apitest.Serve(t, node, httpapi.Config{})
		for range 30 {
			apitest.Request(t, address, "PUT", "/v2/keys/k", "value="+strings.Repeat("x", 200_000), "Content-Type: application/x-www-form-urlencoded")
		}
		defragment := func() (disk, history int64) {
			apitest.Expect(t, address, "POST /v3/maintenance/defragment", "{}", http.StatusOK, "")
			time.Sleep(2 * time.Second) // the sizes are cached
			for _, g := range node.Status().Groups {
				disk += g.StoreBytes
			}
			var r usage.Report
			_, body := apitest.Request(t, address, "GET", "/v2/usage", "")
			if err := json.Unmarshal([]byte(body), &r); err != nil {
				t.Fatal(err)
			}
			return disk, r.HistoryBytes
		}
		before, history := defragment()
		if history < 29*200_000 {
			t.Errorf("the history has only %d bytes", history)
		}
		apitest.Expect(t, address, "POST /v2/forget/k", "", http.StatusOK, "")
		if after, history := defragment(); before-after < 4_000_000 || history > 0 {
			t.Errorf("the stores went from %d to %d bytes, with %d of history", before, after, history)
		}
	})
}
