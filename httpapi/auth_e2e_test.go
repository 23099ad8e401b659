//go:build e2e

package httpapi_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestE2EAuthAsEtcd sends the requests of testdata/auth.txt to etcd. Its statuses,
// headers and bodies must be those that TestScripts expects of witan.
func TestE2EAuthAsEtcd(t *testing.T) {
	text, err := os.ReadFile("testdata/auth.txt")
	if err != nil {
		t.Fatal(err)
	}
	common, _, _ := strings.Cut(string(text), "\n\n# From here on etcd differs.")
	etcd := &session{tb: t, address: strings.TrimPrefix(binaries.StartEtcd(t).URL, "http://")}
	defer etcd.close()
	for block := range strings.SplitSeq(common, "\n\n") {
		asked, step := splitBlock(block)
		if step == nil {
			continue
		}
		answer, err := etcd.run(step)
		if err != nil {
			t.Fatalf("%s: %v", step[0], err)
		}
		if got, want := commonLines(asked+answer), commonLines(block+"\n"); got != want {
			t.Errorf("etcd:\n%s\nwitan:\n%s", got, want)
		}
	}
}

// commonLines leaves out the headers that only one of the two servers sends, and what witan adds to the cause
// of a missing permission (docs/differences.md). That also changes the length of this error.
func commonLines(answer string) string {
	return regexp.MustCompile(`(?m)^(Access-Control-|X-Request-Id|Content-Length: (116|184)$).*\n|: the user \w+ is logged in, [^"]*`).ReplaceAllString(answer, "")
}

// etcdctlSteps are lines of "arguments => part of the output".
const etcdctlSteps = `user add root:pw => User root created
role add app => Role app created
role grant app --path /app/* --readwrite => Role app updated
user add alice:pw => User alice created
user grant alice --roles app => User alice updated
auth enable => Authentication Enabled
-u root:pw role revoke guest --path /* --readwrite => Role guest updated
-u alice:pw set /app/a one => one
-u alice:pw ls --quorum --recursive /app/ => /app/a
-u alice:pw set /other 1 => Insufficient credentials
get /app/a => Insufficient credentials
-u alice:pw user list => Insufficient credentials
-u root:pw user list => alice
-u root:pw user get alice => Roles:  app
-u root:pw role list => guest
-u root:pw role get app => /app/*
-u root:pw user revoke alice --roles app => User alice updated
-u alice:pw get /app/a => Insufficient credentials
-u root:pw user remove alice => User alice removed
-u root:pw role remove app => Role app removed`

// TestE2EAuthClients manages three members with etcdctl and python-etcd. Each
// step goes to another member than the one before.
func TestE2EAuthClients(t *testing.T) {
	t.Parallel()
	program, members := binaries.Program(t, "etcdctl"), binaries.StartCluster(t, 3, "--bcrypt-cost=4")
	etcdctl := func(m *binaries.Member, step string) {
		t.Helper()
		args, want, _ := strings.Cut(step, " => ")
		cmd := exec.CommandContext(t.Context(), program, strings.Fields("--no-sync --timeout 1m --total-timeout 1m --endpoints "+m.URL+" "+args)...)
		cmd.Env = []string{"ETCDCTL_API=2"}
		if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Fatalf("etcdctl %s: %s", step, out)
		}
	}
	for i, step := range strings.Split(etcdctlSteps, "\n") {
		etcdctl(members[i%3], step)
	}
	t.Run("python-etcd", func(t *testing.T) {
		const python = "/usr/bin/python3" // the one that has the distribution's modules
		if err := exec.Command(python, "-c", "import etcd").Run(); err != nil && os.Getenv("CI") == "" {
			t.Skip("python3-etcd is not installed:", err)
		}
		port := members[0].URL[strings.LastIndexByte(members[0].URL, ':')+1:]
		if out, err := exec.Command(python, "testdata/auth_client.py", port).CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	})

	etcdctl(members[0], "-u root:pw auth disable => Authentication Disabled")
	members[2].Kill()
	members[0].AwaitHealthy()
	etcdctl(members[0], "auth enable => enabled, but not confirmed by m2")
	members[2].Restart()
	members[2].AwaitHealthy()
	etcdctl(members[2], "get /app/a => Insufficient credentials")
}
