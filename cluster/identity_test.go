package cluster_test

import (
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// These tests move pods between addresses while DNS lags behind. pods.check verifies three properties:
//
//   - Availability: a majority that can connect to each other serves, whatever DNS says.
//   - Isolation: no member joins or serves a different cluster.
//   - Integrity: no member with intact data rejects it.

var podSeeds = flag.Int("pod-seeds", 1, "how many seeds TestPodsMoveAtRandom runs")

// runPodScenarios runs each scenario on a new cluster of three. Under -short it runs only the one named quick.
func runPodScenarios(t *testing.T, quick string, scenarios map[string]func(*testing.T, *pods)) {
	for name, scenario := range scenarios {
		t.Run(name, func(t *testing.T) {
			if name != quick {
				simtest.Long(t)
			}
			runWithDNS(t, func(t *testing.T) {
				p := startPods(t, "ours", 3)
				scenario(t, p)
				p.check()
			})
		})
	}
}

func TestPodsServeWhateverDNSSays(t *testing.T) {
	runPodScenarios(t, "two move and the third stops", map[string]func(*testing.T, *pods){
		"two move and the third stops": func(_ *testing.T, p *pods) {
			p.move(1)
			p.move(2)
			p.check()
			p.stop(0)
		},
		"a new pod has no record": func(_ *testing.T, p *pods) {
			p.setRecord(3, simtest.Record{})
			p.start(3, p.Host(3))
		},
		"all rotate": func(_ *testing.T, p *pods) {
			free := []*simtest.Host{p.stop(1), p.stop(2), p.stop(0)}
			for i, at := range free {
				p.start(i, at)
			}
		},
		"the only two swap": func(_ *testing.T, p *pods) {
			free := []*simtest.Host{p.stop(1), p.stop(0), p.stop(2)}
			p.start(0, free[0])
			p.start(1, free[1])
		},
		"behind NAT and without records": func(t *testing.T, p *pods) {
			at := simtest.Of(t).NewHost()
			at.Masquerade(p.stop(1))
			p.start(1, at)
			p.check()
			for i := range 3 {
				p.setRecord(i, simtest.Record{})
			}
			p.start(1, p.stop(1))
		},
	})
}

func TestPodsStayInTheirCluster(t *testing.T) {
	// The only member that the empty pod finds at first belongs to the other cluster.
	misled := func(t *testing.T, p *pods, empty int) {
		other := startPods(t, "theirs", 1)
		p.setRecord(0, simtest.Record{Host: other.Host(0)})
		p.setRecord(1, simtest.Record{Host: other.Host(0)})
		p.setRecord(2, simtest.Record{})
		p.publish(empty)
		p.start(empty, p.Host(empty))
		time.Sleep(5 * time.Second)
		other.check()
		p.running[empty].waits(p.running[empty].told, "another cluster", other.name(0), "DNS")
		p.publish(1)
	}
	runPodScenarios(t, "a wiped pod", map[string]func(*testing.T, *pods){
		"a wiped pod": func(t *testing.T, p *pods) {
			p.stop(2)
			p.PutData(2, "")
			misled(t, p, 2)
		},
		"a new pod": func(t *testing.T, p *pods) { misled(t, p, 3) },
		"a twin with the same flags": func(t *testing.T, p *pods) {
			free := []*simtest.Host{p.stop(0), p.stop(1), p.stop(2)}
			twin := startPods(t, p.domain, 3)
			mustPut(t, twin.running[0].node, "/owner", "the twin")
			p.publish(0)
			for i, at := range free {
				p.start(i, at)
			}
			p.check()
			twin.checkSafety()
		},
		"a record changes before the request to join": func(t *testing.T, p *pods) {
			request := peer.JoinRequest{Cluster: "c1", PeerURLs: []string{"http://m3.theirs.test:2380"}, Instance: 1, Add: true}
			if _, err := (peer.Dialer{Network: p.Host(3)}).Join(t.Context(), p.Config(0).AdvertisePeerURLs[0], request); err == nil {
				t.Error("a request for another cluster was accepted")
			}
		},
	})
}

// serveAt runs a web server on the peer port of a host.
func serveAt(t *testing.T, at *simtest.Host, h http.Handler) {
	t.Helper()
	at.SetVacant(false)
	l, err := at.Listen(t.Context(), at.IP()+":2380")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: h}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
}

func TestPodsKeepTheirData(t *testing.T) {
	runPodScenarios(t, "behind HTTP proxies", map[string]func(*testing.T, *pods){
		"behind HTTP proxies": func(t *testing.T, p *pods) {
			for i, front := range []*simtest.Host{p.stop(0), p.stop(1), p.stop(2)} {
				p.Config(i).ListenPeerURLs = []string{"http://" + front.IP() + ":2390"}
				proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: front.IP() + ":2390"})
				upstream := simtest.Transport(t, front)
				upstream.DisableKeepAlives = i > 0
				proxy.Transport = upstream
				proxy.ErrorLog = log.New(io.Discard, "", 0)
				serveAt(t, front, proxy)
				p.running[i] = begin(t, p.Cluster, i)
			}
		},
		"a web server has the addresses of the peers": func(t *testing.T, p *pods) {
			for _, status := range []int{http.StatusConflict, http.StatusGone, http.StatusUpgradeRequired} {
				web := simtest.Of(t).NewHost()
				serveAt(t, web, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
				p.setRecord(1, simtest.Record{Host: web})
				p.setRecord(2, simtest.Record{Host: web})
				p.move(0)
				time.Sleep(5 * time.Second)
				p.checkSafety()
			}
			p.publish(1)
		},
		"a new pod gets the address of a stopped one": func(t *testing.T, p *pods) {
			p.start(3, p.stop(2))
			p.publish(3)
			time.Sleep(10 * time.Second)
			p.start(2, simtest.Of(t).NewHost())
			p.publish(2)
		},
		"one accuser responds under two names": func(_ *testing.T, p *pods) {
			p.stop(0)
			p.stop(1)
			older := []string{p.CopyData(0), p.CopyData(1)}
			for range 3 {
				p.start(0, p.Host(0))
				p.start(1, p.Host(1))
				p.check()
				p.stop(0)
				p.stop(1)
			}
			p.PutData(0, older[0])
			p.PutData(1, older[1])
			p.setRecord(1, simtest.Record{Host: p.Host(2)})
			p.start(0, p.Host(0))
			time.Sleep(10 * time.Second)
			p.checkSafety()
			p.stop(2)
			p.start(0, p.stop(0))
			p.start(1, p.Host(1))
		},
	})
}

// Two clusters draw their addresses from one small pool.
func TestPodsMoveAtRandom(t *testing.T) {
	simtest.Long(t)
	for seed := range uint64(*podSeeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			runWithDNS(t, func(t *testing.T) {
				rng := rand.New(rand.NewPCG(seed, 0))
				clusters := []*pods{startPods(t, "ours", 3), startPods(t, "theirs", 3)}
				free := []*simtest.Host{simtest.Of(t).NewHost()}
				for range 8 {
					free = clusters[rng.IntN(2)].reschedule(rng, free)
					clusters[0].check()
					clusters[1].check()
				}
			})
		})
	}
}

// reschedule restarts one or two pods at free addresses, and returns the addresses that are free afterwards. One pod
// stays and has a correct record, because nobody can find a cluster of which no address is known.
func (p *pods) reschedule(rng *rand.Rand, free []*simtest.Host) []*simtest.Host {
	order := rng.Perm(3)
	p.publish(order[0])
	moved := order[1 : 2+rng.IntN(2)]
	for _, i := range moved {
		free = append(free, p.stop(i))
	}
	rng.Shuffle(len(free), func(a, b int) { free[a], free[b] = free[b], free[a] })
	for n, i := range moved {
		fault := []string{"stale record", "stale record", "no record", "silent DNS"}[rng.IntN(4)]
		if len(moved) == 1 && rng.IntN(2) == 0 {
			fault = "wiped"
		}
		p.t.Logf("%s moves from %s to %s: %s", p.name(i), p.Host(i).IP(), free[n].IP(), fault)
		switch fault {
		case "no record":
			p.setRecord(i, simtest.Record{})
		case "silent DNS":
			p.setRecord(i, simtest.Record{Silent: true})
		case "wiped": // without data, its record is its only proof
			p.PutData(i, "")
			p.setRecord(i, simtest.Record{Host: free[n]})
		}
		p.start(i, free[n])
	}
	return free[len(moved):]
}
