package httpapi_test

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/agedtest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// Other tests rely on the fixture, and would pass unnoticed if it stopped ageing their clusters.
func TestAgedFixture(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{EventHistory: agedtest.EventHistory})
		address := apitest.ServeMember(t, c, 0, httpapi.Config{Now: time.Now})
		aged := agedtest.Start(t, agedtest.Options{URLs: []string{"http://" + address}})
		apitest.Expect(t, address, "GET /v2/keys/fleet?wait=true&waitIndex=30", "", 400, "cleared")
		apitest.Expect(t, address, "POST /v3/kv/range", `{"key":"YQ==","revision":20}`, 400, "compacted")
		aged.Evict()
		aged.Step()
		time.Sleep(20 * time.Second) // longer than the application's TTLs
		apitest.Expect(t, address, "GET /v2/services/fleet", "", 200, "192.0.2.1")
		apitest.Expect(t, address, "GET /v3/keys//fleet/leader", "", 200, "web-1")
	})
}
