//go:build e2e && linux

package springtest

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func (s site) startOrders(t *testing.T, settings ...string) *app {
	t.Helper()
	orders := s.start(t, "orders", settings...)
	orders.awaitLog(t, "Registered orders in witan as "+orders.address)
	return orders
}

func (s site) weigh(t *testing.T, orders *app, weight int) {
	t.Helper()
	s.run(t, "", fmt.Sprintf("witanctl weight orders %s %d", orders.address, weight))
}

// awaitShares waits until one round of requests reaches each instance as often as shares says.
func awaitShares(t *testing.T, shop *app, shares map[string]int) {
	t.Helper()
	poll.UntilNil(t, func() error {
		got := map[string]int{}
		for _, share := range shares {
			for range share {
				body, err := fetch("http://" + shop.address + "/order")
				if err != nil {
					return err
				}
				got[strings.TrimPrefix(body, "served by ")]++
			}
		}
		if !maps.Equal(got, shares) {
			return fmt.Errorf("the shares are %v, want %v", got, shares)
		}
		return nil
	})
}

func TestDiscovery(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		s.set(t, shopFile, "shop.color: blue\n")
		s.run(t, "", "witanctl role grant shop --path '/services/orders/*' --write")
		const fixed = "--spring.cloud.discovery.client.simple.instances."
		shop := s.start(t, "probe", fixed+"legacy[0].uri=http://legacy:1") // it has WebClient, so LoadBalancer uses the reactive client
		shop.want(t, "/instances?name=legacy", "[http://legacy:1]")        // witan would refuse this name
		orders := []*app{s.startOrders(t), s.startOrders(t), s.startOrders(t)}
		a, b, c := orders[0].address, orders[1].address, orders[2].address
		awaitShares(t, shop, map[string]int{a: 2, b: 2, c: 2})
		shop.want(t, "/services", "[legacy, orders]") // the shop has not asked to be registered

		s.weigh(t, orders[0], 3)
		s.weigh(t, orders[2], 0)
		awaitShares(t, shop, map[string]int{a: 6, b: 2})

		t.Run("the user's properties win", func(t *testing.T) {
			s.set(t, directory+"spring.cloud.loadbalancer.configurations", "default")
			blocking := s.start(t, "probe", "--spring.config.import=witan:"+directory,
				"DEFAULT_PROPERTY=spring.cloud.loadbalancer.cache.enabled=true", "--spring.cloud.discovery.reactive.enabled=false",
				fixed+"orders[0].uri=http://legacy:1", "--witan.discovery.order=-1")
			awaitShares(t, blocking, map[string]int{a: 4, b: 4})
			blocking.want(t, "/property?name=spring.cloud.loadbalancer.cache.enabled", "true")
		})

		s.weigh(t, orders[0], 1)
		s.weigh(t, orders[2], 1)
		awaitShares(t, shop, map[string]int{a: 2, b: 2, c: 2})
		rollingRestart(t, s, shop, orders)

		s.killAll()
		shop.awaitLog(t, "no endpoint can serve the request")
		shop.get(t, "/order")
		shop.want(t, "/services", "[legacy, orders]")
		shop.want(t, "/instances?name=legacy", "[http://legacy:1]")
	})
}

func rollingRestart(t *testing.T, s site, shop *app, old []*app) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	var callers sync.WaitGroup
	var served atomic.Int64
	defer callers.Wait()
	defer stop()
	callers.Go(func() {
		for ctx.Err() == nil {
			if _, err := fetch("http://" + shop.address + "/order"); err != nil {
				t.Errorf("a request has failed in the rolling restart: %v", err)
				return
			}
			served.Add(1)
		}
	})
	shares := map[string]int{}
	for _, orders := range old {
		orders.Stop(t, syscall.SIGTERM)
		shares[s.startOrders(t).address] = 2
	}
	stop()
	callers.Wait()
	t.Logf("the rolling restart served %d requests", served.Load())
	awaitShares(t, shop, shares)
}

func TestRegistration(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		const register = "--witan.discovery.register=true"
		s.set(t, shopFile, "shop.color: blue\n")
		s.launch(t, "orders", "--spring.application.name=").wantFailure(t, "Set spring.application.name")

		// The delay is longer than the test, so no check below races with its end.
		shop := s.start(t, "probe", register, "--witan.discovery.shutdown-delay=1h",
			"--witan.discovery.host=::1", "--witan.discovery.port=8443",
			"--spring.application.name=orders")
		shop.awaitLog(t, "The user must be able to write /services/orders/*")
		s.run(t, "", "witanctl role grant shop --path '/services/orders/*' --write")
		s.awaitInstances(t, "orders", "[::1]:8443")

		s.set(t, "/services/orders/secure", "https://orders.example.com")
		shop.await(t, "/instances?name=orders", "[http://[::1]:8443, https://orders.example.com:443]")
		s.run(t, "", "witanctl rm /services/orders/secure")

		// A drain outlasts a change of readiness.
		s.run(t, "", "witanctl weight orders '[::1]:8443' 0")
		shop.get(t, "/readiness?state=REFUSING_TRAFFIC")
		s.run(t, "", "timeout 60 sh -c 'until witanctl services orders | grep \"down.*not ready\"; do sleep 0.1; done'")
		shop.get(t, "/readiness?state=ACCEPTING_TRAFFIC")
		s.run(t, "", "timeout 60 sh -c 'until witanctl services orders | grep drained; do sleep 0.1; done'")
		s.run(t, "", "witanctl weight orders '[::1]:8443' 1")
		s.awaitInstances(t, "orders", "[::1]:8443")

		must(t, shop.Signal(syscall.SIGTERM))
		s.awaitInstances(t, "orders")
		shop.want(t, "/color", "blue")
		shop.want(t, "/instances?name=orders", "[]")
		if strings.Contains(shop.Log(), "graceful shutdown") {
			t.Error("the graceful shutdown has begun before the end of the delay")
		}
	})
}

func TestFailedDeregistrationIsReported(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		s.run(t, "", "witanctl role grant shop --path '/services/orders/*' --write")
		orders := s.startOrders(t)
		s.killAll()
		orders.Stop(t, syscall.SIGTERM)
		_, afterwards, _ := strings.Cut(orders.Log(), "Deregistering orders")
		wantTexts(t, afterwards, "no endpoint can serve the request")
	})
}

func TestSpringsSwitches(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		s.set(t, shopFile, "shop.color: blue\n")
		shop := s.start(t, "probe", "--witan.discovery.register=true", "--witan.cache-directory=cache",
			"--spring.cloud.discovery.enabled=false", "--spring.cloud.refresh.enabled=false")
		shop.want(t, "/property?name=shop.color", "blue")
		shop.want(t, "/beans", "[witanClient, witanLoggingLevels, witanPasswordSanitizer, witanRefresher]")

		// Without refreshes, the cache still follows the key.
		const changed = "shop.color: red\n"
		s.set(t, shopFile, changed)
		poll.Until(t, "the cache has the change", func() bool {
			files, err := filepath.Glob(s.dir + "/cache/*.json")
			must(t, err)
			return len(files) == 1 && strings.Contains(read(t, files[0]), base64.StdEncoding.EncodeToString([]byte(changed)))
		})
	})
}

func TestRegistrationWithTLS(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		s.run(t, "", "openssl req -x509 -newkey ed25519 -nodes -subj /CN=shop -keyout web.key -out web.crt")
		// Without witan.endpoints, which the example's file has, the variables of root.env apply.
		root := strings.Fields(s.run(t, "", "env | grep ^WITANCTL_"))
		orders := s.start(t, "orders", append(root,
			"WITAN_ENDPOINTS=", "unset WITAN_CAFILE", "unset WITAN_USERNAME", "unset WITAN_PASSWORD",
			"--server.ssl.certificate=file:web.crt", "--server.ssl.certificate-private-key=file:web.key")...)
		s.awaitInstances(t, "orders", "https://"+orders.address)
	})
}
