//go:build e2e

package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// TestE2EStoryV3 follows the operations guide as TestStory does, with ETCDCTL_API=3, and then uses the other commands
// of etcdctl. With -story-server it shows that etcd 3.7 responds alike.
func TestE2EStoryV3(t *testing.T) {
	binaries.Program(t, "etcdctl")
	for _, scheme := range []string{"http", "https"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			s := newStoryV3(t, scheme)
			s.found()
			s.useKeys()
			s.useLeases()
			s.coordinate()
			s.changeMembers()
			s.addLearner()
			s.maintain()
		})
	}
}

const node1, node2, node3, node4 = "etcd_node1", "etcd_node2", "etcd_node3", "etcd_node4"

// storyV3 is a story that checks each command at once, and keeps no transcript.
type storyV3 struct {
	*story
	scheme               string
	serverEnv, clientEnv []string
	asked                []string          // the members that etcdctl is given
	ids                  map[string]string // by name
}

func newStoryV3(t *testing.T, scheme string) *storyV3 {
	s := &storyV3{story: newStory(t), scheme: scheme, ids: map[string]string{}}
	for _, n := range s.nodes {
		n.client, n.local, n.peer = s.url(n.client), s.url(n.local), s.url(n.peer)
	}
	s.clientEnv = []string{"ETCDCTL_API=3", "ETCDCTL_DIAL_TIMEOUT=30s", "ETCDCTL_COMMAND_TIMEOUT=30s", "PATH=" + os.Getenv("PATH")}
	if scheme == "https" {
		ca := tlstest.NewCA(t)
		member, alice := ca.Issue("member"), ca.Issue("alice", tlstest.ClientOnly)
		for _, p := range []string{"ETCD_", "ETCD_PEER_"} {
			s.serverEnv = append(s.serverEnv,
				p+"CERT_FILE="+member.File, p+"KEY_FILE="+member.KeyFile, p+"TRUSTED_CA_FILE="+ca.File, p+"CLIENT_CERT_AUTH=true")
		}
		s.clientEnv = append(s.clientEnv, "ETCDCTL_CACERT="+ca.File, "ETCDCTL_CERT="+alice.File, "ETCDCTL_KEY="+alice.KeyFile)
	}
	return s
}

func (s *storyV3) url(plain string) string { return s.scheme + strings.TrimPrefix(plain, "http") }

func (s *storyV3) found() {
	first := []string{node1, node2, node3}
	for _, name := range first {
		s.start(name, append(s.initialEnv(name, first), s.serverEnv...)...)
	}
	s.expectMembers(first...)
	s.expect("endpoint health", strings.Repeat("\n… is healthy: successfully committed proposal: …", 3)[1:])
	s.leader()
}

func (s *storyV3) useKeys() {
	s.expect("put /story/1 once", "OK")
	s.expect("put /story/2 upon", "OK")
	s.expect("put /story/1 twice --prev-kv", "OK\n/story/1\nonce")
	s.expect("get /story/ --prefix", "/story/1\ntwice\n/story/2\nupon")
	s.expect("get /story/1 --rev 2 --print-value-only", "once")
	s.expect("get /story/ --prefix --sort-by MODIFY --order DESCEND --limit 1 --keys-only", "/story/1")
	s.expect("get /story/1 --rev 99", "…\nError: etcdserver: mvcc: required revision is a future revision")

	watch := s.follow("watch /story/ --prefix --rev 4")
	watch.expect("PUT", "/story/1", "twice")
	const txn = "value(\"/story/1\") = \"twice\"\n\nput /story/1 thrice\ndel /story/2\n\nget /story/1\n\n"
	s.expectWithInput(txn, "txn", "SUCCESS\n\nOK\n\n1")
	s.expectWithInput(txn, "txn", "FAILURE\n\n/story/1\nthrice")
	watch.expect("PUT", "/story/1", "thrice", "DELETE", "/story/2", "")
	watch.interrupt()
}

func (s *storyV3) useLeases() {
	id := strings.Fields(s.expect("lease grant 600", "lease … granted with TTL(600s)"))[1]
	s.expect("put /leased a --lease "+id, "OK")
	s.expect("lease list", "found 1 leases\n"+id)
	s.expect("lease timetolive --keys "+id, "lease "+id+" granted with TTL(600s), remaining(…s), attached keys([/leased])")
	s.expect("lease keep-alive --once "+id, "lease "+id+" keepalived with TTL(600)")
	s.expect("lease revoke "+id, "lease "+id+" revoked")
	s.expect("get /leased", "")

	id = strings.Fields(s.expect("lease grant 1", "lease … granted with TTL(2s)"))[1]
	s.until("lease timetolive "+id, "lease "+id+" already expired")
	s.expect("put /leased a --lease "+id, "…\nError: etcdserver: requested lease not found")
}

func (s *storyV3) coordinate() {
	holder := s.follow("lock /lock")
	holder.expect("/lock/…")
	waiter := s.follow("lock /lock echo mine")
	s.until("get /lock/ --prefix --keys-only", "/lock/…\n\n/lock/…")
	holder.interrupt()
	waiter.expect("mine")

	first := s.follow("elect /vote first")
	first.expect("/vote/…", "first")
	observer := s.follow("elect --listen /vote")
	observer.expect("/vote/…", "first")
	second := s.follow("elect /vote second")
	first.interrupt()
	second.expect("/vote/…", "second")
	observer.expect("/vote/…", "second")
	observer.interrupt()
	second.interrupt()
}

func (s *storyV3) changeMembers() {
	joining := s.add(node4, "")
	s.until("member list", "…\n"+s.ids[node4]+", unstarted, , "+s.node(node4).peer+", , false\n…")
	s.start(node4, joining...)
	s.expectMembers(node1, node2, node3, node4)
	s.waitForEtcd()
	s.expect("member add etcd_node5 --peer-urls "+s.node(node2).peer, "…\nError: etcdserver: Peer URLs already exists")

	s.move(node4)
	s.node(node4).peer = s.url(s.node(node4).peer)
	s.expect("member update "+s.ids[node4]+" --peer-urls "+s.node(node4).peer, "Member …"+s.ids[node4]+" updated in cluster …")
	s.stop(node4)
	s.start(node4, append(joining, s.addressEnv(node4)...)...)
	s.expectMembers(node1, node2, node3, node4)

	s.waitForEtcd()
	s.asked = []string{node2, node3, node4}
	s.expect("member remove "+s.ids[node1], "Member …"+s.ids[node1]+" removed from cluster …")
	s.node(node1).process.AwaitExit(s.t)
	s.expectMembers(node2, node3, node4)
	s.waitForEtcd()
	s.expect("member remove "+s.ids[node1], "…\nError: etcdserver: member not found")
}

// addLearner brings the first host back, as a new member.
func (s *storyV3) addLearner() {
	if err := os.RemoveAll(filepath.Join(s.dir, node1)); err != nil {
		s.t.Fatal(err)
	}
	joining := s.add(node1, " --learner")
	promote := "member promote " + s.ids[node1]
	s.expect(promote, "…\nError: etcdserver: can only promote a learner member which is in sync with leader")
	s.start(node1, joining...)
	s.until("member list", "…\n"+s.ids[node1]+", started, "+node1+", …, true\n…")
	s.asked = []string{node1}
	s.until("get /story/1 --consistency s", "/story/1\nthrice")
	s.expect("endpoint status", "…, false, true, …")
	s.asked = []string{node2, node3, node4}
	s.until(promote, "Member …"+s.ids[node1]+" promoted in cluster …")
	s.expectMembers(node1, node2, node3, node4)
}

func (s *storyV3) maintain() {
	old, next := s.leader(), node1
	if old == next {
		next = node2
	}
	s.expect("move-leader "+s.ids[next], "Leadership transferred from "+s.ids[old]+" to "+s.ids[next])
	if got := s.leader(); got != next {
		s.t.Errorf("%s leads, want %s", got, next)
	}
	s.expect("compaction 4 --physical", "compacted revision 4")
	s.expect("get /story/1 --rev 3", "…\nError: etcdserver: mvcc: required revision has been compacted")
	s.expect("get /story/1 --rev 4", "/story/1\ntwice")
	s.expect("defrag", strings.Repeat("\nFinished defragmenting etcd member[…]", 4)[1:])
	s.expect("alarm list", "")
	s.expect("alarm disarm", "")
	s.expectMembers(node1, node2, node3, node4) // so all have applied the compaction
	hashes := s.expect("endpoint hashkv --cluster --rev 5", "…, …\n…, …\n…, …\n…, …")
	if hash := strings.Fields(hashes)[1]; strings.Count(hashes+"\n", ", "+hash+"\n") != 4 {
		s.t.Errorf("the hashes differ:\n%s", hashes)
	}
	s.expect("del /story/ --prefix", "1")
}

// add adds a member, and returns its environment with the lines that etcdctl has printed.
func (s *storyV3) add(name, flags string) []string {
	s.waitForEtcd()
	printed := s.expect("member add "+name+" --peer-urls "+s.node(name).peer+flags, "Member … added to cluster …\n\nETCD_NAME=…\n…")
	s.ids[name] = strings.Fields(printed)[1]
	return slices.Concat(s.addressEnv(name), s.serverEnv, strings.Fields(strings.ReplaceAll(printed[strings.Index(printed, "ETCD_"):], `"`, "")))
}

// expectMembers waits until each of these members serves, and lists them all as started voters, and no other.
func (s *storyV3) expectMembers(names ...string) {
	s.t.Helper()
	for _, asked := range names {
		s.asked = []string{asked}
		s.until("get /none", "")
		s.until("member list", strings.Repeat("\n…, started, …, false", len(names))[1:])
		for _, name := range names {
			n := s.node(name)
			list := s.until("member list", fmt.Sprintf("…\n…, started, %s, %s, %s, false\n…", name, n.peer, n.client))
			before, _, _ := strings.Cut(list, ", started, "+name)
			s.ids[name] = before[strings.LastIndexByte(before, '\n')+1:]
		}
	}
	s.asked = names
}

// leader waits until the status of exactly one member says that it leads.
func (s *storyV3) leader() (name string) {
	s.t.Helper()
	poll.Until(s.t, "one member leads", func() bool {
		status, leaders := s.run("", "endpoint status"), 0
		for _, asked := range s.asked {
			if matchesLines(fmt.Sprintf("…\n%s, %s, 3.7.…, …B, true, false, …\n…", s.node(asked).client, s.ids[asked]), status) {
				name, leaders = asked, leaders+1
			}
		}
		return leaders == 1
	})
	return name
}

func (s *storyV3) command(line string) *exec.Cmd {
	var urls []string
	for _, name := range s.asked {
		urls = append(urls, s.node(name).client)
	}
	cmd := exec.CommandContext(s.t.Context(), "etcdctl", append([]string{"--endpoints", strings.Join(urls, ",")}, strings.Fields(line)...)...)
	cmd.Env = s.clientEnv
	return cmd
}

// run returns what etcdctl prints. That includes its error, so the exit status says nothing more.
func (s *storyV3) run(input, line string) string {
	cmd := s.command(line)
	cmd.Stdin = strings.NewReader(input)
	out, _ := cmd.CombinedOutput()
	return strings.TrimSpace(string(out))
}

func (s *storyV3) expect(line, want string) string {
	s.t.Helper()
	return s.expectWithInput("", line, want)
}

func (s *storyV3) expectWithInput(input, line, want string) string {
	s.t.Helper()
	got := s.run(input, line)
	if !matchesLines(want, got) {
		s.t.Fatalf("etcdctl %s\n got %s\nwant %s", line, got, want)
	}
	s.t.Logf("$ etcdctl %s\n%s", line, got)
	return got
}

// until repeats a command until it prints what is wanted.
func (s *storyV3) until(line, want string) (got string) {
	s.t.Helper()
	defer func() {
		if s.t.Failed() {
			s.t.Logf("it last printed:\n%s", got)
		}
	}()
	poll.Until(s.t, "etcdctl "+line+" prints "+want, func() bool {
		got = s.run("", line)
		return matchesLines(want, got)
	})
	return got
}

// followed is an etcdctl that goes on running.
type followed struct {
	t     *testing.T
	child *launch.Child
	lines *bufio.Scanner
}

func (s *storyV3) follow(line string) followed {
	s.t.Helper()
	child, out := launch.Piped(s.t, s.command(line))
	return followed{s.t, child, bufio.NewScanner(out)}
}

func (f followed) expect(lines ...string) {
	f.t.Helper()
	for _, want := range lines {
		if !f.lines.Scan() || !matchesLines(want, f.lines.Text()) {
			f.t.Fatalf("%s printed %q, want %q", f.child.Cmd, f.lines.Text(), want)
		}
	}
}

// interrupt presses Ctrl-C, which gives up a lock or a leadership.
func (f followed) interrupt() {
	f.t.Helper()
	f.child.Stop(f.t, os.Interrupt) // some commands end by the signal
}
