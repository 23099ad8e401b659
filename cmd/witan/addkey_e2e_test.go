//go:build e2e

package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// TestE2EGiveClusterAKey follows "Giving a cluster a key" in docs/without-key.md.
func TestE2EGiveClusterAKey(t *testing.T) {
	t.Parallel()
	const v2Users = "witanctl user add root:old; witanctl user add ann:pw; witanctl role add guest; witanctl auth enable"
	const v3Users = "witanctl v3 user add root:old; witanctl v3 user add ann:pw; witanctl v3 auth enable"
	for name, tt := range map[string]struct{ scheme, users string }{
		"open": {"http://", ""}, "open with users": {"http://", v2Users},
		"own CA": {"https://", ""}, "own CA with users": {"https://", v3Users},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			giveClusterAKey(t, tt.scheme, tt.users)
		})
	}
}

func giveClusterAKey(t *testing.T, scheme, users string) {
	d, members := keyDir{t, t.TempDir()}, make([]*process, 3)
	var clients, peers []string
	for range members {
		clients, peers = append(clients, address(freeURL(t))), append(peers, address(freeURL(t)))
	}
	flags := func(i int, scheme string) []string {
		return append(urlFlags(fmt.Sprint("m", i), scheme+clients[i], scheme+peers[i]), "--bcrypt-cost=4", "--heartbeat-interval=30", "--election-timeout=500")
	}
	start := func(scheme string, more ...string) {
		all := fmt.Sprintf("--initial-cluster=m0=%s%s,m1=%[1]s%[3]s,m2=%[1]s%[4]s", scheme, peers[0], peers[1], peers[2])
		for i := range members {
			members[i] = launchCommand(t, d.command("exec witan "+all, append(flags(i, scheme), more...)...))
		}
		ready(t, members)
	}
	patient := "export PATH=$PATH:" + filepath.Dir(binaries.Binary(t, "witanctl")) + " WITANCTL_TIMEOUT=1m WITANCTL_TOTAL_TIMEOUT=1m; "
	before, after := patient+"export WITANCTL_ENDPOINTS="+scheme+clients[0]+"; ", patient+". ./root.env; "
	var certs []string
	if scheme == "https://" {
		ca := tlstest.NewCA(t)
		cert := ca.Issue("a")
		certs = slices.Concat(certFlags("", ca, cert), certFlags("peer-", ca, cert))
		before += fmt.Sprintf("export WITANCTL_CA_FILE=%s WITANCTL_CERT_FILE=%s WITANCTL_KEY_FILE=%s; ", ca.File, cert.File, cert.KeyFile)
	}
	start(scheme, certs...)
	const history = "witanctl -o json history /k; witanctl v3 get k --rev 2"
	d.run(before + "for v in 1 2; do witanctl set /k $v; witanctl put k $v; done; " + users)
	if users != "" {
		before += "export WITANCTL_USERNAME=root:old; "
	}
	want := d.run(before + history)

	d.run("witan init --key-only", flags(0, "https://")...)
	for _, m := range members {
		m.Stop(t, syscall.SIGTERM)
	}
	start("https://", "--cluster-key=cluster.key", "--join", strings.Join(peers, ","))
	d.run(after + `echo "$WITANCTL_PASSWORD" | witanctl --cluster-key cluster.key user passwd root`)
	poll.Until(t, "doctor finds no problem", func() bool { return d.command(after+"witanctl doctor").Run() == nil })

	for _, root := range []string{after, patient + "export WITANCTL_CLUSTER_KEY=cluster.key WITANCTL_ENDPOINTS=" + clients[1] + "; "} {
		if got := d.run(root + history); got != want {
			t.Errorf("the history is\n%s\nand was\n%s", got, want)
		}
	}
	expect := func(script, want string) {
		if got := d.run(after + script); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", script, got, want)
		}
	}
	expect("witanctl member list | grep -c peerURLs=https", "3")
	expect("! witanctl --username= get /k", "Insufficient credentials")
	if users != "" {
		expect("witanctl -u ann:pw auth status", "User: ann")
		expect("witan cert ann --cluster-key cluster.key; witanctl --cert ann.crt --key ann.key auth status", "User: ann")
		expect("witanctl --cert ann.crt --key ann.key --username root auth status", "User: root")
	}
}
