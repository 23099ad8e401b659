package httpapi_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/usage"
)

func TestUsage(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := apitest.StartTwoAPIs(t)
		address := apitest.Serve(t, m.Node, httpapi.Config{})
		for _, key := range []string{"app/_h", "app/d/e/k", "app/d/e/k", "sec/k", "sec/k", "%FF"} {
			apitest.Request(t, address, "PUT", "/v2/keys/"+key+"?value=12345", "")
			apitest.Request(t, address, "PUT", "/v3/keys/"+key, "12345")
		}
		apitest.Request(t, address, "DELETE", "/v2/keys/sec/k", "")
		apitest.Request(t, address, "DELETE", "/v3/keys/sec/k", "")
		m.SetAuth(true, true)
		time.Sleep(10 * time.Second) // the size of v2's history includes only what is flushed
		for _, tt := range []struct{ user, target, want string }{
			{"root:pw", "/v2/usage", `{3 56 7} /app/{2 45 3} /\xff{1 7 1} /sec/{0 4 3} /sec/k*3 /app/d/e/k*2`},
			{"root:pw", "/v2/usage?prefix=app/", "{2 41 3} /app/d/{1 29 2} /app/_h{1 12 1} /app/d/e/k*2"},
			{"root:pw", "/v2/usage?prefix=/app/_h", "{1 12 1} /app/_h{1 12 1}"},
			{"root:pw", "/v2/usage?prefix=/ap", "{0 0 0}"},
			{"app:pw", "/v2/usage", "{2 45 3} /app/{2 45 3} /app/d/e/k*2"},
			{"app:pw", "/v2/usage?prefix=/sec", "401"},
			{"app:v3", "/v3/usage?prefix=sec", "403"},
			{"idle:pw", "/v2/usage", "401"},
			{"root:pw", "/v2/usage?depth=0", "400"},
			{"root:v3", "/v3/usage?sort=changes", `{3 31 7} app/{2 25 3} sec/{0 0 3} \xff{1 6 1} sec/k*3 app/d/e/k*2`},
			{"root:v3", "/v3/usage?prefix=%FF", `{1 6 1} \xff{1 6 1}`},
			{"app:v3", "/v3/usage?depth=2", "{2 25 3} app/d/{1 14 2} app/_h{1 11 1} app/d/e/k*2"},
			{"idle:v3", "/v3/usage", "403"},
			{"root:pw", "/v3/usage", "401"},
			{"root:v3", "/v3/usage?sorted=keys", "400"},
			{"app:pw", "/v2/traffic", "401"},
			{"root:pw", "/v2/traffic?duration=1h", "400"},
			{"root:pw", "/v2/traffic?sort=size", "400"},
		} {
			resp, body := apitest.Request(t, address, "GET", tt.target, "", apitest.Basic(tt.user))
			var r usage.Report
			got := fmt.Sprint(resp.StatusCode)
			if resp.StatusCode == http.StatusOK && json.Unmarshal([]byte(body), &r) == nil && r.Partial == strings.HasPrefix(tt.user, "app") {
				got = fmt.Sprint(r.Total)
			}
			all := resp.StatusCode == http.StatusOK && !r.Partial && !strings.Contains(tt.target, "prefix=")
			if all != (r.HistoryBytes > 0) {
				t.Errorf("%s as %s: historyBytes is %d", tt.target, tt.user, r.HistoryBytes)
			}
			for _, c := range r.Children {
				got += fmt.Sprint(" ", c.Prefix, c.Counts)
			}
			for _, c := range r.MostChanged {
				got += fmt.Sprint(" ", c.Prefix, "*", c.Changes)
			}
			if got != tt.want {
				t.Errorf("%s as %s: got %s, want %s", tt.target, tt.user, got, tt.want)
			}
		}
	})
}

// sampleDuring returns a line for each row and each missing member of a sample in which load runs.
func sampleDuring(t *testing.T, address string, load func(), headers ...string) string {
	t.Helper()
	time.AfterFunc(time.Second, load)
	_, body := apitest.Expect(t, address, "GET /v2/traffic?duration=3s", "", http.StatusOK, "", headers...)
	var report sampling.Report
	if err := json.Unmarshal([]byte(body), &report); err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, r := range report.Rows {
		if r.Watches > 0 && r.Seconds > 0 {
			t.Errorf("waiting counts as time: %+v", r)
		}
		if client, _, proxied := strings.Cut(r.Address, " via "); proxied {
			r.User += "@" + client
		}
		lines = append(lines, fmt.Sprintf("%s %s [%s] requests=%d kB=%d watches=%d", r.Operation, r.Prefix, r.User, r.Requests, r.Bytes/1000, r.Watches))
	}
	for _, m := range report.Members {
		if m.Error != "" {
			lines = append(lines, m.Name+": "+m.Error)
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func TestTrafficOfAnotherMember(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		viewer, address := apitest.ServeMember(t, c, 0, httpapi.Config{}), apitest.ServeMember(t, c, 1, httpapi.Config{})
		apitest.AwaitV3(t, c.Nodes[1])
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		g := apitest.DialGRPC(t, address)
		if err := g.WatchKey(ctx).Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: g.Key()}}}); err != nil {
			t.Fatal(err)
		}
		for target, accept := range map[string]string{
			"/v2/keys/a?wait=true": "*/*", "/v2/keys/b?wait=true": "*/*", "/v2/keys/c?wait=true": "text/event-stream", "/v3/keys/d?wait=true": "text/event-stream",
		} {
			req, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+target, nil)
			req.Header.Set("Accept", accept)
			if _, err := apitest.HTTPClient(t).Do(req); err != nil {
				t.Fatal(err)
			}
		}
		value := strings.Repeat("v", 1000)
		got := sampleDuring(t, viewer, func() {
			apitest.Request(t, address, "PUT", "/v2/keys/a?value="+value, "", "X-Forwarded-For: 192.0.2.1")
			apitest.Request(t, address, "POST", "/v2/batch", `{"ops":[{"op":"set","key":"/e"}]}`, "Content-Type: application/json")
			apitest.Request(t, address, "POST", "/v2/queues/mail/jobs", "job")
			apitest.Request(t, address, "PUT", "/v3/keys/d", value)
			apitest.Request(t, address, "GET", "/v3/keys/d?prefix=true", "")
			apitest.Request(t, address, "POST", "/v3/kv/range", `{"key":"ZA=="}`)
			if err := cmp.Or(g.PutKey(1000), g.GetKey()); err != nil {
				t.Error(err)
			}
		})
		const starting = "m2: it does not serve clients yet"
		if want := `GET /v2/keys /a [] requests=0 kB=1 watches=0
GET /v2/keys /b [] requests=0 kB=0 watches=1
GET /v2/keys /c [] requests=0 kB=0 watches=1
GET /v3/keys d [] requests=1 kB=1 watches=0
KV/Put KEY [] requests=1 kB=1 watches=0
KV/Range KEY [] requests=1 kB=1 watches=0
POST /v2/batch /e [] requests=1 kB=0 watches=0
POST /v2/queues /queues/mail/ [] requests=1 kB=0 watches=0
POST /v3/kv/range d [] requests=1 kB=1 watches=0
PUT /v2/keys /a [@192.0.2.1] requests=1 kB=2 watches=0
PUT /v3/keys d [] requests=1 kB=1 watches=0
Watch/Watch KEY [] requests=0 kB=2 watches=2
Watch/Watch d [] requests=0 kB=1 watches=1
` + starting; got != strings.ReplaceAll(want, "KEY", t.Name()) {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
		if got := sampleDuring(t, viewer, leave); got != starting {
			t.Errorf("after the clients have left:\n%s", got)
		}
	})
}

// slowLines passes on the log lines about slow requests.
type slowLines chan string

func (lines slowLines) Write(p []byte) (int, error) {
	if strings.Contains(string(p), "was slow") {
		lines <- string(p)
	}
	return len(p), nil
}

func TestTrafficAndSlowLogNameUsers(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		apitest.AwaitV3(t, c.Nodes[0])
		apitest.TwoAPIs{Node: c.Nodes[0], T: t}.SetUnified(true)
		apitest.EnableAuth(t, c.Nodes[0])
		c.Host(0).SlowDisk(10 * time.Millisecond)
		lines, root := make(slowLines, 20), apitest.Basic("root:pw")
		address := apitest.ServeMember(t, c, 0, httpapi.Config{SlowCall: time.Millisecond, Logger: zerolog.New(lines)})
		got := sampleDuring(t, address, func() {
			apitest.Request(t, address, "PUT", "/v2/keys/a/secret?value=1", "", root)
			apitest.Request(t, address, "PUT", "/v3/keys//a/secret", "1", root)
			apitest.Request(t, address, "GET", "/v2/keys/b?wait=true&timeout=1", "", root)
		}, root)
		if strings.Count(got, "[root] requests=1") != 3 || len(lines) != 2 {
			t.Fatalf("%d slow requests in\n%s", len(lines), got)
		}
		for range 2 {
			if line := <-lines; !strings.Contains(line, `"user":"root","prefix":"/a/"`) {
				t.Error(line)
			}
		}
		for _, step := range []struct{ pause, sync time.Duration }{{time.Minute, 10 * time.Millisecond}, {0, 100 * time.Millisecond}} {
			time.Sleep(step.pause)
			c.Host(0).SlowDisk(step.sync)
			for range 9 {
				apitest.Request(t, address, "PUT", "/v2/keys/a/b?value=1", "", root)
				apitest.Request(t, address, "PUT", "/v3/keys//a/b", "1", root)
			}
			if len(lines) < 2 || len(lines) > 6 { // a request can wait for a few syncs
				t.Errorf("%+v: %d lines for 18 requests that are equally slow", step, len(lines))
			}
			for len(lines) > 0 {
				<-lines
			}
		}
	})
}

// With these methods, the tests that walk all routes find those of usage too.

func (*member) ScanUsage(context.Context, *usage.Scan) error { return nil }

func (*member) ServeSamples(sampling.Sampler) {}

func (*member) FetchSample(context.Context, uint64, time.Duration) (*sampling.Sample, error) {
	return new(sampling.Sample), nil
}
