//go:build e2e && linux

package deploytest

import (
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
)

const firstAddress = "10.0.0.1"

// TestLongOperations runs the steps of docs/operations.md with the Debian package, and then the six
// guides on the result. Each machine has its own network namespace and root directory. The scripts
// in testdata/standins replace systemctl, scp and apt-get.
func TestLongOperations(t *testing.T) {
	need(t, "Debian's prometheus", "dpkg", "--status", "prometheus")
	isolated(t, func(t *testing.T, dir string) {
		run(t, "make", "packages", "PACKAGES="+dir)
	}, func(t *testing.T, dir string) {
		run(t, "sh", "-ec", "ip link add lan up address 02:00:00:00:00:01 type bridge; ip address add 10.0.0.254/24 dev lan")
		all := []machine{newMachine(t, dir, firstAddress), newMachine(t, dir, "10.0.0.2"), newMachine(t, dir, "10.0.0.3")}
		first := all[0]
		followSteps(t, all)

		login := trust(t, first.root+"/root", "")
		var urls []string
		for _, m := range all {
			urls = append(urls, login+m.address+":2379")
		}
		var w writes
		w.add(t, urls[0])
		ids := w.verify(t, urls...)
		step(t, "access", func(t *testing.T) {
			wantClosed(t, urls...)
			wantText(t, first.shell(t, "witanctl get /app/greeting"), "hello")
			wantText(t, first.shell(t, "! curl -fsS --cacert ca.crt -u alice https://10.0.0.3:2379/v2/keys/key0"), "error: 401")
		})
		step(t, "backups", func(t *testing.T) {
			first.shell(t, "witan verify backup.wbk")
			eventually(t, func() error { _, err := first.try("witan verify /var/backups/witan/*.wbk"); return err })
		})
		step(t, "monitoring", func(t *testing.T) {
			awaitSeries(t, `count(witan_build_info{job="witan"}) == 3`)
			first.shell(t, "systemctl stop prometheus")
		})
		t.Run("guides", func(t *testing.T) { runGuides(t, first) })
		step(t, "the first machine loses its data", func(t *testing.T) {
			first.shell(t, "systemctl stop witan; rm -r /var/lib/witan/data; systemctl start witan")
			wantReplaced(t, ids, w.verify(t, urls...), 0)
		})
		step(t, "restore", func(t *testing.T) {
			first.shell(t, "rm backup.wbk; witanctl backup backup.wbk")
			blocks := codeBlocks(t, "operations.md", "Back up and restore")
			for _, m := range all {
				m.shell(t, blocks[0])
			}
			first.shell(t, blocks[1])
			for _, m := range all[1:] {
				m.shell(t, "systemctl start --no-block witan")
			}
			w.verify(t, urls...)
			wantClosed(t, urls...)
		})
	})
}

// followSteps runs the commands of each numbered step on the machines that the step names.
func followSteps(t *testing.T, all []machine) {
	const heading, maxSteps = "A secure cluster", 12
	places := regexp.MustCompile(`(?m)^\d+\. \*\*On (each|the first) machine`).FindAllStringSubmatch(section(t, "operations.md", heading), -1)
	blocks := codeBlocks(t, "operations.md", heading)
	if len(places) != len(blocks) || len(blocks) > maxSteps {
		t.Fatalf("%d steps have %d blocks of commands; want one each, and at most %d", len(places), len(blocks), maxSteps)
	}
	for i, block := range blocks {
		step(t, fmt.Sprint("step ", i+1), func(t *testing.T) {
			for _, m := range all {
				if places[i][1] == "each" || m.address == firstAddress {
					t.Log(m.shell(t, strings.NewReplacer("\n   ", "\n", "ADDRESS="+firstAddress, "ADDRESS="+m.address).Replace(block)))
				}
			}
		})
	}
}

// awaitSeries waits until a query has a result in the Prometheus of the first machine.
func awaitSeries(t *testing.T, query string) {
	eventually(t, func() error {
		var answer struct{ Data struct{ Result []any } }
		if await(t, "http://"+firstAddress+":9090/api/v1/query?query="+url.QueryEscape(query), &answer); len(answer.Data.Result) == 0 {
			return fmt.Errorf("no series for %s", query)
		}
		return nil
	})
}

// runGuides turns on DNS, and runs the guides' scripts from outside the machines.
func runGuides(t *testing.T, first machine) {
	first.shell(t, codeBlocks(t, "operations.md", "Use the cluster")[0])
	run(t, "install", "-D", "-t", "/run/client", first.root+"/usr/bin/witan", first.root+"/usr/bin/witanctl", first.root+"/root/ca.crt")
	env := first.shell(t, "cat root.env") + "\nexport WITANCTL_CA_FILE=/run/client/ca.crt\n"
	must(t, os.WriteFile("/run/client/root.env", []byte(env), 0o600))
	var lanes sync.WaitGroup
	// The first two register the same service, so they must not run at once.
	for _, lane := range []string{"service-discovery load-balancing", "publish-subscribe coordination locks-queues", "leader-election"} {
		lanes.Go(func() {
			for name := range strings.FieldsSeq(lane) {
				t.Run(name, func(t *testing.T) {
					wantText(t, run(t, "env", "EXAMPLE_ENV=/run/client/root.env", "EXAMPLE_DNS="+firstAddress+":8600", "WITAN_BIN=/run/client",
						"scripts/examples/"+name+".sh"), name+": passed in")
				})
			}
		})
	}
	lanes.Wait()
}

// machine is a system on the bridge lan, with the package in root's home directory.
type machine struct {
	*system
	address string
}

func newMachine(t *testing.T, packages, address string) machine {
	m := machine{newSystem(t, address, packages), address}
	connect(t, address, "lan", address)
	run(t, "cp", "-rT", "scripts/deploytest/testdata/standins", m.root+"/usr/local/sbin")
	run(t, "mount", "-t", "tmpfs", "-o", "mode=0700", "tmpfs", m.root+"/root")
	m.sh(t, "cp /packages/witan_*.deb /root; touch /run/exported")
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
		witanctl() { command witanctl "$@" <<<typed-password; }
		curl() { setsid --wait curl "$@" <<<typed-password; }
	`
	return try("nsenter", "--net=/run/netns/"+m.address, "chroot", m.root,
		"env", "-i", "HOME=/root", "PATH=/usr/local/sbin:/usr/sbin:/usr/bin", "bash", "-ec", session+script)
}

func (m machine) shell(t *testing.T, script string) string {
	t.Helper()
	out, err := m.try(script)
	must(t, err)
	return out
}
