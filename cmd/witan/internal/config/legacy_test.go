package config

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestLegacyAddresses checks the translation of the address flags from before etcd 2.0.
func TestLegacyAddresses(t *testing.T) {
	for _, tt := range []struct {
		name                       string
		args, env                  []string
		listen, advertise          List
		listenPeer, advertisePeers List
	}{
		{
			"all four", []string{"--addr=10.0.0.1:4001", "--bind-addr", "0.0.0.0:4001", "-peer-addr=10.0.0.1:7001", "-peer-bind-addr=10.0.0.1:7002"}, nil,
			List{"http://0.0.0.0:4001"}, List{"http://10.0.0.1:4001"}, List{"http://10.0.0.1:7002"}, List{"http://10.0.0.1:7001"},
		},
		{
			"the port of what is told to others", []string{"--addr=10.0.0.1:4001", "--peer-addr=10.0.0.1:7001"}, nil,
			List{"http://:4001"}, List{"http://10.0.0.1:4001"}, List{"http://:7001"}, List{"http://10.0.0.1:7001"},
		},
		{
			"URLs for clients", []string{"--addr=10.0.0.1:4001", "--listen-client-urls=http://10.0.0.1:1"}, nil,
			List{"http://10.0.0.1:1"}, List{"http://10.0.0.1:4001"}, List{"http://localhost:2380"}, List{"http://localhost:2380"},
		},
		{
			"a place for HTTP alone", []string{"--listen-client-http-urls=http://10.0.0.1:1"}, nil,
			List{"http://localhost:2379", "http://10.0.0.1:1"}, List{"http://localhost:2379"}, List{"http://localhost:2380"}, List{"http://localhost:2380"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, warnings := parse(t, tt.args, tt.env)
			if err := c.Validate(); err != nil || len(warnings) > 0 {
				t.Errorf("error %v, warnings %q", err, warnings)
			}
			got := []List{c.ListenClient, c.AdvertiseClient, c.ListenPeer, c.AdvertisePeer}
			if diff := cmp.Diff([]List{tt.listen, tt.advertise, tt.listenPeer, tt.advertisePeers}, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
