package httpapi_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// serverErrors finds the series that the alerts count as failures.
var serverErrors = regexp.MustCompile(`witan_http_requests_total\{code="5.*route="(grpc|/v).*`)

// Neither a member nor a gateway counts as its own failure what a client has caused.
func TestClientsCauseNoServerErrors(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		member := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
		gateway := apitest.ServeGateway(t, member)
		apitest.Expect(t, member, "POST /v2/elections/e?ttl=600", "leader", http.StatusCreated, "")
		apitest.Expect(t, member, "POST /v2/locks/l?ttl=600", "", http.StatusCreated, "")
		apitest.Expect(t, member, "POST /v3/lock/lock", `{"name":"bA=="}`, http.StatusOK, "")
		for _, address := range []string{member, gateway} {
			for line, body := range map[string]string{
				"POST /v2/elections/e?ttl=600&wait=true": "standby",
				"POST /v2/locks/l?ttl=600&wait=true":     "",
				"GET /v2/services/s?wait=true":           "",
				"GET /v2/keys/k?wait=true":               "",
				"GET /v3/keys/k?wait=true":               "",
				"POST /v3/lock/lock":                     `{"name":"bA=="}`,
			} {
				c := apitest.OpenConn(t, address)
				fmt.Fprintf(c, "%s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s", line, len(body), body)
				time.Sleep(500 * time.Millisecond)
				c.HangUp()
			}
			apitest.Expect(t, address, "POST /v3/election/leader", `{"name":"ZQ=="}`, http.StatusInternalServerError, "election: no leader")
			c := apitest.DialGRPC(t, address)
			_, err := v3electionpb.NewElectionClient(c).Leader(c.Ctx, &v3electionpb.LeaderRequest{Name: []byte("e")})
			apitest.ExpectStatus(t, "Leader", err, "Unknown election: no leader")
		}
		time.Sleep(5 * time.Second)
		for name, address := range map[string]string{"the member": member, "the gateway": gateway} {
			_, metrics := apitest.Request(t, address, http.MethodGet, "/metrics", "")
			if failed := serverErrors.FindAllString(metrics, -1); len(failed) > 0 {
				t.Errorf("%s counts %q", name, failed)
			}
			if !strings.Contains(metrics, `witan_http_requests_total{code="499",method="WATCH",route="/v2/elections`) {
				t.Errorf("%s has not counted the abandoned campaign: %q", name, regexp.MustCompile(`witan_http_requests_total.*`).FindAllString(metrics, -1))
			}
		}
	})
}
