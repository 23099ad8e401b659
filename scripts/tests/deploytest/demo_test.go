//go:build e2e && linux

package deploytest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/miekg/dns"

	"github.com/witan-kv/witan/internal/testutil/freeport"
)

// demo is a Compose project with a name and ports of its own, so that it does
// not touch a demo that the user runs.
type demo struct {
	project string
	dir     string   // that has docker-compose.yml
	env     []string // env(1) with the variables that select the project
	program []string // docker compose or docker-compose
	urls    []string // of the three members
	extra   []string // of the two that can be added
	dns     string   // address of witan1's
	ids     []string
	writes  writes
}

func TestLongDemo(t *testing.T) {
	d := newDemo(t)
	step(t, "make demo", d.tour)
	t.Parallel() // not earlier, so that only one make builds at a time
	step(t, "restart", func(t *testing.T) {
		d.compose(t, "restart")
		d.verify(t)
	})
	step(t, "down and up", func(t *testing.T) {
		d.compose(t, "down")
		d.compose(t, "up", "-d")
		d.verify(t)
	})
	step(t, "kill -9 of all", func(t *testing.T) {
		d.compose(t, "kill")
		d.compose(t, "start")
		d.verify(t)
	})
	step(t, "volume removed", d.loseVolume)
	step(t, "cut off the network", d.disconnect)
	step(t, "kill -9 of one, restarted by the engine", d.crash)
	step(t, "container", d.inspect)
	step(t, "scale", d.scale)
	step(t, "recover", d.recover)
	step(t, "restore", d.restore)
	step(t, "make demo-down", func(t *testing.T) {
		run(t, append(d.env, "make", "demo-down")...)
		for _, list := range []string{"docker ps -a", "docker volume ls", "docker network ls", "docker images"} {
			if out := run(t, strings.Fields(list)...); strings.Contains(out, d.project) {
				t.Errorf("%s still shows the demo:\n%s", list, out)
			}
		}
	})
}

func newDemo(t *testing.T) *demo {
	need(t, "a Docker engine", "docker", "info")
	d := &demo{project: fmt.Sprintf("witan-test-%08x", rand.Uint32()), dir: "deployments", program: []string{"docker", "compose"}}
	if _, err := try("docker", "compose", "version"); err != nil {
		need(t, "Docker Compose", "docker-compose", "version")
		d.program = []string{"docker-compose"}
	}
	d.env = []string{"env", "COMPOSE_PROJECT_NAME=" + d.project}
	for i := range 5 {
		address := freeport.Address(t)
		_, port, _ := strings.Cut(address, ":")
		d.urls = append(d.urls, "http://"+address)
		d.env = append(d.env, fmt.Sprintf("DEMO_PORT%d=%s", i+1, port))
	}
	d.dns = freeport.Address(t)
	_, port, _ := strings.Cut(d.dns, ":")
	d.env = append(d.env, "DEMO_DNS_PORT="+port)
	d.urls, d.extra = d.urls[:3], d.urls[3:]
	t.Cleanup(func() { run(t, append(d.env, "make", "demo-down")...) })
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(d.compose(t, "logs", "--no-color", "--tail=100"))
		}
	})
	return d
}

func (d *demo) compose(t *testing.T, args ...string) string {
	t.Helper()
	return run(t, slices.Concat([]string{"env", "-C", d.dir}, d.env, d.program, args)...)
}

func (d *demo) container(t *testing.T, service string) string {
	t.Helper()
	return run(t, "docker", "ps", "-q", "--no-trunc",
		"-f", "label=com.docker.compose.project="+d.project, "-f", "label=com.docker.compose.service="+service)
}

// verify checks that the cluster takes writes, has lost none, and has replaced only the given members.
func (d *demo) verify(t *testing.T, replaced ...int) {
	t.Helper()
	d.writes.add(t, d.urls[0])
	ids := d.writes.verify(t, d.urls...)
	wantReplaced(t, d.ids, ids, replaced...)
	d.ids = ids
}

func (d *demo) tour(t *testing.T) {
	out := run(t, append(d.env, "make", "demo")...)
	leaders := regexp.MustCompile(`(?s)Kill the leader, (witan\d).* kill (witan\d).*the leader is now (witan\d)`).FindStringSubmatch(out)
	if leaders == nil || leaders[1] != leaders[2] || leaders[2] == leaders[3] {
		t.Errorf("the tour has not replaced the leader:\n%s", out)
	}
	wantText(t, out,
		`{"action":"get","node":{"key":"/demo/message","value":"hello"`,
		`{"action":"set","node":{"key":"/demo/message","value":"wake-up"`,
		`{"action":"get","node":{"key":"/demo/message","value":"still-here"`,
		"Try next")
	var stats struct{ Groups []struct{} }
	if await(t, d.urls[0]+"/v2/stats/groups", &stats); len(stats.Groups) != 3 {
		t.Errorf("%d key groups, want 3", len(stats.Groups))
	}
	for _, network := range []string{"udp", "tcp"} {
		eventually(t, func() error {
			client := dns.Client{Net: network}
			m, _, err := client.Exchange(new(dns.Msg).SetQuestion("web.service.witan.", dns.TypeA), d.dns)
			if err != nil || !strings.Contains(m.String(), "10.0.0.5") {
				return errors.Join(err, fmt.Errorf("DNS by %s lacks the service of the tour: %v", network, m))
			}
			return nil
		})
	}
	d.verify(t)
}

func (d *demo) loseVolume(t *testing.T) {
	d.compose(t, "rm", "-sf", "witan3")
	run(t, "docker", "volume", "rm", d.project+"_witan3")
	d.writes.add(t, d.urls[0])
	d.compose(t, "up", "-d")
	d.verify(t, 2)
}

// shell runs commands of docs/containers.md in an empty directory, on the test's project.
func (d *demo) shell(t *testing.T, script string) string {
	t.Helper()
	file, err := filepath.Abs(repository + "/" + d.dir + "/docker-compose.yml")
	must(t, err)
	program := strings.Join(d.program, " ") + " "
	script = strings.NewReplacer("witan-demo", d.project, "witan-secure", d.project, "docker compose exec witan", program+"exec -T witan", "docker compose ", program).Replace(script)
	return run(t, slices.Concat([]string{"env", "-C", t.TempDir(), "COMPOSE_FILE=" + file}, d.env, []string{"sh", "-ec", script})...)
}

func (d *demo) scale(t *testing.T) {
	blocks := codeBlocks(t, "containers.md", "The open demo")
	d.shell(t, blocks[0])
	d.writes.verify(t, slices.Concat(d.urls, d.extra)...)
	d.shell(t, blocks[1]+strings.ReplaceAll(blocks[1], "witan5", "witan4"))
	d.verify(t)
}

func (d *demo) recover(t *testing.T) {
	d.compose(t, "rm", "-sf", "witan2", "witan3")
	run(t, "docker", "volume", "rm", d.project+"_witan2", d.project+"_witan3")
	d.compose(t, "up", "-d")
	wantText(t, d.shell(t, codeBlocks(t, "containers.md", "Recover under Compose")[0]), "This was a dry run", "now holds the only member")
	d.verify(t, 1, 2)
}

func (d *demo) restore(t *testing.T) {
	d.shell(t, "curl -fsS --noproxy '*' -o backup.wbk "+d.urls[0]+"/v2/backup\n"+codeBlocks(t, "containers.md", "The open demo")[2])
	d.verify(t, 0, 1, 2)
}

func (d *demo) disconnect(t *testing.T) {
	container, network := d.container(t, "witan2"), d.project+"_cluster"
	run(t, "docker", "network", "disconnect", network, container)
	d.writes.add(t, d.urls[0])
	out, err := try("docker", "exec", container, "witan", "health")
	if err == nil || !strings.Contains(out, "is unhealthy") {
		t.Errorf("witan health on the member that is cut off: %s, error %v", out, err)
	}
	run(t, "docker", "network", "connect", "--alias", "witan2", network, container)
	d.verify(t)
}

// crash kills a member behind the engine's back: after `docker kill` it would not restart it.
func (d *demo) crash(t *testing.T) {
	container := d.container(t, "witan1")
	pid, err := strconv.Atoi(run(t, "docker", "inspect", "-f", "{{.State.Pid}}", container))
	must(t, err)
	cgroup, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	if !strings.Contains(string(cgroup), container) || os.Getuid() != 0 {
		t.Skip("SKIPPED, NOT TESTED: this step needs root on the machine of the Docker engine")
	}
	must(t, syscall.Kill(pid, syscall.SIGKILL))
	d.verify(t)
}

func (d *demo) inspect(t *testing.T) {
	container := d.container(t, "witan3")
	eventually(t, func() error {
		got := run(t, "docker", "inspect", "-f", "{{.State.Health.Status}} user={{.Config.User}} read-only={{.HostConfig.ReadonlyRootfs}}", container)
		if got != "healthy user=65532:65532 read-only=true" {
			return errors.New("the container is " + got)
		}
		return nil
	})
	run(t, "docker", "cp", container+":/usr/share/doc/witan/NOTICES.txt", t.TempDir())
	run(t, "docker", "cp", container+":/etc/ssl/certs/ca-certificates.crt", t.TempDir())
	run(t, "docker", "exec", container, "witanctl", "backup", "/tmp/writable.wbk")
	run(t, "docker", "exec", container, "witanctl", "set", "/zone", "v")
	wantText(t, run(t, "docker", "exec", "-e", "TZ=Asia/Kolkata", container, "witanctl", "history", "/zone"), "+05:30")
	// kubeadm's static pod finds its command in the PATH.
	wantText(t, run(t, "docker", "exec", container, "etcd", "--version"), "etcd Version: 3.")
	for _, link := range []string{"etcdctl", "etcdutl"} {
		run(t, "docker", "exec", container, link, "--help")
	}
	// status succeeds only if it reaches every member. The second container is an application's.
	image := d.project + ":witan1"
	for _, inside := range [][]string{
		{"docker", "exec", container, "witanctl", "status"},
		{"docker", "run", "--rm", "--network", d.project + "_cluster", "--entrypoint", "witanctl", image, "--endpoints", "http://witan2:2379", "status"},
	} {
		eventually(t, func() error { _, err := try(inside...); return err })
	}
}
