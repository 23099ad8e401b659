package httpapi_test

import (
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// The client URLs of these members lead nowhere, so all that is reported has come over the peer ports.
func TestClusterReport(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		config := httpapi.Config{BcryptCost: bcrypt.MinCost, AuthGuest: "none"}
		address := apitest.ServeMember(t, c, 0, config)
		config.Observer = observe.New(observe.Config{})
		config.Observer.Register(c.Nodes[1].Metrics())
		second := apitest.ServeMember(t, c, 1, config)
		for _, put := range [][2]string{
			{"/v2/keys/services/web/a?value=%7Bbroken"}, {"/v2/keys/services/secret/b?value=%7Bbroken"},
			{"/v2/keys/services/web/c?value=10.0.0.1"}, {"/v2/keys/services/web/d?value=10.0.0.2"}, {"/v2/keys/services/web/e?value=web.example"},
			{"/v2/keys/services/secret/f?value=/run/secret.sock"},
			{"/v2/auth/roles/web", `{"role":"web","permissions":{"kv":{"read":["/services/web/*"]}}}`},
			{"/v2/auth/users/web", `{"user":"web","password":"pw","roles":["web"]}`},
			{"/v2/auth/users/root", `{"user":"root","password":"pw"}`},
			{"/v2/auth/enable"},
		} {
			if resp, body := apitest.Request(t, address, "PUT", put[0], put[1]); resp.StatusCode >= http.StatusMultipleChoices {
				t.Fatalf("%s: %s", put[0], body)
			}
		}

		report, _ := apitest.AwaitReport(t, address, "root:pw", "quorum=true m0=ready m1=ready m2=unready", "m2 is not ready: it is starting", "/services/secret/b",
			"of the service secret has no address in DNS")
		if own, other := report.Members[0], report.Members[1]; own.ID != report.Self || own.Figures.Traffic.Writes != 6 ||
			own.Figures.Traffic.Reads+other.Figures.Traffic.Reads != 0 || len(report.Groups[0].Voters) != 3 {
			t.Errorf("traffic %+v and %+v, groups %+v", own.Figures.Traffic, other.Figures.Traffic, report.Groups)
		}
		for _, tt := range []struct{ user, shown, hidden string }{
			{"web:pw", "/services/web/a", "secret"}, {"web:pw", "web.example of the service web has no address in DNS", "secret"},
			{"web:wrong", "", "service"}, {"", "", "service"},
		} {
			if _, text := apitest.AwaitReport(t, address, tt.user, "quorum=true", tt.shown); strings.Contains(text, tt.hidden) {
				t.Errorf("%q is told: %s", tt.user, text)
			}
		}
		// An open console asks every two seconds, and must not cause a read of all services each time.
		apitest.Expect(t, address, "DELETE /v2/keys/services/web/a", "", http.StatusOK, "", "Authorization: Basic cm9vdDpwdw==")
		time.Sleep(2 * time.Second)
		if _, text := apitest.AwaitReport(t, address, "root:pw"); !strings.Contains(text, "/services/web/a") {
			t.Error("the services were read again at once")
		}
		time.Sleep(30 * time.Second)
		if _, text := apitest.AwaitReport(t, address, "root:pw", "/services/secret/b"); strings.Contains(text, "/services/web/a") {
			t.Error("the services were not read again")
		}
		resp, err := apitest.HTTPClient(t).Post(c.Config(1).AdvertisePeerURLs[0]+"/report", "", nil)
		if err != nil || resp.StatusCode != http.StatusUnauthorized {
			t.Fatalf("a caller that is no member: %v, %v", resp, err)
		}
		resp.Body.Close()

		// m2 is replaced by another HTTP server, and m1 by a port that answers nothing.
		takePort := func(i int) net.Listener {
			c.Stop(i)
			l, err := c.Host(i).Listen(t.Context(), strings.TrimPrefix(c.Config(i).ListenPeerURLs[0], "http://"))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { l.Close() })
			return l
		}
		port := takePort(2)
		server := &http.Server{Handler: http.NotFoundHandler()}
		defer server.Close()
		go func() { _ = server.Serve(port) }()
		takePort(1)
		apitest.AwaitReport(t, address, "root:pw", "quorum=false m0=unready m1=unreachable m2=unreachable", "m1 cannot be reached: it has not answered", "m2 cannot be reached: peer: another server answers")

		// A survey may still run while its member closes.
		apitest.AwaitReport(t, second, "", "quorum=false")
	})
}
