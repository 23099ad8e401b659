package drill

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// nobody is the user and the group of PostgreSQL if the drill runs as root, which PostgreSQL refuses.
const nobody = 65534

// Patroni keeps its default ttl of 30 s, and retry_timeout of 10 s.
const patroniConfig = `
scope: drill
name: pg
etcd3: {hosts: %[1]q}
restapi: {listen: %[2]q, connect_address: %[2]q}
watchdog: {mode: "off"}
bootstrap:
  dcs: {loop_wait: 1}
  initdb: [no-sync, {auth: trust}, {locale: C}]
postgresql:
  listen: %[3]q
  connect_address: %[3]q
  data_dir: %[4]s/data
  pgpass: %[4]s/pgpass
  bin_dir: %[5]s
  parameters: {unix_socket_directories: "", fsync: "off", shared_buffers: 16MB}
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
`

var demotion = regexp.MustCompile(`(?i).*demot(ed|ing) self.*`)

// postgresBin returns the directory of PostgreSQL's programs, which Debian does not put on PATH.
func postgresBin() string {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	return filepath.Dir(slices.Max(append(found, "/usr/bin/initdb")))
}

// startPatroni starts a primary. The token is a setting, stored as by patronictl edit-config, which Patroni gets by its
// watch and applies to PostgreSQL. It is read together with a new transaction id, which only a primary gives.
func (s *site) startPatroni(ctx context.Context) error {
	var api, database string
	for _, address := range []*string{&api, &database} {
		reserved, release, err := freeport.Reserve("127.0.0.1")
		if err != nil {
			return err
		}
		s.Defer(release)
		*address = reserved
	}
	home, err := os.MkdirTemp("", "torture-patroni-") // another user cannot enter the run's directory
	if err != nil {
		return err
	}
	cmd := command(ctx, "patroni")
	cmd.Dir = home
	cmd.Env = append(cmd.Env, "HOME="+home, "TZ=UTC", "PATRONI_CONFIGURATION="+fmt.Sprintf(patroniConfig, s.addresses(), api, database, home, postgresBin()))
	// PostgreSQL has a session of its own, and outlives Patroni.
	stop := command(context.WithoutCancel(ctx), postgresBin()+"/pg_ctl", "stop", "--mode", "immediate", "--pgdata", home+"/data")
	s.Defer(func() { _ = errors.Join(stop.Run(), os.RemoveAll(home)) })
	if os.Geteuid() == 0 {
		owner := &syscall.Credential{Uid: nobody, Gid: nobody}
		cmd.SysProcAttr, stop.SysProcAttr = &syscall.SysProcAttr{Credential: owner}, &syscall.SysProcAttr{Credential: owner}
		if err := os.Chown(home, nobody, nobody); err != nil {
			return err
		}
	}
	s.patroni = &program{
		name: "patroni",
		result: func(ctx context.Context, via *procs.Member) (string, error) {
			// Patroni does not apply a change that comes while PostgreSQL restarts, so the setting changes each second.
			config := fmt.Sprintf(`{"loop_wait":1,"postgresql":{"parameters":{"drill.token":"%s at %.0f"}}}`, s.token(), s.Now().Seconds())
			if err := putV3(ctx, via, "/service/drill/config", config); err != nil {
				return "", err
			}
			return output(ctx, postgresBin()+"/psql", "postgres://postgres@"+database, "-XAtc", "select current_setting('drill.token'), txid_current()")
		},
	}
	if err := s.launch(s.patroni, cmd); err != nil {
		return err
	}
	return s.Retry(ctx, 2*harness.StartTimeout, func(ctx context.Context) error { // initdb is slow on a busy machine
		if _, err := send(ctx, http.MethodGet, "http://"+api+"/primary", ""); err != nil {
			return fmt.Errorf("patroni has no primary: %w%s", err, s.patroni.lastWords())
		}
		return nil
	})
}

// patronisMember returns the member that Patroni has chosen last.
func (s *site) patronisMember() *procs.Member {
	log := s.patroni.process.Log()
	chosenAt := func(m *procs.Member) int { return strings.LastIndex(log, "Selected new etcd server "+m.Client) }
	return slices.MaxFunc(s.Cluster.Members, func(a, b *procs.Member) int { return chosenAt(a) - chosenAt(b) })
}
