package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// The global flags of etcdctl 3.7: those that witanctl also takes in v2, and the others.
const (
	sharedGlobals = "--cacert=f --cert=f --key=f --user=u --command-timeout=1s --dial-timeout=1s --debug --discovery-srv=d --endpoints=e --insecure-discovery"
	v3Globals     = "--auth-jwt-token=t -d=d --discovery-srv-name=n --hex --insecure-skip-tls-verify --insecure-transport --keepalive-time=1s " +
		"--keepalive-timeout=1s --max-recv-bytes=1 --max-request-bytes=1 --password=p --write-out=json -w=json"
)

// etcdctlCommands lists the commands of etcdctl 3.7 with all their flags, except version and completion, which use no API.
var etcdctlCommands = []struct {
	line   string
	inV2   bool   // the line is also valid in v2
	flags  string // only v3 has them
	shared string // v2 has them too
}{
	{line: "alarm disarm"},
	{line: "alarm list"},
	{line: "auth disable", inV2: true},
	{line: "auth enable", inV2: true},
	{line: "auth status", inV2: true},
	{line: "check datascale", flags: "--auto-compact --auto-defrag --load=1 --prefix=1"},
	{line: "check perf", flags: "--auto-compact --auto-defrag --load=1 --prefix=1"},
	{line: "compaction 5", flags: "--physical"},
	{line: "defrag", flags: "--cluster"},
	{line: "del k", flags: "--from-key --prefix --prev-kv --range"},
	{line: "downgrade cancel"},
	{line: "downgrade enable 3.6"},
	{line: "downgrade validate 3.6"},
	{line: "elect n p", flags: "--listen -l"},
	{line: "endpoint hashkv", flags: "--rev=1 --cluster"},
	{line: "endpoint health", inV2: true, shared: "--cluster --write-out=json -w=json"},
	{line: "endpoint status", flags: "--cluster"},
	{line: "get k", inV2: true, flags: "--consistency=1 --count-only --from-key --keys-only --limit=1 --max-create-rev=1 --max-mod-rev=1 --min-create-rev=1 --min-mod-rev=1 --order=1 --prefix --print-value-only --rev=1 --sort-by=1 --stream"},
	{line: "lease grant 1"},
	{line: "lease keep-alive 1", flags: "--once"},
	{line: "lease list"},
	{line: "lease revoke 1"},
	{line: "lease timetolive 1", flags: "--keys"},
	{line: "lock n", shared: "--ttl=1"},
	{line: "make-mirror host:1", flags: "--dest-cacert=1 --dest-cert=1 --dest-insecure-transport --dest-key=1 --dest-password=1 --dest-prefix=1 --dest-user=1 --max-txn-ops=1 --no-dest-prefix --prefix=1 --rev=1"},
	{line: "member add n --peer-urls=http://h:1", flags: "--learner --peer-urls=http://h:1"},
	{line: "member list", inV2: true, flags: "--consistency=1"},
	{line: "member promote 1"},
	{line: "member remove 1", inV2: true},
	{line: "member update 1 --peer-urls=http://h:1", flags: "--peer-urls=http://h:1"},
	{line: "move-leader 1"},
	{line: "options"},
	{line: "put k v", flags: "--ignore-lease --ignore-value --lease=1 --prev-kv"},
	{line: "role add r", inV2: true},
	{line: "role delete r"},
	{line: "role get r", inV2: true},
	{line: "role grant-permission r read k", flags: "--from-key --prefix"},
	{line: "role list", inV2: true},
	{line: "role revoke-permission r k", flags: "--from-key --prefix"},
	{line: "snapshot save f"},
	{line: "txn", flags: "--interactive -i"},
	{line: "user add u", inV2: true, flags: "--interactive --new-user-password=1 --no-password"},
	{line: "user delete u"},
	{line: "user get u", inV2: true, flags: "--detail"},
	{line: "user grant-role u r"},
	{line: "user list", inV2: true},
	{line: "user passwd u", inV2: true, flags: "--interactive"},
	{line: "user revoke-role u r"},
	{line: "watch k", inV2: true, flags: "--interactive -i --prefix --prev-kv --progress-notify --rev=1"},
}

// expectAPI checks with which API a command line would run. 0 means that it is rejected.
func expectAPI(t *testing.T, app cli.App, line string, want cli.API) {
	t.Helper()
	var got cli.API
	var disarm func(*cobra.Command)
	disarm = func(cmd *cobra.Command) {
		if cmd.Runnable() {
			cmd.RunE = func(*cobra.Command, []string) error {
				got = app.API
				return nil
			}
		}
		for _, sub := range cmd.Commands() {
			disarm(sub)
		}
	}
	var stderr strings.Builder
	app.NewRoot, app.Stdout, app.Stderr = newRoot, io.Discard, &stderr
	root := newRoot(&app)
	disarm(root)
	app.Run(t.Context(), root, strings.Fields(line))
	if got != want {
		t.Errorf("%s %s: API %d, want %d; %s", app.CalledAs, line, got, want, &stderr)
	}
}

func TestEveryFlagOfEtcdctlFindsItsAPI(t *testing.T) {
	simtest.Long(t)
	t.Setenv("WITANCTL_API", "")
	t.Setenv("ETCDCTL_API", "")
	etcdctl := cli.App{CalledAs: "etcdctl"}
	for _, c := range etcdctlCommands {
		everything := strings.Join([]string{c.line, c.flags, c.shared, sharedGlobals, v3Globals}, " ")
		expectAPI(t, etcdctl, everything, 3)
		expectAPI(t, cli.App{CalledAs: "renamed", DefaultV3: true}, c.line, 3)
		if !c.inV2 {
			expectAPI(t, etcdctl, c.line, 3)
			continue
		}
		expectAPI(t, etcdctl, c.line+" "+c.shared+" "+sharedGlobals, 2)
		for flag := range strings.FieldsSeq(c.flags + " " + v3Globals) {
			if !slices.Contains(strings.Fields(c.shared), flag) {
				expectAPI(t, etcdctl, c.line+" "+flag, 3)
				expectAPI(t, etcdctl, strings.Replace(flag, "=", " ", 1)+" "+c.line, 3)
			}
		}
	}
}

func TestChoiceOfAPI(t *testing.T) {
	t.Setenv("WITANCTL_API", "")
	for _, tt := range []struct {
		line                                  string
		witanctl, etcdctl, tarball, variable2 cli.API
	}{
		{"get k", 2, 2, 3, 2},
		{"get k end", 2, 3, 3, 2},
		{"get k end --api 2", 2, 2, 2, 2},
		{"get k end --quorum", 2, 2, 2, 2},
		{"get k end more", 2, 2, 3, 2},
		{"watch k -- go", 2, 3, 3, 2},
		{"watch k end -- go --hex", 2, 3, 3, 2},
		{"watch k --recursive -- go", 2, 2, 2, 2},
		{"watch k end", 2, 2, 3, 2},
		{"watch k --", 2, 2, 3, 2},
		{"watch -- k", 2, 2, 3, 2},
		{"get k --prefix", 0, 3, 3, 3},
		{"get k -wjson", 0, 3, 3, 3},
		{"get k --quorum", 2, 2, 2, 2},
		{"get k --quorum --prefix", 0, 0, 0, 0},
		{"get k --prefix --api 2", 0, 0, 0, 0},
		{"get -- --prefix", 2, 2, 3, 2},
		{"get k -u --prefix", 2, 2, 3, 2},
		{"get", 0, 0, 3, 0},
		{"set k -w", 2, 2, 2, 2},
		{"ls --prefix", 0, 0, 0, 0},
		{"lock n", 2, 3, 3, 2},
		{"lock n go version", 0, 3, 3, 0},
		{"lock n -- go --hex", 2, 3, 3, 2},
		{"lock n --password x -- go", 0, 3, 3, 0},
		{"lock n --api 2 -- go", 2, 2, 2, 2},
		{"lock n --limit 2 -- go", 2, 3, 3, 2}, // v3 rejects the limit when it runs
		{"lock n --limit 2 --api 2 -- go", 2, 2, 2, 2},
		{"elect n p -- go", 2, 3, 3, 2},
		{"elect n -w", 2, 0, 2, 2},
		{"member list -o json", 2, 2, 3, 2},
		{"member list -w json", 2, 3, 3, 2},
		{"member add n", 0, 0, 0, 0},
		{"member add n http://h:1 -w json", 2, 2, 2, 2},
		{"member add n --learner --peer-urls http://h:1", 3, 3, 3, 3},
		{"endpoint --cluster status", 3, 3, 3, 3},
		{"endpoint --cluster health", 0, 3, 3, 3},
		{"role grant r read k", 0, 3, 3, 3},
		{"role grant r --path /k --read", 2, 2, 2, 2},
		{"user add u --new-user-password -x", 0, 3, 3, 3},
		{"user del u", 0, 3, 3, 3},
		{"snap save f", 0, 3, 3, 3},
		{"version -w json", 2, 2, 3, 2},
		{"completion bash", 2, 2, 3, 2},
	} {
		tarball := cli.App{CalledAs: "tarball", DefaultV3: true}
		t.Setenv("ETCDCTL_API", "")
		expectAPI(t, cli.App{CalledAs: "witanctl"}, tt.line, tt.witanctl)
		expectAPI(t, cli.App{CalledAs: "etcdctl"}, tt.line, tt.etcdctl)
		expectAPI(t, tarball, tt.line, tt.tarball)
		t.Setenv("ETCDCTL_API", "2")
		expectAPI(t, cli.App{CalledAs: "etcdctl"}, tt.line, tt.variable2)
		expectAPI(t, tarball, tt.line, tt.variable2)
	}
}
