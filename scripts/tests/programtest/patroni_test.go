//go:build e2e

package programtest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// nobody is the user and the group of PostgreSQL, which refuses to run as root.
const nobody = 65534

// Patroni allows no ttl below 20 s. With psycopg 3, it cannot read the settings of a database in SQL_ASCII.
const patroniConfig = `
scope: shop
name: %[1]s
etcd3: {hosts: %[2]q, protocol: https, cacert: ca.crt, username: %[3]s, password: %[4]s}
restapi: {listen: %[5]q, connect_address: %[5]q}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: 20, loop_wait: 1, retry_timeout: 9}
  initdb: [no-sync, {auth: trust}, {locale: C}, {encoding: UTF8}]
postgresql:
  listen: %[6]q
  connect_address: %[6]q
  data_dir: %[7]s/data
  pgpass: %[7]s/pgpass
  bin_dir: %[8]s
  basebackup: [no-sync, {checkpoint: fast}]
  parameters: {unix_socket_directories: "", fsync: "off", shared_buffers: 16MB}
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
`

// The primary keeps its lease through all faults, and both nodes watch the configuration. Then the primary changes
// twice: on request, and because its lease expires.
func TestPatroni(t *testing.T) {
	onBothServers(t, "/service/", func(t *testing.T, s *site) {
		first := startPatroni(t, s, "pg1")
		first.awaitRole(t, "primary")
		second := startPatroni(t, s, "pg2")
		second.awaitRole(t, "replica")
		mustOutput(t, first.psql("create table orders (id int)"))
		elected := leaderKeyCreated(t, s)

		rounds := 0
		s.throughFaults(t, func(t *testing.T, round int) {
			rounds = round
			workMem := fmt.Sprint(10+round, "MB")
			eventually(t, func() error {
				_, err := output(first.patronictl("edit-config", "--force", "--pg", "work_mem="+workMem))
				return err
			})
			first.awaitResult(t, "show work_mem", workMem)
			second.awaitResult(t, "show work_mem", workMem)
			mustOutput(t, first.psql(fmt.Sprintf("insert into orders values (%d)", round)))
			second.awaitResult(t, "select count(*) from orders", fmt.Sprint(round))
			if created := leaderKeyCreated(t, s); created != elected {
				t.Errorf("the primary has lost its lease: the leader key is from revision %d, and was from %d", created, elected)
			}
		})

		mustOutput(t, first.patronictl("switchover", "--force", "--leader", "pg1", "--candidate", "pg2"))
		second.awaitRole(t, "primary")
		first.awaitRole(t, "replica")
		mustOutput(t, second.psql("insert into orders values (0)"))
		first.awaitResult(t, "select count(*) from orders", fmt.Sprint(rounds+1))

		second.crash()
		first.awaitRole(t, "primary")
		first.awaitResult(t, "delete from orders", fmt.Sprint("DELETE ", rounds+1))
	})
}

// leaderKeyCreated returns the revision at which Patroni's leader key was created, or 0 if there is none.
func leaderKeyCreated(t *testing.T, s *site) (revision int64) {
	s.Retry(t, func(ctx context.Context) error {
		response, err := s.Root.Get(ctx, "/service/shop/leader")
		if err == nil && len(response.Kvs) > 0 {
			revision = response.Kvs[0].CreateRevision
		}
		return err
	})
	return revision
}

// patroni is one node: Patroni, and the PostgreSQL server that it starts.
type patroni struct {
	process       *launch.Child
	home          string
	api, database string // HOST:PORT
}

func startPatroni(t *testing.T, s *site, name string) *patroni {
	home, err := os.MkdirTemp("", "patroni") //nolint:usetesting // another user cannot enter t.TempDir
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	p := &patroni{home: home, api: freeport.Address(t), database: freeport.Address(t)}
	ca, err := os.ReadFile(s.CAFile)
	must(t, err)
	writeFile(t, filepath.Join(home, "ca.crt"), string(ca))
	writeFile(t, filepath.Join(home, "patroni.yml"),
		fmt.Sprintf(patroniConfig, name, s.addresses(), appUser, appPassword, p.api, p.database, home, postgresBin()))
	// The checkout may be in a directory that the user nobody cannot enter.
	mustOutput(t, command(home, "cp", "-R", *patroniVenv+"/.", "venv"))
	mustOutput(t, command(home, "chown", "-hR", fmt.Sprint(nobody), "."))

	p.process = launch.ForTest(t, p.asNobody(home+"/venv/bin/python3", "-m", "patroni", "patroni.yml"))
	t.Cleanup(p.crash)
	return p
}

// postgresBin returns the directory of PostgreSQL's programs, which Debian does not put on the PATH.
func postgresBin() string {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	return filepath.Dir(slices.Max(append(found, "/usr/bin/initdb")))
}

func (p *patroni) asNobody(program string, args ...string) *exec.Cmd {
	cmd := command(p.home, program, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	return cmd
}

// crash ends the node without releasing its lease. PostgreSQL has a session of its own, and would outlive Patroni.
func (p *patroni) crash() {
	p.process.Kill()
	_, _ = output(p.asNobody(postgresBin()+"/pg_ctl", "stop", "--mode", "immediate", "--pgdata", "data")) // it may be stopped
}

func (p *patroni) patronictl(args ...string) *exec.Cmd {
	return command(p.home, *patroniVenv+"/bin/patronictl", append([]string{"--config-file", "patroni.yml"}, args...)...)
}

func (p *patroni) psql(statement string) *exec.Cmd {
	return command(p.home, postgresBin()+"/psql", "postgres://postgres@"+p.database, "-XAtc", statement)
}

func (p *patroni) awaitRole(t *testing.T, role string) {
	t.Helper()
	eventually(t, func() error { return expectStatus(http.MethodGet, "http://"+p.api+"/"+role, "", http.StatusOK) })
}

func (p *patroni) awaitResult(t *testing.T, statement, want string) {
	t.Helper()
	eventually(t, func() error {
		got, err := output(p.psql(statement))
		if err == nil && got != want {
			err = fmt.Errorf("%s: %q, want %q", statement, got, want)
		}
		return err
	})
}
