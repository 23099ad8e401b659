//go:build e2e

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/freeport"
)

// TestE2EPatroni lets Patroni keep two PostgreSQL servers with "etcd3:", which is JSON under /v3. The primary must stay
// when the leader of the store dies, and the replica must take over when the primary dies and its lease ends.
func TestE2EPatroni(t *testing.T) {
	programs, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	if _, err := exec.LookPath("patroni"); err != nil || len(programs) == 0 {
		t.Skip("SKIPPED: patroni or postgresql is not installed")
	}
	if _, err := exec.LookPath("etcdctl"); err != nil {
		t.Skip("SKIPPED: etcdctl is not installed")
	}
	s := newStoryV3(t, "http")
	s.found()
	a := startPatroni(s, "a", programs[0])
	a.await("primary", func() bool { return a.is("primary") })
	b := startPatroni(s, "b", programs[0])
	a.await("writable", func() bool { return a.sql("create table t as select 1 as n") == "SELECT 1" })
	b.await("a replica with the first row", func() bool { return b.is("replica") && b.sql("select sum(n) from t") == "1" })
	const leaderKey = "get /service/test/leader --write-out fields"
	lock := fieldsFromKey(s.expect(leaderKey, "…\n\"Value\" : \"a\"\n…"))

	// Each member dies once, so one of them is the leader, and one is Patroni's.
	first := []string{node1, node2, node3}
	for _, name := range first {
		if err := s.node(name).process.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		s.await(name)
		killed := time.Now()
		a.await("in touch with the store", func() bool { return a.sawStore().After(killed.Add(time.Second)) })
		s.start(name, s.initialEnv(name, first)...)
		s.expectMembers(first...)
	}
	if now := fieldsFromKey(s.run("", leaderKey)); now != lock || !a.is("primary") {
		t.Fatalf("the primary has not kept its lock:\n%s\nwas\n%s", now, lock)
	}
	a.sql("insert into t values (2)")
	b.await("a replica with the second row", func() bool { return b.sql("select sum(n) from t") == "3" })

	// The primary's host dies, with the store's leader on it.
	if err := s.node(s.leader()).process.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	a.kill()
	b.await("the new primary", func() bool { return b.is("primary") && b.sql("insert into t values (4)") == "INSERT 0 1" })
	if got := b.sql("select sum(n) from t"); got != "7" {
		t.Errorf("the sum of the rows is %s, want 7", got)
	}
	s.until("get /service/test/leader", "…\n/service/test/leader\nb")
}

// fieldsFromKey drops the header from the output of etcdctl --write-out fields.
func fieldsFromKey(printed string) string {
	_, fields, _ := strings.Cut(printed, `"Key"`)
	return fields
}

// patroni is a Patroni process with its PostgreSQL server.
type patroni struct {
	t                   *testing.T
	name, dir, programs string
	api, database       string // addresses
	cmd                 *exec.Cmd
}

const patroniConfig = `
scope: test
name: %[1]s
restapi: {listen: "%[3]s", connect_address: "%[3]s"}
etcd3: {hosts: "%[5]s"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: 20, loop_wait: 1, retry_timeout: 9}
  initdb: [no-sync, {auth: trust}, {locale: C}]
postgresql:
  listen: "%[4]s"
  connect_address: "%[4]s"
  data_dir: %[2]s/data
  pgpass: %[2]s/pgpass
  bin_dir: %[6]s
  basebackup: [no-sync, {checkpoint: fast}]
  parameters: {unix_socket_directories: %[2]s, fsync: "off", shared_buffers: 16MB}
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
`

func startPatroni(s *storyV3, name, programs string) *patroni {
	t := s.t
	dir, err := os.MkdirTemp("", "patroni") // another user cannot enter the parent of t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	p := &patroni{t: t, name: name, dir: dir, programs: programs, api: freeport.Address(t), database: freeport.Address(t)}
	hosts := strings.Join([]string{address(s.node(node1).client), address(s.node(node2).client), address(s.node(node3).client)}, ",")
	config := filepath.Join(dir, "patroni.yml")
	if err := os.WriteFile(config, fmt.Appendf(nil, patroniConfig, name, dir, p.api, p.database, hosts, programs), 0o644); err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	p.cmd = exec.Command("patroni", config)
	p.cmd.Dir, p.cmd.Env, p.cmd.Stdout, p.cmd.Stderr = dir, []string{"PATH=/usr/bin:/bin", "HOME=" + dir}, log, log
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Credential: unprivilegedOwner(t, dir)}
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.kill()
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("log of Patroni %s:\n%s", name, text)
		}
	})
	return p
}

// unprivilegedOwner gives dir to the user nobody if the test runs as root, which PostgreSQL refuses.
func unprivilegedOwner(t *testing.T, dir string) *syscall.Credential {
	if os.Getuid() != 0 {
		return nil
	}
	nobody, err := user.Lookup("nobody")
	if err != nil {
		t.Fatal(err)
	}
	uid, _ := strconv.Atoi(nobody.Uid)
	gid, _ := strconv.Atoi(nobody.Gid)
	if err := os.Chown(dir, uid, gid); err != nil {
		t.Fatal(err)
	}
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

// kill ends Patroni before it can give up its lock, and then PostgreSQL without a checkpoint.
func (p *patroni) kill() {
	if p.cmd.ProcessState != nil {
		return
	}
	_ = p.cmd.Process.Kill() // it may have failed by itself
	_ = p.cmd.Wait()
	stop := exec.Command(filepath.Join(p.programs, "pg_ctl"), "stop", "--mode=immediate", "--pgdata", filepath.Join(p.dir, "data"))
	stop.Dir, stop.SysProcAttr = p.dir, p.cmd.SysProcAttr
	if out, err := stop.CombinedOutput(); err != nil {
		p.t.Logf("pg_ctl stop: %v: %s", err, out)
	}
}

// await waits longer than eventually, because a lease of 20 s must end.
func (p *patroni) await(state string, reached func() bool) {
	p.t.Helper()
	for start := time.Now(); !reached(); time.Sleep(200 * time.Millisecond) {
		if time.Since(start) > 2*time.Minute {
			p.t.Fatalf("%s is not %s", p.name, state)
		}
	}
	p.t.Logf("%s is %s", p.name, state)
}

// is asks Patroni's health check for a role, as a load balancer would.
func (p *patroni) is(role string) bool {
	_, ok := tryGet(p.t, "http://"+p.api+"/"+role)
	return ok
}

// sawStore returns when Patroni last renewed its lease or read the store.
func (p *patroni) sawStore() time.Time {
	var status struct {
		Seen int64 `json:"dcs_last_seen"`
	}
	body, _ := tryGet(p.t, "http://"+p.api+"/patroni")
	_ = json.Unmarshal([]byte(body), &status) // then it is 0
	return time.Unix(status.Seen, 0)
}

// sql returns what psql prints.
func (p *patroni) sql(statement string) string {
	out, _ := exec.CommandContext(p.t.Context(), filepath.Join(p.programs, "psql"),
		"--no-psqlrc", "--tuples-only", "--no-align", "--command", statement, "postgres://postgres@"+p.database).CombinedOutput()
	return strings.TrimSpace(string(out))
}
