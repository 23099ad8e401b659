//go:build e2e && linux

package deploytest

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/launch"
)

// A release with a lower cluster version than this build's.
const earlierRelease, earlierCommit = "0.11.0", "c31cfb14"

// TestLongPackageLife follows a machine that comes from Debian's etcd, in a copy of this machine.
func TestLongPackageLife(t *testing.T) {
	need(t, "Debian's etcd and systemd", "dpkg", "--status", "etcd-server", "systemd")
	isolated(t, func(t *testing.T, dir string) {
		run(t, "make", "packages", "PACKAGES="+dir+"/new")
		// The old packages are today's, with the earlier release's server.
		server, err := filepath.Abs(repository + "/bin/linux-" + runtime.GOARCH + "/witan")
		must(t, err)
		defer os.Remove(server)
		run(t, "go", "-C", run(t, "scripts/release-source.sh", earlierCommit), "build", "-buildvcs=false", "-pgo=off",
			launch.QuickFlag, launch.QuickStdFlag, "-o", server, "./cmd/witan")
		run(t, "scripts/packages.sh", earlierRelease, runtime.GOARCH, dir+"/old")
	}, func(t *testing.T, dir string) {
		s := newSystem(t, "life", dir)
		boot := func(t *testing.T) {
			s.sh(t, "systemctl --root / is-enabled etcd.service")
			s.start(t, etcdUnitFile)
			s.writes.add(t, defaultURL)
			s.writes.verify(t, defaultURL)
			s.stop(t)
		}
		step(t, "install over etcd", func(t *testing.T) {
			s.sh(t, "systemctl --root / enable etcd.service; dpkg --remove --force-depends etcd etcd-server etcd-client")
			wantText(t, s.sh(t, "dpkg --install /packages/old/witan_*.deb /packages/old/witan-etcd_*.deb"), "systemctl enable --now etcd")
			s.sh(t, "systemctl --root / enable etcd.service")
			boot(t)
		})
		step(t, "purge etcd", func(t *testing.T) {
			s.sh(t, "dpkg --purge etcd-server etcd-client")
			boot(t)
		})
		step(t, "upgrade by the advice", func(t *testing.T) {
			out := s.sh(t, "dpkg --install /packages/new/*.deb")
			advice := regexp.MustCompile(`(?s)(/etc/\S+) for etcd.service.* (\S+=\d+)`).FindStringSubmatch(out)
			if advice == nil {
				t.Fatalf("no advice for etcd.service in:\n%s", out)
			}
			s.sh(t, "echo "+advice[2]+" >>"+advice[1])
			boot(t)
		})
		step(t, "go back", func(t *testing.T) {
			wantText(t, s.sh(t, "dpkg --install /packages/old/*.deb >/dev/null 2>&1; etcd --version"), earlierRelease)
			boot(t)
		})
		step(t, "without the advice, such a boot closes the way back", func(t *testing.T) {
			s.sh(t, "dpkg --install /packages/new/*.deb; sed -i /MAX_CLUSTER_VERSION/d /etc/etcd/etcd.conf")
			boot(t)
			wantText(t, s.server.Log(), "the way back")
		})
	})
}
