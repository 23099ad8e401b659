package bootstrap

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

func TestRecognizes(t *testing.T) {
	for what, tc := range map[string]struct {
		flags, members string // NAME=HOST; the process is called z
		want           bool
	}{
		"growing":                    {"a=a.ns b=b.ns z=z.ns", "a=a.ns b=b.ns", true},
		"restored on one member":     {"a=a.ns b=b.ns z=z.ns", "a=a.ns", true},
		"an outdated list":           {"a=127.0.0.1 b=127.0.0.2 z=127.0.0.9", "a=127.0.0.1 c=127.0.0.3", true},
		"a made-up name":             {"seed=127.0.0.1 z=127.0.0.9", "a=127.0.0.1 b=127.0.0.2", true},
		"another spelling":           {"a=localhost z=127.0.0.9", "a=127.0.0.1", true},
		"added by the operator":      {"seed=service.ns z=z.ns", "a=a.ns =z.ns", true},
		"another namespace":          {"a=a.ns b=b.ns z=z.ns", "a=a.other b=b.other z=z.other", false},
		"a list of two":              {"a=a.ns z=z.ns", "a=a.other", false},
		"a reused address":           {"a=127.0.0.1 b=127.0.0.2 z=127.0.0.9", "x=127.0.0.1 y=127.0.0.9", false},
		"a name for such an address": {"a=localhost b=127.0.0.2 z=127.0.0.9", "a=127.0.0.1", false},
	} {
		parse := func(list string) (peers []Peer) {
			for entry := range strings.FieldsSeq(list) {
				name, host, _ := strings.Cut(entry, "=")
				peers = append(peers, Peer{Name: name, URLs: []string{"http://" + host + ":2380"}})
			}
			return peers
		}
		var r response
		for _, p := range parse(tc.members) {
			r.Members = append(r.Members, peer.Member{Name: p.Name, PeerURLs: p.URLs})
		}
		c := Config{Name: "z", InitialCluster: parse(tc.flags)}
		if got := c.recognizes(r); got != tc.want {
			t.Errorf("%s: got %v", what, got)
		}
	}
}

func TestTokenIdentifiesAClusterOfAnEarlierRelease(t *testing.T) {
	urls := []string{"http://127.0.0.1:2380"}
	var r response
	r.Members = []peer.Member{{ID: membership.MemberID(urls, "shop"), Name: "a", PeerURLs: urls}}
	for token, want := range map[string]bool{"shop": true, "test": false} {
		c := Config{Name: "z", Token: token, TokenGiven: true, InitialCluster: []Peer{{Name: "seed", URLs: []string{"http://127.0.0.2:2380"}}}}
		if got := c.mayJoin(r); got != want {
			t.Errorf("%s: got %v", token, got)
		}
	}
}
