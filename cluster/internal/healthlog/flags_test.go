package healthlog

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

func TestAdviceOnAnotherScheme(t *testing.T) {
	for _, tt := range []struct {
		stored, given string
		keyed         bool
		want          string
	}{
		{"http://a:1", "https://a:1", true, ""},
		{"http://a:1", "https://a:1", false, "member update 1 https://a:1"},
		{"https://a:1", "http://a:1", false, "restart the member with --cluster-key"},
	} {
		m := Monitor{
			Meta: new(replica.Replica), Life: lifecycle.New(), Flags: Flags{PeerURLs: []string{tt.given}, Keyed: tt.keyed},
			Members: membership.NewState(&datadir.Identity{Members: []datadir.Member{{ID: 1, PeerURLs: []string{tt.stored}}}}),
		}
		m.Meta.Self = 1
		if got := m.ownURLProblem(); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}
