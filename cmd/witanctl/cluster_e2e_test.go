//go:build e2e

package main

import (
	"slices"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/httpapi/tlsconn/tlstest"
	"github.com/witan-kv/witan/openapi/client/witantest"
)

func TestE2EMemberFailure(t *testing.T) {
	cluster := witantest.StartCluster(t, 3)
	gateway := witantest.StartGateway(t, cluster[2])
	runClusterScript(t, "failure", cluster, "URL2="+cluster[2].URL, "GATEWAY="+gateway.URL, "WITAN="+witantest.Binary(t, "witan"))
}

func TestE2EStaleReads(t *testing.T) {
	cluster := witantest.StartCluster(t, 3)
	gateway := witantest.StartGateway(t, cluster[2])
	runClusterScript(t, "stale", cluster, "URL2="+cluster[2].URL, "GATEWAY="+gateway.URL, "WITANCTL="+witantest.Binary(t, "witanctl"))
}

func TestE2EClearedHistory(t *testing.T) {
	runClusterScript(t, "cleared", witantest.StartCluster(t, 1, "--event-history", "1000"))
}

func TestE2ELastingVersions(t *testing.T) {
	runClusterScript(t, "lasting", witantest.StartCluster(t, 1, "--event-history", "1"))
}

func TestE2ETerminal(t *testing.T) {
	witantest.Program(t, "script")
	runClusterScript(t, "terminal", witantest.StartCluster(t, 1))
}

func TestE2ETLSAndUsers(t *testing.T) {
	ca := tlstest.NewCA(t)
	server, root := ca.Issue("server"), ca.Issue("root")
	secure := "https://" + witantest.FreeAddr(t)
	m := witantest.Start(t, "--bcrypt-cost", "4", "--auth-guest", "all")
	m.Restart("--listen-client-urls", m.URL+","+secure,
		"--cert-file", server.File, "--key-file", server.KeyFile, "--trusted-ca-file", ca.File, "--client-cert-auth")
	m.AwaitHealthy()
	runClusterScript(t, "secure", witantest.Cluster{m}, "SECURE="+secure, "CA="+ca.File, "CERT="+root.File, "KEY="+root.KeyFile)
}

func TestE2EExpiredCertificates(t *testing.T) {
	ca := tlstest.NewCA(t)
	var cluster witantest.Cluster
	vars := []string{"WITAN=" + witantest.Binary(t, "witan"), "CA=" + ca.File}
	for name, cert := range map[string]tlstest.Cert{"VALID": ca.Issue("server"), "EXPIRED": ca.Issue("server", tlstest.Expired)} {
		secure := "https://" + witantest.FreeAddr(t)
		m := witantest.Start(t)
		m.Restart("--listen-client-urls", m.URL+","+secure, "--cert-file", cert.File, "--key-file", cert.KeyFile, "--trusted-ca-file", ca.File)
		m.AwaitHealthy()
		cluster = append(cluster, m)
		vars = append(vars, name+"_URL="+secure, name+"_CERT="+cert.File, name+"_KEY="+cert.KeyFile)
	}
	runClusterScript(t, "expired", cluster, vars...)
}

// runClusterScript runs a script of testdata/cluster, with one more command: crash N kills a member.
func runClusterScript(t *testing.T, name string, cluster witantest.Cluster, vars ...string) {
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
