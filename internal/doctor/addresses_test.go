package doctor

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestCheckAddresses(t *testing.T) {
	for hosts, want := range map[string]string{ // where the members a, b and c run
		"abc": "[]",
		"abd": ": update c d:1}]",
		"bbc": "start a at a:1 and b at b:1, each on its own data directory. If b is gone for good: remove b && update a b:1}]",
		"bdc": ": update a b:01 && update b d:1 && update a b:1}]",
		"bac": ": update a b:01 && update b a:01 && update a b:1 && update b a:1}]",
	} {
		var members []*Member
		for i, id := range []string{"a", "b", "c"} {
			m := &Member{Identity: Identity{ID: id, PeerURLs: []string{id + ":1"}}}
			m.readMetrics(fmt.Sprintf(`witan_peer_url_mismatch{advertised="%c:1"} %d`, hosts[i], min(hosts[i]^id[0], 1)))
			members = append(members, m)
		}
		var f Findings
		f.checkAddresses(members)
		if got := strings.ReplaceAll(fmt.Sprint(f), "witanctl member ", ""); !strings.HasSuffix(got, want) {
			t.Errorf("%s: %s", hosts, got)
		}
	}
}

func TestDeadClientURL(t *testing.T) {
	for hosts, want := range map[string]bool{ // of the peer URL, the client URL and the endpoint that responds
		"new old new":                true,
		"new new new":                false,
		"witan1 witan1 dockerhost":   false,
		"witan1 127.0.0.1 witan1":    false,
		"localhost witan1 localhost": false,
	} {
		u := strings.Fields("http://" + strings.ReplaceAll(hosts, " ", " http://"))
		m := &Member{Identity: Identity{PeerURLs: u[:1], ClientURLs: u[1:2]}, Endpoint: u[2]}
		m.readMetrics("")
		if got := fmt.Sprint(diagnose([]*Member{m}, access{}, nil)); strings.Contains(got, "--advertise-client-urls "+u[2]) != want {
			t.Errorf("%s: %s", hosts, got)
		}
	}
}

func TestNamesakeWithoutItsKey(t *testing.T) {
	list := []Identity{{ID: "1", Name: "m"}, {ID: "2", Name: "m"}}
	plain := func(context.Context, string) (Responses, error) { return nil, http.ErrSchemeMismatch }
	members := Survey(t.Context(), newInside(t.Context(), list, plain), list)
	members[0].readMetrics(`witan_access_setting_info{flag="cluster-key",value="set"} 1`)
	var f Findings
	f.checkState(members[1], members)
	for _, want := range []string{"m (2) cannot", "--cluster-key"} {
		if !strings.Contains(fmt.Sprint(f), want) {
			t.Errorf("no %q in %s", want, f)
		}
	}
}
