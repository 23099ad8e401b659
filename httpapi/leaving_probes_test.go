package httpapi_test

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestLeavingMemberIsNotReady(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		a := apitest.ServeMember(t, c, 0, httpapi.Config{})
		time.Sleep(5 * time.Second)
		apitest.Expect(t, a, "GET /readyz", "", 200, "")
		go func() { _ = c.Nodes[0].RemoveMember(t.Context(), c.Nodes[0].Status().ID) }()
		poll.Until(t, "the removal has begun", c.Nodes[0].Leaving)
		apitest.Expect(t, a, "GET /health", "", 503, "being removed")
		apitest.Expect(t, a, "GET /readyz", "", 503, "being removed")
		apitest.Expect(t, a, "GET /health?serializable=true", "", 200, "")
	})
}
