package httpapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// expectProbes asks a server as --listen-metrics-urls does. Each value is the beginning of "STATUS BODY".
func expectProbes(t *testing.T, s *httpapi.Server, probes map[string]string) {
	t.Helper()
	for target, want := range probes {
		w := direct(s.Checks(), http.MethodGet, target, "")
		if got := fmt.Sprint(w.Code, " ", w.Body); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", target, got, want)
		}
	}
}

const (
	probePassed = `200 {"status":"ok"}`
	healthTrue  = `200 {"health":"true"}`
)

func TestProbesWithoutAQuorum(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	m.fail(cluster.ErrTimeout)
	expectProbes(t, httpapi.NewServer(m, httpapi.Config{}), map[string]string{
		"/readyz?exclude=linearizable_read":                     probePassed,
		"/readyz?exclude=started&exclude=leader&exclude=quorum": probePassed,
		"/readyz?exclude=started&exclude=unknown":               `503 {"status":"failed","reasons":["the cluster has no leader","no quorum`,
		"/livez?exclude=serializable_read&verbose":              probePassed,

		"/livez/serializable_read":                "200 ok\n",
		"/readyz/serializable_read?verbose":       "200 [+]serializable_read ok\nok\n",
		"/readyz/linearizable_read":               "503 [-]linearizable_read failed: the member has not caught up",
		"/readyz/leader?exclude=leader":           "503 [-]leader failed: the cluster has no leader\n\n",
		"/readyz/unknown":                         "404 404 page not found",
		"/livez/quorum":                           "404 404 page not found",
		"/readyz/..":                              "404 only /metrics",
		"/readyz/../v2/members":                   "404 only /metrics",
		"/v2/keys/../../readyz/serializable_read": "404 only /metrics",
	})
}

// fullDisk is a member whose only fault is a nearly full disk.
type fullDisk struct{ *member }

func (fullDisk) ReadOnly() bool { return true }

func TestStartupProbesPassOnAFullDisk(t *testing.T) {
	t.Parallel()
	s := httpapi.NewServer(fullDisk{newMember(t)}, httpapi.Config{})
	for agent, want := range map[string]int{"kube-probe/1.37": http.StatusOK, "a load balancer": http.StatusServiceUnavailable} {
		for _, target := range []string{"/readyz", "/health", "/health?serializable=false"} {
			if w := direct(s.Handler(), http.MethodGet, target, "", "User-Agent: "+agent); w.Code != want {
				t.Errorf("%s of %s at a client URL: %d", target, agent, w.Code)
			}
		}
	}
	expectProbes(t, s, map[string]string{
		"/readyz":                    probePassed,
		"/health?serializable=false": healthTrue,
		"/health?serializable=true":  healthTrue,

		"/health":              "503",
		"/readyz?include=disk": `503 {"status":"failed","reasons":["the disk is nearly full`,
		"/readyz/disk":         "503 [-]disk failed",
	})
}

func TestProbesOfAMemberThatWaitsForItsQuorum(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := httpapi.NewStartingServer(httpapi.Config{})
		defer s.Close(t.Context())
		s.Waiting("it waits")
		expectProbes(t, s, map[string]string{
			"/health?exclude=NOSPACE&serializable=true": healthTrue,
			"/readyz?exclude=linearizable_read":         probePassed,
			"/readyz/serializable_read":                 "200 ok\n",
			"/livez/serializable_read":                  "200 ok\n",

			"/health?serializable=false": `503 {"health":"false"`,
			"/readyz?exclude=disk":       "503",
			"/readyz/linearizable_read":  "503 [-]linearizable_read failed: the member has not started yet: it waits\n",
			"/readyz/unknown":            "404",
		})
	})
}

// In an ordinary start, a script that waits for such a probe finds a member that serves.
func TestProbeWaitsForAQuickStart(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m, s := newMember(t), httpapi.NewStartingServer(httpapi.Config{})
		defer s.Close(t.Context())
		time.AfterFunc(time.Second, func() { s.Start(m) })
		expectProbes(t, s, map[string]string{"/health?serializable=true": healthTrue})
		expectProbes(t, s, map[string]string{"/version": "200"})
	})
}
