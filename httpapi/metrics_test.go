package httpapi_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestQueueMetrics(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		node := clustertest.Start(t, clustertest.Options{Groups: 2, EventHistory: 20}).Nodes[0]
		serve := func(user string) string {
			s := httpapi.NewServer(node, httpapi.Config{BcryptCost: 4})
			s.ObserveQueues(user)
			return apitest.Run(t, s)
		}
		address, forMonitor := serve(""), serve("monitor")
		post := func(target string) { apitest.Expect(t, address, "POST /v2/"+target, "x", http.StatusCreated, "") }
		scrape := func(address string) string {
			_, text := apitest.Request(t, address, "GET", "/metrics", "")
			return text
		}
		expect := func(address string, lines ...string) {
			t.Helper()
			for _, line := range lines {
				if text := scrape(address); !strings.Contains(text, line+"\n") {
					t.Errorf("no %s in:\n%s", line, strings.Join(regexp.MustCompile(`(?m)^witan_(queue|subs|metrics).*`).FindAllString(text, 20), "\n"))
				}
			}
		}
		expectAge := func(want float64) {
			t.Helper()
			text := regexp.MustCompile(`oldest_job_age_seconds\{queue="mail"\} (.*)`).FindStringSubmatch(scrape(address))[1]
			if age, _ := strconv.ParseFloat(text, 64); age < want || age > want+5 {
				t.Errorf("the oldest job is %s seconds old, want %v", text, want)
			}
		}

		post("queues/mail/jobs")
		time.Sleep(10 * time.Second)
		post("queues/mail/jobs")
		post("queues/mail/jobs?delay=1h")
		apitest.Expect(t, address, "POST /v2/queues/mail/claims?ttl=1h", "", http.StatusCreated, "")
		for _, subscriber := range []string{"early", "a%22b"} {
			apitest.Expect(t, address, "PUT /v2/topics/news/subscribers/"+subscriber, "", http.StatusOK, "")
			post("topics/news/messages")
		}
		time.Sleep(20 * time.Second)
		expect(address, `witan_queue_jobs{queue="mail",state="ready"} 1`, `witan_queue_jobs{queue="mail",state="claimed"} 1`,
			`witan_queue_jobs{queue="mail",state="delayed"} 1`, `witan_queue_jobs{queue="mail",state="failed"} 0`,
			`witan_subscriber_lag_messages{subscriber="early",topic="news"} 2`, `witan_subscriber_lag_messages{subscriber="a\"b",topic="news"} 1`,
			`witan_metrics_truncated{of="queues"} 0`)
		expectAge(20)

		// More queues than are shown, which also push the job out of the history. Its age then counts from the first scrape.
		for i := range 120 {
			post(fmt.Sprint("queues/a", i, "/jobs"))
		}
		time.Sleep(10 * time.Second)
		expect(address, `witan_queue_jobs{queue="mail",state="ready"} 1`, `witan_metrics_truncated{of="queues"} 1`)
		if n := strings.Count(scrape(address), "\nwitan_queue_jobs{"); n != 4*100 {
			t.Errorf("%d series of jobs", n)
		}
		expectAge(10)

		apitest.AddUser(t, node, "monitor", "/queues/mail/*", "")
		apitest.EnableAuth(t, node)
		if text := scrape(address); strings.Contains(text, "mail") || strings.Contains(text, "news") {
			t.Error("guests see names that they may not read")
		}
		expect(forMonitor, `witan_queue_jobs{queue="mail",state="ready"} 1`, `witan_metrics_truncated{of="queues"} 0`)
	})
}
