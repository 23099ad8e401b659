package doctor

import (
	"fmt"
	"strings"
	"testing"
)

func TestCheckAddresses(t *testing.T) {
	for hosts, want := range map[string]string{ // where the members a, b and c run
		"abc": "[]",
		"abd": ": update c d:1}]",
		"bbc": "remove b && update a b:1}]",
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
