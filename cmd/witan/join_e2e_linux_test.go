//go:build e2e

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// site runs command lines in one directory, with the addresses $A to $D for its machines.
type site struct {
	t   *testing.T
	dir string
	env []string
}

func newSite(t *testing.T) *site {
	t.Helper()
	binaries.Program(t, "curl")
	s := &site{t: t, dir: t.TempDir()}
	if err := os.Symlink(binaries.Binary(t, "witanctl"), filepath.Join(s.dir, "witanctl")); err != nil {
		t.Fatal(err)
	}
	s.env = []string{"PATH=" + s.dir + ":" + os.Getenv("PATH"), "WITANCTL_TIMEOUT=1m", "WITANCTL_TOTAL_TIMEOUT=1m"}
	for i, name := range "ABCD" { // the ports are fixed, so the addresses differ between processes
		s.env = append(s.env, fmt.Sprintf("%c=127.0.2.%d", name, 1+os.Getpid()%63*4+i))
	}
	return s
}

func (s *site) command(line string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), "sh", "-ec", line)
	cmd.Dir, cmd.Env = s.dir, s.env
	return cmd
}

// run requires that a line succeeds and prints want.
func (s *site) run(line, want string) {
	s.t.Helper()
	if out, err := s.command(line).CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
		s.t.Fatalf("%s: %v; want %q in\n%s", line, err, want, out)
	}
}

func (s *site) launch(line string) *process {
	s.t.Helper()
	return launchCommand(s.t, s.command("exec "+line))
}

// startClosed starts a member, and asks it for data without credentials until it serves.
func (s *site) startClosed(address, flags string) *process {
	s.t.Helper()
	p := s.launch("witan --cluster-key cluster.key --address " + address + " " + flags)
	p.Await(s.t, "it rejects clients without credentials", func() bool {
		out, _ := s.command(`curl -s --cacert ca.crt -o /dev/null -w '%{http_code} ' "https://` + address + `:2379/{v2/keys/,v3/keys/k,v2/backup?stale=true}"`).Output()
		for status := range strings.FieldsSeq(string(out)) {
			if status != "000" && status != "503" && status != "401" {
				s.t.Fatalf("a client without credentials got %s", out)
			}
		}
		return string(out) == "401 401 401 "
	})
	return p
}

// awaitPromotions waits until the logs show that n members have become voters in all three groups.
func awaitPromotions(t *testing.T, n int, members ...*process) {
	t.Helper()
	poll.Until(t, "the new members vote", func() bool {
		steps := 0
		for _, m := range members {
			steps += strings.Count(m.Log(), `"step":"promote"`)
		}
		return steps >= 3*n
	})
}

func TestE2EOneCommandOnEachMachine(t *testing.T) {
	t.Parallel() // only one test of a site may, because they share the addresses
	s := newSite(t)
	s.run("witan init --address $A", "--join")
	s.run("mkdir other; cd other; witan init --address $D", "")
	a := s.startClosed("$A", "")
	stranger := s.launch("witan --cluster-key other/cluster.key --address $D --join $A")
	b := s.launch("witan --cluster-key cluster.key --address $B --join $A")
	c := s.startClosed("$C", "--join $A,$B,$C")
	b.await(t)
	s.run(". ./root.env; witanctl status; witanctl set /k kept", "kept")
	s.run(`. ./root.env; witanctl user add alice:secret; witanctl role add app; witanctl role grant app --path '/app/*' --readwrite
		witanctl user grant alice --roles app; curl -fs --cacert ca.crt -u alice:secret -X PUT -d v https://$C:2379/v3/keys//app/k
		witanctl user list | grep alice; witanctl user remove alice`, "alice")
	s.run(". ./root.env; ! witanctl v3 auth disable", "always enabled")
	if stranger.AwaitExit(t).ExitStatus() != exitFailed || !strings.Contains(stranger.Log(), "another cluster key") {
		t.Errorf("with another key:\n%s", stranger.Log())
	}

	t.Log("the first machine loses its disk")
	awaitPromotions(t, 2, a, b, c)
	a.Kill()
	poll.Until(t, "the other two have a leader", func() bool {
		return s.command(". ./root.env; WITANCTL_ENDPOINTS=https://$B:2379,https://$C:2379; witanctl endpoint health").Run() == nil
	})
	s.run("rm -r $A.*", "")
	s.run("! witan init --from . --address $A --join $A,$B", "runs already")
	s.run("witan init --from . --address $A; ! witan --cluster-key cluster.key --address $A --join $B", "has never had a peer")
	a = s.startClosed("$A", "")
	for _, command := range []string{"! witanctl doctor", "! witanctl status", "witanctl endpoint health"} {
		s.run(". ./root.env; WITANCTL_ENDPOINTS=https://$A:2379,https://$B:2379; "+command, "2 different clusters")
	}
	a.Kill()
	s.run("rm -r $A.*", "")
	a = s.startClosed("$A", "")
	s.run(". ./root.env; witanctl get /k; witanctl backup saved; test $(witanctl member list | wc -l) = 3", "kept")

	t.Log("only the second machine survives")
	for _, p := range []*process{a, b, c} {
		p.Kill()
	}
	s.run("rm -r $A.*; witan recover --apply $B.*", "--join")
	b = s.startClosed("$B", "--join $A")
	a = s.startClosed("$A", "--join $B")
	s.run(". ./root.env; witanctl get /k", "kept")

	t.Log("only the backup survives")
	a.Kill()
	b.Kill()
	s.run("rm -r $A.* $B.*; witan restore saved --cluster-key cluster.key --address $B --join $A,$B", "auth is enabled")
	s.startClosed("$B", "--join $A,$B")
	s.startClosed("$A", "--join $A,$B")
	s.run(". ./root.env; witanctl get /k", "kept")
}

func TestE2EClusterKeyClosesABackupWithoutUsers(t *testing.T) {
	s := newSite(t)
	plain := startProcess(t, t.TempDir())
	put(t, plain.url, "/k", "kept")
	s.run("curl -fso saved "+plain.url+"/v2/backup; witan init --address $A --key-only", "")
	s.run("witan restore saved --cluster-key cluster.key --address $A", "the backup has no auth")
	s.startClosed("$A", "").awaitLog(t, "the cluster had no auth")
	s.run(`for p in '' '*'; do curl -so /dev/null -w '%{http_code} ' --cacert ca.crt -u "root:$p" https://$A:2379/v2/keys/k; done`, "401 401")
	s.run(`. ./root.env; echo "$WITANCTL_PASSWORD" | witanctl --cluster-key cluster.key user passwd root; witanctl get /k`, "kept")
}
