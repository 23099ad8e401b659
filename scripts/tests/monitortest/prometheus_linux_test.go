//go:build e2e

package monitortest

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

var realTime = flag.Bool("real-time", false, `keep the "for" durations of the alerts, which takes ten minutes`)

func TestE2ERules(t *testing.T) {
	for _, args := range []string{"check config prometheus.yml prometheus-tls.yml", "test rules alerts_test.yml"} {
		cmd := exec.Command(binaries.Program(t, "promtool"), strings.Fields(args)...)
		cmd.Dir = "../../../deployments/prometheus"
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", args, err, out)
		}
	}
}

// TestE2EPrometheus runs every query against a cluster under load, and then
// breaks the cluster step by step.
func TestE2EPrometheus(t *testing.T) {
	t.Parallel()
	backups := filepath.Join(t.TempDir(), "backups")
	must(t, os.Symlink(t.TempDir(), backups))
	members := binaries.StartCluster(t, 3, "--groups", "3", "--backup-dir", backups, "--backup-interval", "3s", "--backup-continuous")
	gateway := binaries.StartGateway(t, members[0], "--proxy-failure-wait", "500", "--auto-tls") // for the metrics of TLS
	load := startCounter(t, "/load", gateway.URL)
	begin(t, "PUT", gateway.URL+"/v2/services/web/a:1?ttl=3600", "")
	stopV3 := useV3(t, members[2].URL)
	p := startPrometheus(t, append(members.URLs(), gateway.URL)...)
	p.await(t, `count(rate(witan_build_info[1m])) == 4`)
	for _, query := range dashboardQueries(t) {
		t.Logf("%3d series: %s", p.await(t, query), query)
	}
	for _, name := range ruleInputs(t) {
		p.await(t, "clamp_max("+name+", 1)") // the age of what has never happened is +Inf
	}
	load.stop()
	stopV3()

	p.expectAlerts(t, func() {
		must(t, os.Symlink(os.DevNull, backups+".new"))
		must(t, os.Rename(backups+".new", backups))
	}, "WitanNoRecentBackup")
	p.await(t, "witan_backup_failures_total > 0")
	p.await(t, "witan_archive_failing == 1")
	p.expectAlerts(t, members[0].Kill, "WitanMemberDown", "WitanPeerUnreachable")
	p.expectAlerts(t, members[1].Kill, "WitanNoLeader", "WitanGatewayWithoutMembers")
}

func TestE2EDiskAlerts(t *testing.T) {
	t.Parallel()
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=768m"); err != nil {
		t.Skipf("SKIPPED: cannot mount a small disk: %v", err)
	}
	t.Cleanup(func() { must(t, syscall.Unmount(disk, syscall.MNT_DETACH)) })
	p := startPrometheus(t, binaries.Start(t, "--data-dir", filepath.Join(disk, "data")).URL)
	leave := func(free int64) func() { // by shrinking the disk, which takes no memory
		return func() {
			var fs syscall.Statfs_t
			must(t, syscall.Statfs(disk, &fs))
			must(t, syscall.Mount("", disk, "", syscall.MS_REMOUNT, fmt.Sprint("size=", int64(fs.Blocks-fs.Bfree)*fs.Bsize+free)))
		}
	}
	p.await(t, "witan_read_only == 0")
	p.expectAlerts(t, leave(70<<20), "WitanDiskLow")
	p.expectAlerts(t, leave(24<<20), "WitanReadOnly")
	leave(1 << 30)()
	p.await(t, `absent(ALERTS{alertname=~"WitanDiskLow|WitanReadOnly"}) and on () witan_read_only == 0`)
}

// dashboardQueries returns the queries of all panels, with values for Grafana's variables.
func dashboardQueries(t *testing.T) (queries []string) {
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	must(t, json.Unmarshal([]byte(readFile(t, "deployments/grafana/witan.json")), &dashboard))
	variables := strings.NewReplacer("$job", "witan", "$instance", ".*", "$__rate_interval", "1m")
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, variables.Replace(target.Expr))
		}
	}
	if len(queries) == 0 {
		t.Fatal("the dashboard has no queries")
	}
	return queries
}

// ruleInputs returns the metrics and recorded series that the alerts use. The
// tests of promtool invent their series, so they would not notice a wrong name.
func ruleInputs(t *testing.T) []string {
	return regexp.MustCompile(`(\w+:)?(witan|process)_[\w:]+`).FindAllString(readFile(t, "deployments/prometheus/alerts.yml"), -1)
}

// prometheus is the URL of a running Prometheus.
type prometheus string

// startPrometheus runs deployments/prometheus with other targets and shorter times.
func startPrometheus(t *testing.T, urls ...string) prometheus {
	t.Helper()
	dir, address := t.TempDir(), binaries.FreeAddr(t)
	changes := map[string]string{
		`targets: .*`:  "targets: [" + strings.ReplaceAll(strings.Join(urls, ", "), "http://", "") + "]",
		`interval: .*`: "interval: 1s",
	}
	if !*realTime {
		changes[`for: .*`] = "for: 1s"
	}
	for _, name := range []string{"prometheus.yml", "recording.yml", "alerts.yml"} {
		text := readFile(t, "deployments/prometheus/"+name)
		for pattern, with := range changes {
			text = regexp.MustCompile(pattern).ReplaceAllString(text, with)
		}
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	cmd := exec.Command(binaries.Program(t, "prometheus"), "--log.level=error",
		"--config.file="+filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address)
	launch.ForTest(t, cmd)
	return prometheus("http://" + address)
}

// await waits until a query returns series whose values are numbers, and returns how many.
func (p prometheus) await(t *testing.T, query string) int {
	t.Helper()
	patience := poll.Limit
	if *realTime {
		patience *= 10
	}
	var answer struct{ Data struct{ Result []any } }
	must(t, poll.For(patience, func() error {
		body := get(string(p) + "/api/v1/query?query=" + url.QueryEscape("("+query+") < +Inf"))
		if json.Unmarshal([]byte(body), &answer) != nil || len(answer.Data.Result) == 0 {
			return fmt.Errorf("no series for %s: %s", query, body)
		}
		return nil
	}))
	return len(answer.Data.Result)
}

// expectAlerts checks that alerts are silent before a cause, and fire after it.
func (p prometheus) expectAlerts(t *testing.T, cause func(), alerts ...string) {
	t.Helper()
	p.await(t, `absent(ALERTS{alertname=~"`+strings.Join(alerts, "|")+`"})`)
	start := time.Now()
	cause()
	for _, alert := range alerts {
		p.await(t, `ALERTS{alertstate="firing", alertname="`+alert+`"}`)
		t.Logf("%s fires %.1f s after its cause", alert, time.Since(start).Seconds())
	}
}
