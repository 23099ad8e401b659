//go:build e2e

package programtest

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// Traefik watches its routes: it must see one appear, change its server, and expire with its lease.
func TestTraefik(t *testing.T) {
	onBothServers(t, "traefik", func(t *testing.T, s *site) {
		blue, green := startBackend(t, "blue"), startBackend(t, "green")
		s.commit(t, putRoute("stable", blue)...)
		address := freeport.Address(t)
		launch.ForTest(t, command(t.TempDir(), *traefikBinary,
			"--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--log.level=INFO",
			"--entryPoints.web.address="+address, "--providers.providersThrottleDuration=100ms",
			"--providers.etcd.endpoints="+s.addresses(), "--providers.etcd.tls.ca="+s.CAFile,
			"--providers.etcd.username="+appUser, "--providers.etcd.password="+appPassword))
		eventually(t, func() error { return expectBody("http://"+address+"/stable", "blue") })

		s.throughFaults(t, func(t *testing.T, round int) {
			name := fmt.Sprint("app", round)
			url := "http://" + address + "/" + name
			var lease clientv3.LeaseID
			s.Retry(t, func(ctx context.Context) error {
				granted, err := s.Root.Grant(ctx, 600)
				if err == nil {
					lease = granted.ID
				}
				return err
			})
			s.commit(t, putRoute(name, blue, clientv3.WithLease(lease))...)
			eventually(t, func() error { return expectBody(url, "blue") })

			s.commit(t, putRoute(name, green, clientv3.WithLease(lease))...)
			eventually(t, func() error { return expectBody(url, "green") })

			_, err := s.Root.Revoke(patientContext(t), lease)
			must(t, err)
			eventually(t, func() error { return expectStatus(http.MethodGet, url, "", http.StatusNotFound) })
			must(t, expectBody("http://"+address+"/stable", "blue"))
		})
	})
}

// startBackend returns the URL of a server that responds with its name.
func startBackend(t *testing.T, name string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, name) }))
	t.Cleanup(server.Close)
	return server.URL
}

// putRoute returns the writes that send the path /NAME to a backend.
func putRoute(name, backend string, options ...clientv3.OpOption) []clientv3.Op {
	return []clientv3.Op{
		clientv3.OpPut("traefik/http/routers/"+name+"/rule", "Path(`/"+name+"`)", options...),
		clientv3.OpPut("traefik/http/routers/"+name+"/service", name, options...),
		clientv3.OpPut("traefik/http/services/"+name+"/loadbalancer/servers/0/url", backend, options...),
	}
}
