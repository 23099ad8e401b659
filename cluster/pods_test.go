package cluster_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// runWithDNS is simtest.Run, with the simulated DNS also behind the resolver of the process, which comparisons of
// URLs use. The test must not be parallel.
func runWithDNS(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	defer func(r *net.Resolver) { net.DefaultResolver = r }(net.DefaultResolver)
	// The first lookup creates channels, which must belong to no bubble.
	_, _ = resolverOf(new(simtest.World)).LookupHost(t.Context(), "first.test")
	simtest.Run(t, func(t *testing.T) {
		net.DefaultResolver = resolverOf(simtest.Of(t))
		test(t)
	})
}

func resolverOf(w *simtest.World) *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go answerQuery(w, server)
		return client, nil
	}}
}

// answerQuery answers one DNS query in the format of TCP.
func answerQuery(w *simtest.World, conn net.Conn) {
	defer conn.Close()
	query := make([]byte, 512)
	n, err := conn.Read(query)
	var m dnsmessage.Message
	if err != nil || m.Unpack(query[2:n]) != nil {
		return
	}
	m.Response = true
	m.Authoritative = true
	q := m.Questions[0]
	ip, found := w.Lookup(strings.TrimSuffix(q.Name.String(), "."))
	if found && q.Type == dnsmessage.TypeA {
		m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: ip.As4()}}}
	}
	answer, _ := m.Pack()
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(answer))), answer...))
}

// pods is a cluster with the flags of the open StatefulSet. All such clusters have the same member names and
// the same peer port, and differ only in their DNS domain.
type pods struct {
	*clustertest.Cluster
	t       *testing.T
	domain  string
	running []*starting // nil where a pod is stopped
}

// startPods starts the initial members, and configures one more pod with which the cluster can grow.
func startPods(t *testing.T, domain string, members int) *pods {
	t.Helper()
	p := &pods{Cluster: clustertest.Prepare(t, clustertest.Options{Members: members + 1}), t: t, domain: domain, running: make([]*starting, members+1)}
	for i := range p.running {
		cfg := p.Config(i)
		cfg.Join = cluster.JoinAuto
		cfg.ReplaceLostSelf = true
		cfg.AdvertisePeerURLs = []string{"http://" + p.name(i) + ":2380"}
		cfg.InitialCluster[i].URLs = cfg.AdvertisePeerURLs
		cfg.InitialCluster = cfg.InitialCluster[:max(members, i+1)]
		p.publish(i)
	}
	for i := range members {
		p.start(i, p.Host(i))
	}
	mustPut(t, p.running[0].serves(), "/owner", domain)
	p.check()
	return p
}

func (p *pods) name(i int) string { return fmt.Sprintf("m%d.%s.test", i, p.domain) }

func (p *pods) setRecord(i int, r simtest.Record) { simtest.Of(p.t).SetRecord(p.name(i), r) }

// publish lets DNS catch up with some pods.
func (p *pods) publish(members ...int) {
	for _, i := range members {
		p.setRecord(i, simtest.Record{Host: p.Host(i)})
	}
}

// start starts a pod at the address of a host. It neither waits nor updates DNS.
func (p *pods) start(i int, at *simtest.Host) {
	at.SetVacant(false)
	cfg := p.Config(i)
	cfg.PeerNetwork = at
	cfg.ListenPeerURLs = []string{"http://" + at.IP() + ":2380"}
	// A small reserve file saves the time to allocate a real one. A failure only makes the test slower.
	_ = datadir.Create(cfg.DataDir)
	_ = os.WriteFile(filepath.Join(cfg.DataDir, datadir.ReserveFile), []byte{0}, 0o600)
	p.running[i] = begin(p.t, p.Cluster, i)
}

// stop deletes a pod, and returns the address that has become free.
func (p *pods) stop(i int) *simtest.Host {
	p.running[i].stop()
	p.running[i] = nil
	p.Host(i).SetVacant(true)
	return p.Host(i)
}

// move restarts a pod at a new address, and returns the old one.
func (p *pods) move(i int) *simtest.Host {
	old := p.stop(i)
	p.start(i, simtest.Of(p.t).NewHost())
	return old
}

// check verifies the three properties on all running pods, which must be a majority.
func (p *pods) check() {
	p.t.Helper()
	for i, s := range p.running {
		if s == nil {
			continue
		}
		poll.Until(p.t, "availability: "+p.name(i)+" serves", func() bool {
			p.checkSafety()
			if !s.ended() {
				time.Sleep(100 * time.Millisecond)
				return false
			}
			_, err := s.node.Do(p.t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/k")}, 0)
			return err == nil
		})
		if owner := mustGet(p.t, s.node, cluster.Read{Key: store.ParseKey("/owner")}).Event.Node.Value; owner != p.domain {
			p.t.Fatalf("isolation: %s serves the keys of %q", p.name(i), owner)
		}
	}
	time.Sleep(2 * time.Second) // the followers connect to each other
	p.checkSafety()
}

// checkSafety verifies the two properties that hold at all times: no pod has given up, and no cluster is mixed.
func (p *pods) checkSafety() {
	p.t.Helper()
	isForeign := func(m cluster.Member) bool { return !strings.Contains(m.PeerURLs[0], "."+p.domain+".") }
	for i, s := range p.running {
		if s == nil || !s.ended() {
			continue
		}
		if s.err != nil {
			p.t.Fatalf("integrity: %s does not start: %v", p.name(i), s.err)
		}
		select {
		case err := <-s.node.Failed():
			p.t.Fatalf("integrity: %s stops: %v", p.name(i), err)
		default:
		}
		if members := s.node.Members(); slices.ContainsFunc(members, isForeign) {
			p.t.Fatalf("isolation: %s is in a cluster with %v", p.name(i), members)
		}
	}
}
