//go:build e2e && linux

package deploytest

import (
	"fmt"
	"strings"
	"testing"
)

const firstAddress = "10.0.0.1"

// site is the machines of docs/operations.md. Each has its own network namespace and root directory, so the
// commands of the pages run as they stand. The scripts in testdata/standins replace systemctl, scp and the like.
type site struct {
	all    []machine // the three members
	spare  machine   // 10.0.0.4
	places map[string][]machine
	id     string // what a page means by ID
	login  string // see trust
	writes writes
}

func newSite(t *testing.T, packages string) *site {
	run(t, "sh", "-ec", "ip link add lan up address 02:00:00:00:00:01 type bridge; ip address add "+proxyAddress+"/24 dev lan")
	s := &site{spare: newMachine(t, packages, "10.0.0.4")}
	for i := range 3 {
		s.all = append(s.all, newMachine(t, packages, fmt.Sprint("10.0.0.", i+1)))
	}
	s.places = map[string][]machine{"the first machine": s.all[:1], "each machine": s.all}
	return s
}

// create starts the cluster, and writes some keys.
func (s *site) create(t *testing.T) {
	s.follow(t, "operations.md", "A secure cluster")
	s.login = trust(t, s.all[0].root+"/root", "")
	s.writes.add(t, s.login+firstAddress+":2379")
}

// verify checks that the cluster consists of these machines, has all keys and needs a password. It returns the members' ids.
func (s *site) verify(t *testing.T, members ...machine) []string {
	t.Helper()
	var urls []string
	for _, m := range members {
		urls = append(urls, s.login+m.address+":2379")
	}
	ids := s.writes.verify(t, urls...)
	wantClosed(t, urls...)
	return ids
}

// follow runs the commands of a section, and returns their output.
func (s *site) follow(t *testing.T, page, heading string) string {
	t.Helper()
	return s.do(t, instructions(section(t, page, heading))...)
}

// do runs each instruction on the machines that it names.
func (s *site) do(t *testing.T, all ...instruction) (out string) {
	t.Helper()
	if len(all) == 0 {
		t.Fatal("the page has no such commands")
	}
	for _, in := range all {
		if len(s.places[in.place]) == 0 {
			t.Fatalf("no machine is %q", in.place)
		}
		for _, m := range s.places[in.place] {
			own := strings.NewReplacer("ADDRESS="+firstAddress, "ADDRESS="+m.address, " ID\n", " "+s.id+"\n",
				"//etcd:", "//"+proxyAddress+":", "witanctl top", "witanctl top --duration 100ms")
			out += m.shell(t, own.Replace(in.script)) + "\n"
		}
	}
	return out
}

// machine is a system on the bridge lan, with the package in root's home directory.
type machine struct {
	*system
	address string
}

func newMachine(t *testing.T, packages, address string) machine {
	m := machine{newSystem(t, address, packages), address}
	connect(t, address, "lan", address)
	run(t, "cp", "-rT", "scripts/tests/deploytest/testdata/standins", m.root+"/usr/local/sbin")
	run(t, "mount", "-t", "tmpfs", "-o", "mode=0700", "tmpfs", m.root+"/root")
	m.sh(t, "ln -s /packages/witan_*.deb /root; touch /run/exported")
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(address, m.sh(t, "tail -n 30 /run/*.log || true"))
		}
	})
	return m
}

// try runs commands as in one long session of root's: exported variables stay, and a password is typed where it is asked for.
func (m machine) try(script string) (string, error) {
	const session = `. /run/exported; trap 'export -p >/run/exported' EXIT; cd
		witanctl() { if [ -p /dev/stdin ]; then command witanctl "$@"; else command witanctl "$@" <<<typed-password; fi; }
		curl() { setsid --wait curl --fail "$@" <<<typed-password; }
	`
	return try("nsenter", "--net=/run/netns/"+m.address, "chroot", m.root,
		"env", "-i", "HOME=/root", "PATH=/usr/local/sbin:/usr/sbin:/usr/bin", "WITAN_BCRYPT_COST=4",
		"WITANCTL_TIMEOUT=1m", "WITANCTL_TOTAL_TIMEOUT=1m", "ETCDCTL_DIAL_TIMEOUT=1m", "ETCDCTL_COMMAND_TIMEOUT=1m",
		"bash", "-o", "pipefail", "-ec", session+script)
}

func (m machine) shell(t *testing.T, script string) string {
	t.Helper()
	out, err := m.try(script)
	must(t, err)
	t.Logf("%s# %s\n%s", m.address, strings.TrimSpace(script), out)
	return out
}

// until repeats commands until they succeed and print want.
func (m machine) until(t *testing.T, script, want string) {
	t.Helper()
	eventually(t, func() error {
		out, err := m.try(script)
		if err == nil && !strings.Contains(out, want) {
			return fmt.Errorf("%s: %q is missing in:\n%s", script, want, out)
		}
		return err
	})
}

// lose kills the member, and deletes its data and settings. The backups and root's files stand for copies kept elsewhere.
func (m machine) lose(t *testing.T) {
	t.Helper()
	m.shell(t, "systemctl kill witan; rm -rf /var/lib/witan /etc/witan; unset ${!WITANCTL_*} ${!ETCDCTL_*}")
}
