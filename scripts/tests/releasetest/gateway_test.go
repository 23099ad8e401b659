package releasetest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// replacedMember is the --initial-cluster of the sample's gateway. No such member exists, so with this setting a
// gateway can find its cluster only through the saved list.
const replacedMember = "m0=http://sample.invalid:2380"

// startNamedCluster starts a cluster of one member whose key /name has the given value.
func startNamedCluster(t *testing.T, witan, name string) *procs.Member {
	t.Helper()
	m := newCluster(t, procs.Config{Binary: witan, Members: 1, Groups: 1}).Members[0]
	start(t, m)
	succeed(t, m, "PUT", "/v2/keys/name", "value="+name)
	return m
}

// startGateway starts a gateway that has saved a member list.
func startGateway(t *testing.T, witan, list, initialCluster string) *procs.Member {
	t.Helper()
	args := func(g *procs.Member) []string {
		return []string{"--proxy=on", "--data-dir", g.DataDir, "--listen-client-urls", g.Client, "--initial-cluster", initialCluster}
	}
	g := newCluster(t, procs.Config{Binary: witan, Members: 1, Args: args}).Members[0]
	must(t, os.MkdirAll(filepath.Dir(memberList(g)), 0o700))
	save(t, memberList(g), list)
	start(t, g)
	return g
}

func memberList(gateway *procs.Member) string {
	return filepath.Join(gateway.DataDir, "proxy", "cluster")
}

// recordGateway saves a gateway's member list with the origin that stands for replacedMember.
func recordGateway(t *testing.T, r release, witan string) {
	t.Helper()
	m := startNamedCluster(t, witan, "saved")
	g := startGateway(t, witan, fmt.Sprintf(`{"PeerURLs":[%q]}`, m.Peer), replacedMember)
	var list []byte
	poll.Until(t, "the gateway has saved its origin", func() bool {
		var err error
		list, err = os.ReadFile(memberList(g))
		must(t, err)
		return strings.Contains(string(list), "Origin")
	})
	save(t, r.file("gateway.json"), string(list))
}

var recordedPeerURL = regexp.MustCompile(`http://[^"]+`)

// The origin is a digest. If a build computed it differently, every gateway would discard its list at the upgrade.
func TestGatewayKeepsItsListUntilItsSettingsChange(t *testing.T) {
	eachRelease(t, "origin", func(t *testing.T, r release) {
		witan := binaries.Binary(t, "witan")
		saved := startNamedCluster(t, witan, "saved")
		other := startNamedCluster(t, witan, "other")
		recorded, err := os.ReadFile(r.file("gateway.json"))
		must(t, err)
		list := recordedPeerURL.ReplaceAllLiteralString(string(recorded), saved.Peer)
		for initialCluster, want := range map[string]string{replacedMember: "saved", "m0=" + other.Peer: "other"} {
			g := startGateway(t, witan, list, initialCluster)
			if answer := succeed(t, g, "GET", "/v2/keys/name", ""); !strings.Contains(answer, `"value":"`+want+`"`) {
				t.Errorf("with %s, want the cluster %q: %s", initialCluster, want, answer)
			}
		}
	})
}
