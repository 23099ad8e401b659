package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

var (
	rewrite     = flag.Bool("rewrite", false, "write what the story's commands print into testdata")
	storyServer = flag.String("story-server", "witan", "the `program` that plays the members; etcd shows what differs from it")
)

// TestStory follows the operations guide (docs/internals/v2-contract.md §6.4, §6.5, appendix C) with etcdctl: it adds,
// moves and removes members that are configured only by ETCD_* variables. testdata/story.txt is the
// expected transcript, with placeholders for addresses and IDs.
func TestStory(t *testing.T) {
	binaries.Program(t, "etcdctl")
	s := newStory(t)
	first := []string{"etcd_node1", "etcd_node2", "etcd_node3"}
	s.remark("Three members, by their environment alone.")
	for _, name := range first {
		s.start(name, s.initialEnv(name, first)...)
	}
	s.ready(first...)
	s.waitForEtcd()
	s.ctl("member", "list")
	s.ctl("cluster-health")
	s.ctl("set", "/story", "once upon a time")

	s.remark("A fourth is added, and is not there yet.")
	joining := s.settings(s.ctl("member", "add", "etcd_node4", s.node("etcd_node4").peer))
	s.ctl("member", "list")
	s.ctl("cluster-health")

	s.remark("It starts with the lines that \"member add\" has printed.")
	s.start("etcd_node4", append(s.addressEnv("etcd_node4"), joining...)...)
	s.ready("etcd_node4")
	s.ctl("member", "list")
	s.ctl("cluster-health")
	s.ctl("--endpoints", s.node("etcd_node4").client, "get", "/story")
	s.waitForEtcd()
	s.ctl("member", "add", "etcd_node5", s.node("etcd_node2").peer)

	s.remark("It moves to another address; what it was once told about joining may stay.")
	s.move("etcd_node4")
	s.ctl("member", "update", s.id("etcd_node4"), s.node("etcd_node4").peer)
	s.ctl("member", "list")
	s.stop("etcd_node4")
	s.start("etcd_node4", append(s.addressEnv("etcd_node4"), joining...)...)
	s.ready("etcd_node4")
	s.ctl("cluster-health")

	s.remark("The first is removed, and ends. It does not come back.")
	gone := s.id("etcd_node1")
	s.ctl("member", "remove", "etcd_node1")
	s.ctl("member", "remove", gone)
	s.awaitRemoval("etcd_node1")
	s.waitForEtcd()
	s.ctl("member", "list")
	s.ctl("cluster-health")
	s.ctl("member", "remove", gone)
	s.start("etcd_node1", s.initialEnv("etcd_node1", first)...)
	s.awaitRemoval("etcd_node1")
	s.ctl("get", "/story")
	s.finish()
}

// story holds the members and the transcript.
type story struct {
	t     *testing.T
	dir   string
	nodes map[string]*storyNode
	names map[string]string // placeholders for values that differ between runs
	out   strings.Builder
}

// storyNode is one member with its addresses.
type storyNode struct {
	client, local, peer string // URLs
	process             *launch.Child
}

func newStory(t *testing.T) *story {
	s := &story{t: t, dir: t.TempDir(), nodes: map[string]*storyNode{}, names: map[string]string{}}
	s.names[s.dir] = "DIR"
	for i, name := range []string{"etcd_node1", "etcd_node2", "etcd_node3", "etcd_node4"} {
		s.nodes[name] = &storyNode{
			client: s.address("10.0.0.%d:2379", i+1), local: s.address("127.0.0.1:2379", 0), peer: s.address("10.0.0.%d:2380", i+1),
		}
	}
	return s
}

// address finds an address for a member and gives it a name in the transcript.
func (s *story) address(format string, i int) string {
	s.t.Helper()
	address := freeport.Address(s.t)
	name := format
	if i > 0 {
		name = fmt.Sprintf(format, i)
	}
	s.names[address] = name
	return "http://" + address
}

func (s *story) node(name string) *storyNode { return s.nodes[name] }

func (s *story) remark(text string) { fmt.Fprintf(&s.out, "\n# %s\n", text) }

// initialEnv returns the environment of an initial member, with the trailing comments that the
// guide's file has by mistake.
func (s *story) initialEnv(name string, all []string) []string {
	var members []string
	for _, other := range all {
		members = append(members, other+"="+s.node(other).peer)
	}
	return append([]string{"ETCD_NAME=" + name + "  // differs on every host"}, append(s.addressEnv(name),
		"ETCD_INITIAL_CLUSTER="+strings.Join(members, ","),
		"ETCD_INITIAL_CLUSTER_STATE=new\t// existing when it is started again",
		"ETCD_INITIAL_CLUSTER_TOKEN=story",
	)...)
}

// addressEnv returns the variables for a member's directory and URLs.
func (s *story) addressEnv(name string) []string {
	n := s.node(name)
	return []string{
		"ETCD_DATA_DIR=" + filepath.Join(s.dir, name),
		"ETCD_LISTEN_PEER_URLS=" + n.peer,
		"ETCD_LISTEN_CLIENT_URLS=" + n.client + "," + n.local + "  // the second one for etcdctl on this host",
		"ETCD_INITIAL_ADVERTISE_PEER_URLS=" + n.peer,
		"ETCD_ADVERTISE_CLIENT_URLS=" + n.client,
	}
}

// start starts a member with nothing but these settings.
func (s *story) start(name string, env ...string) {
	s.t.Helper()
	fmt.Fprintf(&s.out, "%s starts:\n", name)
	for _, line := range env {
		fmt.Fprintln(&s.out, "  "+byName(s.masked(line)))
	}
	cmd := exec.Command(*storyServer)
	cmd.Env = append(env, "PATH="+os.Getenv("PATH"), "GOCOVERDIR="+os.Getenv("GOCOVERDIR"))
	if *storyServer != "witan" { // etcd does not strip comments, and its v2 API is off by default
		for i, line := range cmd.Env {
			cmd.Env[i] = remarks.ReplaceAllString(line, "")
		}
		cmd.Env = append(cmd.Env, "ETCD_ENABLE_V2=true", "ETCD_HEARTBEAT_INTERVAL=100")
	}
	s.node(name).process = launch.ForTest(s.t, cmd)
}

// ready waits until members serve quorum reads, and learns their ids.
func (s *story) ready(names ...string) {
	s.t.Helper()
	for _, name := range names {
		n := s.node(name)
		n.process.Await(s.t, name+" serves clients", func() bool { return s.responds(n.local + "/v2/keys/?quorum=true") })
	}
	s.syncMembers()
}

func (s *story) responds(url string) bool {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	defer func() { _ = resp.Body.Close() }()
	return resp.StatusCode == http.StatusOK
}

// waitForEtcd waits until etcd considers its members healthy enough for a membership change.
func (s *story) waitForEtcd() {
	if *storyServer != "witan" {
		time.Sleep(7 * time.Second)
	}
}

// syncMembers waits until all serving members list the same members, because etcdctl may ask any of them
// next. Then it assigns placeholders to the IDs.
func (s *story) syncMembers() {
	s.t.Helper()
	var body string
	poll.Until(s.t, "all members list the same members", func() bool {
		_, body = get(s.t, s.node("etcd_node2").client+"/v2/members")
		for _, n := range s.nodes {
			if other, ok := tryGet(s.t, n.client+"/v2/members"); ok && other != body {
				return false
			}
		}
		return true
	})
	var list struct {
		Members []struct {
			ID       string
			PeerURLs []string
		}
	}
	if err := json.Unmarshal([]byte(body), &list); err != nil {
		s.t.Fatalf("%v: %s", err, body)
	}
	for _, m := range list.Members {
		for name, n := range s.nodes {
			if slices.Contains(m.PeerURLs, n.peer) {
				s.names[m.ID] = "ID-OF-" + strings.TrimPrefix(name, "etcd_")
			}
		}
	}
}

// id returns the id of a member.
func (s *story) id(name string) string {
	for id, known := range s.names {
		if known == "ID-OF-"+strings.TrimPrefix(name, "etcd_") {
			return id
		}
	}
	s.t.Fatalf("the id of %s is not known", name)
	return ""
}

// move finds another address for a member's peers.
func (s *story) move(name string) {
	n := s.node(name)
	n.peer = s.address("10.0.0.%d:2380", len(s.nodes)+5)
}

// ctl runs etcdctl, adds its output to the transcript and returns it.
func (s *story) ctl(args ...string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), testTimeout)
	defer cancel()
	ctl := exec.CommandContext(ctx, "etcdctl", append([]string{"--timeout=30s", "--total-timeout=30s"}, args...)...)
	ctl.Env = []string{"ETCDCTL_API=2", "ETCDCTL_ENDPOINTS=" + s.node("etcd_node2").client + "," + s.node("etcd_node3").client}
	out, err := ctl.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		s.t.Fatalf("etcdctl: %v", err)
	}
	s.syncMembers()
	fmt.Fprintf(&s.out, "$ etcdctl %s\n%s", s.masked(strings.Join(args, " ")), s.sorted(string(out)))
	if err != nil {
		fmt.Fprintf(&s.out, "(%v)\n", err)
	}
	return string(out)
}

// settings returns the environment that "member add" prints, as the shell or
// systemd read it.
func (s *story) settings(printed string) []string {
	s.t.Helper()
	var env []string
	for line := range strings.Lines(printed) {
		if strings.HasPrefix(line, "ETCD_") {
			env = append(env, strings.ReplaceAll(strings.TrimSpace(line), `"`, ""))
		}
	}
	if len(env) != 3 {
		s.t.Fatalf("etcdctl printed %d settings, not 3:\n%s", len(env), printed)
	}
	return env
}

// stop stops a member with SIGTERM.
func (s *story) stop(name string) {
	s.t.Helper()
	s.node(name).process.Stop(s.t, syscall.SIGTERM)
	fmt.Fprintf(&s.out, "%s is stopped\n", name)
}

// awaitRemoval waits until a removed member exits, and records its status and its message.
func (s *story) awaitRemoval(name string) {
	s.t.Helper()
	p := s.node(name).process
	p.AwaitExit(s.t)
	fmt.Fprintf(&s.out, "%s ends: %v\n", name, p.Cmd.ProcessState)
	for line := range strings.Lines(p.Log()) {
		var entry struct{ Message, Error string }
		// It may or may not have logged a peer's rejection before it ends; that line lacks "permanently".
		if strings.Contains(line, "permanently removed from the cluster") && json.Unmarshal([]byte(line), &entry) == nil {
			fmt.Fprintln(&s.out, "  "+s.masked(strings.TrimSpace(entry.Message+" "+entry.Error)))
		}
	}
}

// masked inserts the placeholders.
func (s *story) masked(text string) string {
	for known, name := range s.names {
		text = strings.ReplaceAll(text, known, name)
	}
	return text
}

var (
	remarks = regexp.MustCompile(`\s+//.*`)
	leads   = regexp.MustCompile(`isLeader=(true|false)`)
)

// sorted masks the output of etcdctl and sorts its lists of members. Exactly one member must be the
// leader, no matter which.
func (s *story) sorted(printed string) string {
	s.t.Helper()
	if leads.MatchString(printed) && strings.Count(printed, "isLeader=true") != 1 {
		s.t.Errorf("not one leader:\n%s", printed)
	}
	lines := strings.SplitAfter(leads.ReplaceAllString(s.masked(printed), "isLeader=..."), "\n")
	listed := func(line string) bool { return strings.HasPrefix(line, "member ") || strings.HasPrefix(line, "ID-OF-") }
	slices.Sort(lines[:slices.IndexFunc(lines, func(line string) bool { return !listed(line) })])
	for i, line := range lines {
		lines[i] = byName(line)
	}
	return strings.Join(lines, "")
}

// byName sorts the entries of ETCD_INITIAL_CLUSTER, which etcdctl prints in order of ID.
func byName(line string) string {
	name, list, ok := strings.Cut(line, "ETCD_INITIAL_CLUSTER=")
	if !ok {
		return line
	}
	bare := strings.Trim(list, "\"\n")
	members := strings.Split(bare, ",")
	slices.Sort(members)
	return name + "ETCD_INITIAL_CLUSTER=" + strings.Replace(list, bare, strings.Join(members, ","), 1)
}

// finish compares the transcript with the one in testdata.
func (s *story) finish() {
	s.t.Helper()
	const file = "testdata/story.txt"
	if *rewrite {
		if err := os.WriteFile(file, []byte(s.out.String()), 0o644); err != nil {
			s.t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(file)
	if err != nil {
		s.t.Fatal(err)
	}
	if diff := cmp.Diff(strings.Split(string(want), "\n"), strings.Split(s.out.String(), "\n")); diff != "" {
		s.t.Errorf("%s (-want +got):\n%s", file, diff)
	}
}
