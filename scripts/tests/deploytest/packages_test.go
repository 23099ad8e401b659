//go:build e2e && linux

package deploytest

import (
	"net"
	"net/http"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/launch"
)

const (
	unitFile     = "/usr/lib/systemd/system/witan.service"
	etcdUnitFile = "/usr/lib/systemd/system/etcd.service"
	clientUnits  = "/usr/lib/systemd/system/witan-register.service /usr/lib/systemd/system/witan-template.service"
	defaultURL   = "http://127.0.0.1:2379"
)

func TestLongPackages(t *testing.T) {
	need(t, "a Debian system", "dpkg", "--status", "passwd")
	isolated(t, func(t *testing.T, dir string) {
		run(t, "make", "packages", "PACKAGES="+dir+"/old")
		run(t, "scripts/packages.sh", "v999.0.0-rc1-3-gabc", runtime.GOARCH, dir+"/new")
	}, func(t *testing.T, dir string) {
		s := newSystem(t, "system", dir)
		step(t, "install to first write", s.install)
		step(t, "files", s.checkFiles)
		step(t, "upgrade", s.upgrade)
		step(t, "links", s.installLinks)
		step(t, "systemd-analyze verify", s.verifyUnit)
		step(t, "etcd.service", s.startAsEtcd)
		step(t, "remove", s.remove)
		step(t, "rpm", s.installRPM)
	})
}

// system is a copy-on-write copy of the machine's root file system, with the
// packages in /packages.
type system struct {
	root   string
	test   *testing.T // outlives the steps, and prints the logs
	server *launch.Child
	notify net.PacketConn
	writes writes
}

func newSystem(t *testing.T, name, dir string) *system {
	base := "/run/" + name
	s := &system{root: base + "/root", test: t}
	run(t, "mkdir", "-p", s.root, base+"/upper", base+"/work")
	needPrivilege(t, "overlayfs", "mount", "-t", "overlay", "-o", "lowerdir=/,upperdir="+base+"/upper,workdir="+base+"/work", "overlay", s.root)
	run(t, "mount", "--bind", "/dev", s.root+"/dev")
	run(t, "mount", "-t", "proc", "proc", s.root+"/proc")
	run(t, "mount", "-t", "tmpfs", "tmpfs", s.root+"/run")
	run(t, "mount", "--mkdir", "--bind", dir, s.root+"/packages")
	// The machine may have witan installed, or be told not to install manual pages.
	s.sh(t, "rm -f /etc/dpkg/dpkg.cfg.d/* /var/lib/man-db/auto-update; [ ! -e /etc/witan ] || dpkg --purge witan-etcd witan")
	s.sh(t, "rm -rf /etc/witan /etc/etcd /var/lib/witan /var/lib/etcd /var/backups/witan")
	return s
}

// sh runs a script in the copy.
func (s *system) sh(t *testing.T, script string) string {
	t.Helper()
	return run(t, "chroot", s.root, "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", script)
}

// start does what systemd would: it runs the unit's ExecStart with its user,
// directory and environment, and waits for the notifications.
func (s *system) start(t *testing.T, unit string) {
	setting := func(name string) string { return s.sh(t, "sed -n 's/^"+name+"=//p' "+unit) }
	id := func(database, name string) uint32 {
		n, err := strconv.ParseUint(strings.Split(s.sh(t, "getent "+database+" "+name), ":")[2], 10, 32)
		must(t, err)
		return uint32(n)
	}
	var err error
	s.notify, err = net.ListenPacket("unixgram", "@notify")
	must(t, err)
	cmd := exec.Command("/bin/sh", "-aec", s.sh(t, "cat "+setting("EnvironmentFile"))+"\nexec "+setting("ExecStart"))
	cmd.Env = append(strings.Fields(setting("Environment")), "NOTIFY_SOCKET=@notify", "WATCHDOG_USEC="+setting("WatchdogSec")+"000000")
	cmd.Dir = setting("WorkingDirectory")
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Chroot: s.root, Credential: &syscall.Credential{Uid: id("passwd", setting("User")), Gid: id("group", setting("Group"))},
	}
	s.server = launch.ForTest(s.test, cmd)
	s.awaitNotification(t, "READY=1")
	s.awaitNotification(t, "WATCHDOG=1")
}

func (s *system) stop(t *testing.T) {
	stop(t, s.server)
	s.awaitNotification(t, "STOPPING=1")
	must(t, s.notify.Close())
}

func (s *system) awaitNotification(t *testing.T, want string) {
	t.Helper()
	must(t, s.notify.SetReadDeadline(time.Now().Add(patience)))
	for b := make([]byte, 256); ; {
		n, _, err := s.notify.ReadFrom(b)
		must(t, err)
		if string(b[:n]) == want {
			return
		}
	}
}

func (s *system) install(t *testing.T) {
	wantText(t, s.sh(t, "dpkg --install /packages/old/witan_*.deb"), "the next step is 'witan init'")
	s.start(t, unitFile)
	s.writes.add(t, defaultURL)
}

func (s *system) checkFiles(t *testing.T) {
	wantText(t, s.sh(t, "stat -c '%n %U:%G %a' /etc/witan/witan.conf /var/lib/witan /var/lib/witan/data"),
		"witan.conf root:witan 640", "/var/lib/witan witan:witan 700", "data witan:witan 700")
	wantText(t, s.sh(t, "stat -c '%n %U:%G %a' /etc/witan/witanctl.conf /etc/witan/services.yaml"),
		"witanctl.conf root:witanctl 640", "services.yaml root:witanctl 640")
	s.sh(t, `cd /usr/share; for p in witan witanctl; do
		ls doc/witan/operations.md man/man1/$p.1.gz zsh/vendor-completions/_$p fish/vendor_completions.d/$p.fish
		bash -ec ". bash-completion/completions/$p; complete -p $p"
	done`)
	// scripts/gen/packdocs tests the links; the package must have all that it copied.
	run(t, "diff", "--recursive", "--exclude=copyright", "bin/doc/package", s.root+"/usr/share/doc/witan")
	// The settings that are commented out must exist, too.
	out := s.sh(t, `set -a; eval "$(sed -E 's/^#(ETCD|WITAN)/\1/' /etc/witan/witan.conf)"
		ETCD_NAME=infra1 ETCD_INITIAL_ADVERTISE_PEER_URLS=http://10.0.0.1:2380 witan --print-config`)
	if strings.Contains(out, "no effect") {
		t.Errorf("witan.conf has a setting that witan does not know:\n%s", out)
	}
}

func (s *system) verifyUnit(t *testing.T) {
	need(t, "systemd-analyze", "systemd-analyze", "--version")
	// For an unknown setting it prints a line, but does not fail.
	if out := s.sh(t, "systemd-analyze verify --man=no "+unitFile+" "+etcdUnitFile+" "+clientUnits); strings.Contains(out, "witan") || strings.Contains(out, "etcd") {
		t.Error(out)
	}
}

func (s *system) upgrade(t *testing.T) {
	before := s.writes.verify(t, defaultURL)
	s.sh(t, `echo 'ETCD_LISTEN_METRICS_URLS="http://127.0.0.1:2381"' >>/etc/witan/witan.conf`)
	wantText(t, s.sh(t, "dpkg --install /packages/new/witan_*.deb; dpkg --status witan"), "Version: 999.0.0~rc1+3.gabc-1")
	s.writes.add(t, defaultURL) // the old process still serves
	s.stop(t)
	s.start(t, unitFile)
	wantReplaced(t, before, s.writes.verify(t, defaultURL))
	s.sh(t, "witan health --wait 1m --endpoints http://127.0.0.1:2381") // the edited file was kept
}

func (s *system) installLinks(t *testing.T) {
	const install = "dpkg --install /packages/new/witan-etcd_*.deb"
	if strings.Contains(s.sh(t, "dpkg --status etcd-client || true"), "install ok installed") {
		wantText(t, s.sh(t, "! "+install), "witan-etcd conflicts with etcd")
	}
	const (
		link   = "/etc/systemd/system/multi-user.target.wants/etcd.service"
		enable = "mkdir -p $(dirname " + link + "); ln -sf /lib/systemd/system/etcd.service " + link + "; "
	)
	wantText(t, s.sh(t, enable+"dpkg --remove --force-depends etcd etcd-server etcd-client; "+install+"; test ! -L "+link), "DISABLED")
	s.sh(t, enable+install+"; test -L "+link) // an upgrade leaves what the operator has enabled
	wantText(t, s.sh(t, "etcd --version; etcdctl --timeout=1m --total-timeout=1m get /key0"), "Witan Version", "key0")
	wantText(t, s.sh(t, "etcdutl version; zcat /usr/share/man/man1/etcdutl.1.gz"), "etcdutl version: 3.", ".SS snapshot")
}

// startAsEtcd starts the same member with etcd.service, and then with the data where etcd's guides put it.
func (s *system) startAsEtcd(t *testing.T) {
	for _, change := range []string{"", `cp -a /var/lib/witan/data /var/lib/etcd/default.etcd
		printf '%s\n' ETCD_NAME=edited ETCD_DATA_DIR=/var/lib/etcd/default.etcd >>/etc/etcd/etcd.conf`} {
		s.stop(t)
		s.sh(t, change)
		s.start(t, etcdUnitFile)
		s.writes.verify(t, defaultURL)
	}
	wantText(t, fetch(t, http.MethodGet, defaultURL+"/v2/stats/self", ""), `"edited"`)
	wantText(t, s.sh(t, "grep -E '^(Assert|ReadWritePaths)' "+etcdUnitFile), "/witan.service", "/var/lib/etcd")
}

func (s *system) remove(t *testing.T) {
	s.stop(t)
	s.sh(t, "dpkg --remove witan-etcd witan; test ! -e /usr/bin/witan; test ! -L /usr/bin/etcd; test ! -L /usr/bin/etcdutl; ls /etc/witan/witan.conf")
	s.sh(t, "dpkg --purge witan-etcd witan; test ! -e /etc/witan; test ! -e /etc/etcd; ls /var/lib/etcd/default.etcd /var/lib/witan/data/identity.json")
}

// installRPM starts the rpm's member on the data that the deb has left.
func (s *system) installRPM(t *testing.T) {
	need(t, "rpm", "rpm", "--version")
	const rpm = "rpm --dbpath /run/rpmdb --nodeps " // this database knows no other packages
	s.sh(t, rpm+"--install /packages/old/*.rpm; "+rpm+"--upgrade /packages/new/*.rpm; "+rpm+"--verify witan witan-etcd")
	s.start(t, unitFile)
	s.writes.verify(t, defaultURL)
	s.stop(t)
	s.sh(t, rpm+"--erase witan-etcd witan; test ! -e /usr/bin/witan; ls /var/lib/witan/data/identity.json")
}
