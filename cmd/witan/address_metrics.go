package main

import (
	"slices"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

// peerURLMismatch returns the metric from which doctor learns that the cluster has other peer URLs for this member
// than its flags.
func peerURLMismatch(c *config.Config, node *cluster.Node) prometheus.Collector {
	var (
		mu       sync.Mutex
		compared []string // a comparison may ask DNS, so it is repeated only after a change
		differs  bool
	)
	self := node.Status().ID
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "witan_peer_url_mismatch", Help: "Whether the cluster has stored other peer URLs for this member than it advertises.",
		ConstLabels: prometheus.Labels{"advertised": strings.ToValidUTF8(c.AdvertisePeer.String(), "?")},
	}, func() float64 {
		if !c.IsSet("initial-advertise-peer-urls") { // it may be left out after the first start
			return 0
		}
		mu.Lock()
		defer mu.Unlock()
		for _, m := range node.Members() {
			if m.ID == self && !slices.Equal(m.PeerURLs, compared) {
				compared, differs = m.PeerURLs, !cluster.SameURLs(m.PeerURLs, c.AdvertisePeer)
			}
		}
		if differs {
			return 1
		}
		return 0
	})
}
