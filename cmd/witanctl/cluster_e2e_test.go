//go:build e2e

package main

import (
	"slices"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

func TestE2EMemberFailure(t *testing.T) {
	cluster := binaries.StartCluster(t, 3)
	gateway := binaries.StartGateway(t, cluster[2])
	runClusterScript(t, "failure", cluster, "URL2="+cluster[2].URL, "GATEWAY="+gateway.URL, "HEALTHY="+binaries.Start(t).URL,
		"WITAN="+binaries.Binary(t, "witan"), "WITANCTL="+binaries.Binary(t, "witanctl"))
}

func TestE2EStaleReads(t *testing.T) {
	cluster := binaries.StartCluster(t, 3)
	gateway := binaries.StartGateway(t, cluster[2])
	runClusterScript(t, "stale", cluster, "URL2="+cluster[2].URL, "GATEWAY="+gateway.URL, "WITANCTL="+binaries.Binary(t, "witanctl"))
}

func TestE2EClearedHistory(t *testing.T) {
	runClusterScript(t, "cleared", binaries.StartCluster(t, 1, "--event-history", "1000"))
}

func TestE2ELastingVersions(t *testing.T) {
	runClusterScript(t, "lasting", binaries.StartCluster(t, 1, "--event-history", "1"))
}

func TestE2ETerminal(t *testing.T) {
	binaries.Program(t, "script")
	runClusterScript(t, "terminal", binaries.StartCluster(t, 1))
}

func TestE2ETLSAndUsers(t *testing.T) {
	ca := tlstest.NewCA(t)
	server, root := ca.Issue("server"), ca.Issue("root")
	secure := "https://" + binaries.FreeAddr(t)
	m := binaries.Start(t, "--bcrypt-cost", "4", "--auth-guest", "all")
	m.Restart("--listen-client-urls", m.URL+","+secure,
		"--cert-file", server.File, "--key-file", server.KeyFile, "--trusted-ca-file", ca.File, "--client-cert-auth")
	m.AwaitHealthy()
	runClusterScript(t, "secure", binaries.Cluster{m}, "SECURE="+secure, "CA="+ca.File, "CERT="+root.File, "KEY="+root.KeyFile)
}

func TestE2EExpiredCertificates(t *testing.T) {
	ca := tlstest.NewCA(t)
	var cluster binaries.Cluster
	vars := []string{"WITAN=" + binaries.Binary(t, "witan"), "CA=" + ca.File}
	for name, cert := range map[string]tlstest.Cert{"VALID": ca.Issue("server"), "EXPIRED": ca.Issue("server", tlstest.Expired)} {
		secure := "https://" + binaries.FreeAddr(t)
		m := binaries.Start(t)
		m.Restart("--listen-client-urls", m.URL+","+secure, "--cert-file", cert.File, "--key-file", cert.KeyFile, "--trusted-ca-file", ca.File)
		m.AwaitHealthy()
		cluster = append(cluster, m)
		vars = append(vars, name+"_URL="+secure, name+"_CERT="+cert.File, name+"_KEY="+cert.KeyFile)
	}
	runClusterScript(t, "expired", cluster, vars...)
}

// runClusterScript runs a script of testdata/cluster, with one more command: crash N kills a member.
func runClusterScript(t *testing.T, name string, cluster binaries.Cluster, vars ...string) {
	params := scriptParams()
	params.Files = []string{"testdata/cluster/" + name + ".txtar"}
	params.Setup = func(env *testscript.Env) error {
		env.Vars = slices.Concat(env.Vars, testEnv(cluster.URLs()...), vars, []string{"URL0=" + cluster[0].URL})
		return nil
	}
	params.Cmds["crash"] = func(ts *testscript.TestScript, _ bool, args []string) {
		n, err := strconv.Atoi(args[0])
		ts.Check(err)
		cluster[n].Kill()
	}
	testscript.Run(t, params)
}
