//go:build e2e && linux

package springtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// backend starts a server that responds with its name and the path, and returns its address.
func backend(t *testing.T, name string) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, name+" "+r.URL.EscapedPath())
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func awaitNoRoute(t *testing.T, gateway *app, path string) {
	t.Helper()
	poll.Until(t, path+" has no route", func() bool {
		_, err := fetch("http://" + gateway.address + path)
		return err != nil && strings.Contains(err.Error(), "404 Not Found")
	})
}

func TestGateway(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		const locator = "spring.cloud.gateway.server.webflux.discovery.locator."
		settings := []string{
			"--spring.config.import=witan:" + shopFile, "--witan.cache-directory=cache", "--" + locator + "enabled=true",
			"--spring.cloud.discovery.client.simple.instances.legacy[0].uri=http://" + backend(t, "legacy"),
		}
		s.set(t, shopFile, "note: one\n")
		s.set(t, "/services/shop/1", backend(t, "shop"))
		gateway := s.start(t, "gateway", settings...)
		gateway.await(t, "/shop/x", "shop /x")
		gateway.want(t, "/legacy/x", "legacy /x")
		gateway.want(t, "/hosts?name=slow", "[slow]")
		gateway.want(t, "/hosts?name=bank", "AuthException")

		for _, name := range []string{"Order Service", "a("} { // these must not break the routes of others
			s.run(t, "", "witanctl role grant shop --read --path '/services/"+name+"/*'")
			s.run(t, "", "witanctl set '/services/"+name+"/1' "+backend(t, "odd"))
		}
		gateway.awaitLog(t, "The service 'Order Service' gets no route")
		s.set(t, "/services/orders/1", backend(t, "orders"))
		gateway.await(t, "/orders/x", "orders /x")
		s.run(t, "", "witanctl weight orders 1 0")
		awaitNoRoute(t, gateway, "/orders/x")

		// The second change is under the prefix of the bean whose predicates come from code.
		s.set(t, shopFile, "note: two\n")
		gateway.awaitLog(t, "Changed: [note]")
		s.set(t, shopFile, "note: two\n"+locator+"lower-case-service-id: true\n")
		gateway.awaitLog(t, "Changed: ["+locator)
		s.run(t, "", "witanctl weight orders 1 1")
		gateway.await(t, "/orders/x", "orders /x")
		gateway.want(t, "/shop/x", "shop /x")

		s.killAll()
		gateway.awaitLog(t, "no endpoint can serve the request")
		gateway.want(t, "/orders/x", "orders /x")
		gateway.Kill()

		gateway = s.start(t, "gateway", settings...)
		gateway.awaitLog(t, "Cannot list the services in witan")
		gateway.await(t, "/legacy/x", "legacy /x")
		gateway.want(t, "/hosts?name=slow", "[slow]")
		gateway.want(t, "/hosts?name=orders", "UnavailableException")
		s.restartAll(t)
		gateway.await(t, "/orders/x", "orders /x")
	})
}
