package cluster_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/peer"
)

// Whoever reaches the peer port may ask to be a member. What it says is checked, and nobody who runs goes for it.
func TestJoinRefusals(t *testing.T) {
	c := clustertest.Start(t, clustertest.Options{Members: 2})
	port := c.Config(0).AdvertisePeerURLs[0]
	for _, urls := range [][]string{
		nil, {""}, {"javascript:alert(1)"}, {"http://h:1/path"}, {"unix://h:1"}, {"http://" + strings.Repeat("h", 300) + ":1"},
		slices.Repeat([]string{"http://h:1"}, cluster.MaxPeerURLs+1),
	} {
		_, err := new(peer.Dialer).Join(t.Context(), port, peer.JoinRequest{PeerURLs: urls, Instance: 7, Add: true, Replace: true})
		if !errors.As(err, new(*peer.RefusedError)) {
			t.Errorf("%.60q: %v", urls, err)
		}
	}
	for i := range 2 { // the one that is asked, and the other
		q := peer.JoinRequest{PeerURLs: c.Config(i).AdvertisePeerURLs, Instance: 7, Replace: true}
		if _, err := new(peer.Dialer).Join(t.Context(), port, q); err == nil || !strings.Contains(err.Error(), "is running and is not replaced") {
			t.Errorf("replace member %d, which runs: %v", i, err)
		}
	}
	if got := c.Nodes[0].Members(); len(got) != 2 {
		t.Errorf("the members are %v", got)
	}
}
