//go:build e2e && linux

package deploytest

import (
	"fmt"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
)

// TestLongOperations runs docs/operations.md with the Debian package and Prometheus, and then the guides on the result.
func TestLongOperations(t *testing.T) {
	need(t, "Debian's prometheus", "dpkg", "--status", "prometheus")
	isolated(t, func(t *testing.T, dir string) {
		run(t, "make", "packages", "PACKAGES="+dir)
	}, func(t *testing.T, dir string) {
		s := newSite(t, dir)
		s.create(t)
		step(t, "monitoring", func(t *testing.T) {
			s.follow(t, "operations.md", "Monitor")
			awaitSeries(t, `count(witan_build_info{job="witan"}) == 3`)
			s.all[0].shell(t, "systemctl stop prometheus")
		})
		t.Run("guides", func(t *testing.T) { runGuides(t, s.all[0]) })
	})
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
	first.shell(t, codeBlocks(t, "dns.md", "Permissions")[0])
	first.shell(t, `printf "%s\n" WITAN_LISTEN_DNS=10.0.0.1:8600 WITAN_DNS_USER=dns >>/etc/witan/witan.conf; systemctl restart witan`)
	run(t, "install", "-D", "-t", "/run/client", first.root+"/usr/bin/witan", first.root+"/usr/bin/witanctl", first.root+"/root/ca.crt")
	env := first.shell(t, "cat root.env") + "\nexport WITANCTL_CA_FILE=/run/client/ca.crt\n"
	must(t, os.WriteFile("/run/client/root.env", []byte(env), 0o600))
	var lanes sync.WaitGroup
	// The first two register the same service, so they must not run at once.
	for _, lane := range []string{"service-discovery load-balancing", "publish-subscribe coordination locks-queues", "leader-election settings"} {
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
