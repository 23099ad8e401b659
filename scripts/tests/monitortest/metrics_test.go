package monitortest

import (
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestMetrics(t *testing.T) {
	t.Parallel()
	monitor := "http://" + binaries.FreeAddr(t)
	m := binaries.Start(t, "--listen-metrics-urls", monitor, "--backup-dir", t.TempDir())
	g := binaries.StartGateway(t, m, "--auto-tls") // for the metrics of TLS

	begin(t, "PUT", g.URL+"/v2/keys/a?value=1&ttl=3600", "")
	begin(t, "GET", m.URL+"/v2/keys/a?quorum=true", "")
	begin(t, "GET", m.URL+"/v2/keys/missing", "")
	begin(t, "GET", m.URL+"/v2/keys/a?wait=true&waitIndex=x", "") // served twice inside, counted once
	begin(t, "GET", m.URL+"/v2/keys/a?wait=true", "")
	begin(t, "GET", g.URL+"/v2/keys/a?wait=true", "")
	stream := begin(t, "GET", m.URL+"/v2/keys/a?wait=true&stream=true", "")
	awaitMetrics(t, monitor,
		`witan_http_requests_total{code="201",method="PUT",route="/v2/keys"} 1`,
		`witan_http_requests_total{code="200",method="QGET",route="/v2/keys"} 1`,
		`witan_http_requests_total{code="200",method="WATCH",route="/v2/keys"} 3`,
		`witan_http_requests_total{code="400",method="GET",route="/v2/keys"} 1`,
		`etcd_http_failed_total{code="404",method="GET"} 1`,
		`witan_watchers{kind="poll"} 2`, `witan_watchers{kind="stream"} 1`, `etcd_store_watchers 3`,
		`witan_ttl_keys{group="0"} 1`, `witan_group_is_leader{group="meta"} 1`, `etcd_server_has_leader 1`,
	)
	awaitMetrics(t, g.URL, `witan_gateway_members 1`, `witan_gateway_watchers 1`, `etcd_proxy_handled_total{code="201",method="PUT"} 1`)

	begin(t, "DELETE", m.URL+"/v2/keys/a", "")
	must(t, stream.Body.Close())
	awaitMetrics(t, m.URL,
		`witan_watchers{kind="poll"} 0`, `witan_watchers{kind="stream"} 0`, `witan_watch_notifications_total 3`,
		`witan_events_total{group="0"} 2`, `witan_history_events{group="0"} 2`, `witan_ttl_keys{group="0"} 0`,
		`etcd_store_writes_total{action="delete"} 1`,
	)
	awaitMetrics(t, g.URL, `witan_gateway_watchers 0`)

	begin(t, "POST", m.URL+"/v2/queues/mail/jobs", "job")
	begin(t, "PUT", m.URL+"/v2/topics/news/subscribers/s", "")
	awaitMetrics(t, monitor, `witan_queue_jobs{queue="mail",state="ready"} 1`, `witan_subscriber_lag_messages{subscriber="s",topic="news"} 0`)

	awaitLog(t, m, "a scheduled backup was made")
	expectPositive(t, m, "witan_store_size_bytes", "witan_raft_log_size_bytes", "witan_proposal_duration_seconds_count",
		"witan_apply_duration_seconds_count", "etcd_wal_fsync_durations_seconds_count", "witan_backup_last_success_timestamp_seconds")
	expectDocumented(t, get(m.URL+"/metrics")+get(g.URL+"/metrics"))

	m.Restart() // no backup is due, so the time is that of the file
	expectPositive(t, m, "witan_backup_last_success_timestamp_seconds")
}

func expectDocumented(t *testing.T, metrics string) {
	t.Helper()
	const page = "docs/monitoring.md"
	for _, name := range regexp.MustCompile(`# TYPE ((?:witan|etcd)_\w+)`).FindAllStringSubmatch(metrics, -1) {
		if !strings.Contains(readFile(t, page), "`"+strings.Replace(name[1], "_debugging_store", "_store", 1)+"`") {
			t.Errorf("%s lacks %s", page, name[1])
		}
	}
}

func isPositive(m *binaries.Member, name string) bool {
	return regexp.MustCompile(`\n` + name + `(\{.*\})? [1-9]`).MatchString(get(m.URL + "/metrics"))
}

func expectPositive(t *testing.T, m *binaries.Member, names ...string) {
	t.Helper()
	for _, name := range names {
		binaries.Eventually(t, name+" is positive", func() bool { return isPositive(m, name) })
	}
}

func TestEveryAlertIsExplainedAndTested(t *testing.T) {
	page, tests := readFile(t, "docs/alerts.md"), readFile(t, "deployments/prometheus/alerts_test.yml")
	rules := strings.Split(readFile(t, "deployments/prometheus/alerts.yml"), "- alert: ")[1:]
	if sections := strings.Count(page, "\n## "); sections != len(rules) {
		t.Errorf("%d alerts, but %d sections in docs/alerts.md", len(rules), sections)
	}
	for _, rule := range rules {
		name, _, _ := strings.Cut(rule, "\n")
		if !strings.Contains(page, "\n## "+name+"\n") || !strings.Contains(rule, "docs/alerts.md#"+strings.ToLower(name)+"\n") {
			t.Errorf("%s does not link to a section of docs/alerts.md", name)
		}
		if !strings.Contains(tests, `alertname="`+name+`"`) {
			t.Errorf("%s fires in no test", name)
		}
	}
}
