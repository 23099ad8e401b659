package controlplane

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// controlPlane is an API server with its store and its clients.
type controlPlane struct {
	*cluster
	t         *testing.T
	server    *apiServer
	workloads []*workload
}

func startControlPlane(t *testing.T) *controlPlane {
	t.Helper()
	p := &controlPlane{cluster: startCluster(t, servers.Binary()), t: t}
	p.server = startAPIServer(t, p.cluster)
	// ConfigMaps are listed and watched in the server's cache. Events are not, and have leases.
	for _, plural := range []string{"configmaps", "events"} {
		p.workloads = append(p.workloads, newWorkload(t, p.server.resource(plural)))
	}
	return p
}

// underLoad calls action while the clients work, and then verifies the data. It returns the errors of the writes that failed.
func (p *controlPlane) underLoad(action func()) error {
	p.t.Helper()
	var stops []func()
	for _, w := range p.workloads {
		stops = append(stops, w.start())
	}
	p.awaitProgress()
	action()
	p.awaitProgress()
	for _, stop := range stops {
		stop()
	}
	return p.verify()
}

func (p *controlPlane) awaitProgress() {
	p.t.Helper()
	for _, w := range p.workloads {
		w.awaitProgress()
	}
}

func (p *controlPlane) verify() error {
	p.t.Helper()
	var failures []error
	for _, w := range p.workloads {
		failures = append(failures, w.verify()...)
	}
	if p.server.comparesOften {
		servers.Eventually(p.t, func() error { return p.server.comparedCache(p.t.Context()) })
	}
	return errors.Join(failures...)
}

func TestKillOfTheLeader(t *testing.T) {
	p := startControlPlane(t)
	failures := p.underLoad(func() {
		leader := p.leader(t)
		check(t, leader.Kill())
		p.awaitProgress()
		p.start(t, leader)
		p.awaitCompaction(t)
	})
	t.Logf("writes that failed, as they may: %v", failures)
}

func TestRollingRestartFailsNoWrite(t *testing.T) {
	servers.NeedWitan(t) // with etcd a write times out now and then
	p := startControlPlane(t)
	check(t, p.underLoad(func() {
		// The second round stops each member as soon as the one before is ready.
		for _, pause := range []func(){p.awaitProgress, func() {}} {
			for _, m := range p.Members {
				check(t, m.Stop())
				pause()
				p.start(t, m)
				pause()
			}
		}
	}))
}

// TestExportIntoEtcd follows docs/migrate.md, "Kubernetes".
func TestExportIntoEtcd(t *testing.T) {
	servers.NeedWitan(t)
	for name, replace := range map[string]func(*testing.T, *cluster){
		// The server may write after a backup, at least for its compactions. So the export's revision must jump.
		"backup": func(t *testing.T, c *cluster) {
			backup := filepath.Join(t.TempDir(), "backup")
			run(t, filepath.Join(*bin, "witanctl"), "--endpoints", c.Members[0].Client,
				"--cacert", c.ca.File, "--cert", c.cert.File, "--key", c.cert.KeyFile, "snapshot", "save", backup)
			for _, m := range c.Members {
				check(t, m.Stop())
			}
			c.replaceByEtcd(t, backup)
		},
		// A leader that stops last has every write, so etcd can go on from the same revision.
		"directory": func(t *testing.T, c *cluster) {
			c.replaceByEtcd(t, c.stopLeaderLast(t).DataDir, "--keep-revision")
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := startControlPlane(t)
			check(t, p.underLoad(func() { p.awaitCompaction(t) }))
			before := p.stored(t)

			replace(t, p.cluster)

			check(t, compare("etcd", p.stored(t), before))
			servers.Eventually(t, func() error { return p.server.ready(t.Context()) })
			check(t, p.verify())
			check(t, p.underLoad(func() { p.awaitCompaction(t) }))
		})
	}
}
