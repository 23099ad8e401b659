package reconfig

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// newOperator returns an operator with one member, whose server is a shell script.
func newOperator(t *testing.T, script string) (*operator, *procs.Member) {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, "server")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cluster, err := procs.New(procs.Config{Kind: procs.Witan, Binary: path, Members: 1, Groups: 1, Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	run := harness.NewRun("x", harness.Config{Groups: 1, Kind: procs.Witan}, io.Discard)
	run.Cluster, run.Endpoints = cluster, &harness.Endpoints{}
	o := &operator{
		Run: run, timeouts: defaultTimeouts(), poller: workload.NewDriver(run).StartMemberPoller(t.Context()),
		ids: map[*procs.Member]string{cluster.Members[0]: "a"},
	}
	t.Cleanup(o.poller.Stop)
	return o, cluster.Members[0]
}

func expectViolations(t *testing.T, o *operator, want bool) {
	t.Helper()
	if found := o.Report.Violations; (len(found) > 0) != want {
		t.Errorf("violations wanted: %t, found: %v", want, found)
	}
}

// fakeMember returns the URL of a server that answers GET with texts, by path, and other requests
// with status. CLIENT in a text stands for that URL.
func fakeMember(t *testing.T, status int, texts map[string]string) string {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			w.WriteHeader(status)
			return
		}
		fmt.Fprint(w, strings.ReplaceAll(texts[r.URL.Path], "CLIENT", "http://"+r.Host))
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func TestARemovedMemberMustLeave(t *testing.T) {
	for name, tc := range map[string]struct {
		script string
		limit  time.Duration
		want   bool
	}{
		"leaves":             {"exit 0", 10 * time.Second, false},
		"leaves with status": {"exit 3", 10 * time.Second, true},
		"stays":              {"exec sleep 60", 50 * time.Millisecond, true},
	} {
		t.Run(name, func(t *testing.T) {
			o, m := newOperator(t, tc.script)
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
			if err := o.expectExit(t.Context(), m, tc.limit); err != nil {
				t.Fatal(err)
			}
			expectViolations(t, o, tc.want)
			if m.Running() {
				t.Error("it still runs")
			}
		})
	}
}

func TestARemovedMemberMustBeRejected(t *testing.T) {
	for name, tc := range map[string]struct {
		script string
		limit  time.Duration
		want   bool
	}{
		"is told":           {"echo the member was removed from the cluster; exit 0", 10 * time.Second, false},
		"ends without word": {"echo something else; exit 1", 10 * time.Second, true},
		"stays":             {"echo the member was removed from the cluster; exec sleep 60", 50 * time.Millisecond, true},
	} {
		t.Run(name, func(t *testing.T) {
			o, m := newOperator(t, tc.script)
			o.rejectTimeout = tc.limit
			if err := o.expectStillRemoved(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			expectViolations(t, o, tc.want)
		})
	}
}

func TestARemovedIDMustBeGone(t *testing.T) {
	for status, want := range map[int]bool{http.StatusGone: false, http.StatusNotFound: true, http.StatusNoContent: true} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			o, m := newOperator(t, "exec sleep 60")
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
			m.Client = fakeMember(t, status, nil)
			if want { // only the failing cases wait for the timeout
				o.propagateTimeout = 100 * time.Millisecond
			}
			if err := o.expectGone(t.Context(), "b"); err != nil {
				t.Fatal(err)
			}
			expectViolations(t, o, want)
		})
	}
}

func TestAMembershipMustConverge(t *testing.T) {
	const list = `{"members":[{"id":"a","name":"m0","peerURLs":["PEER"],"clientURLs":["CLIENT"]}]}`
	const groups = `{"groups":[{"group":0,"voters":["a"]}],"meta":{"voters":["a"]}}`
	for name, tc := range map[string]struct {
		list, groups string
		want         bool
	}{
		"settled":           {list, groups, false},
		"one too many":      {strings.Replace(list, `[{`, `[{"id":"9"},{`, 1), groups, true},
		"not started":       {strings.Replace(list, `"m0"`, `""`, 1), groups, true},
		"a group without":   {list, strings.Replace(groups, `["a"]`, `[]`, 1), true},
		"meta has another":  {list, strings.Replace(groups, `{"voters":["a"]`, `{"voters":["a","b"]`, 1), true},
		"a group not there": {list, `{"groups":[],"meta":{"voters":["a"]}}`, true},
		"no meta":           {list, `{"groups":[]}`, true},
	} {
		t.Run(name, func(t *testing.T) {
			o, m := newOperator(t, "exec sleep 60")
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
			m.Client = fakeMember(t, http.StatusGone, map[string]string{
				"/v2/members": strings.ReplaceAll(tc.list, "PEER", m.Peer), "/v2/stats/groups": tc.groups,
			})
			o.Report.Violate(o.differences(t.Context())...)
			expectViolations(t, o, tc.want)
		})
	}
}

func TestParseStep(t *testing.T) {
	line := `{"level":"info","component":"cluster","group":"meta","step":"add learner","member":"c0","time":"2026-11-23T22:10:10.514Z","message":"membership step"}`
	want := check.Step{At: time.Date(2026, 11, 23, 22, 10, 10, 514e6, time.UTC), By: "m1", Group: "meta", Kind: "add learner", Member: "c0"}
	if got, ok := parseStep("m1", line); !ok || got != want {
		t.Errorf("got %v, %t", got, ok)
	}
	for _, other := range []string{"", "membership step", strings.Replace(line, "membership step", "no membership step", 1)} {
		if got, ok := parseStep("m1", other); ok {
			t.Errorf("%q is taken for %v", other, got)
		}
	}
}
