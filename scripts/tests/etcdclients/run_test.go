//go:build e2e

package etcdclients

import (
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/sandbox"
)

// detail matches the part of an outcome that depends on the library, such as the class of an error in
// "refused[PermissionDenied]". It is not in the story's outcomes, but it must be the same on etcd and on witan.
var detail = regexp.MustCompile(`\[[^]]*]`)

// outcomes has what a program has printed for each step.
type outcomes map[string]string

func TestStory(t *testing.T) {
	must(t, sandbox.CheckOnlyLoopback())
	for _, c := range clients {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.checkVersion(t)
			var control outcomes
			passed := t.Run("etcd", func(t *testing.T) { control = runStory(t, c, procs.Etcd37, nil) })
			if !passed {
				t.Fatal("the story fails on etcd, so it says nothing about witan")
			}
			t.Run("witan", func(t *testing.T) { runStory(t, c, procs.Witan, control) })
		})
	}
}

// run is the story of one library on one cluster.
type run struct {
	t        *testing.T
	client   client
	cluster  *cluster
	program  *program
	outcomes outcomes
	control  outcomes // those on etcd, if this run is on witan
}

func runStory(t *testing.T, c client, kind procs.Kind, control outcomes) outcomes {
	r := &run{t: t, client: c, cluster: startCluster(t, kind), outcomes: outcomes{}, control: control}
	var endpoints []string
	for _, m := range r.cluster.Members {
		endpoints = append(endpoints, r.url(m))
	}
	r.program = startProgram(t, c.command,
		"STORY_ENDPOINTS="+strings.Join(endpoints, ","), "STORY_CA_FILE="+r.cluster.CAFile, "STORY_PASSWORD="+password)

	r.tell()

	for step := range c.gaps {
		if _, ok := r.outcomes[step]; !ok {
			t.Errorf("%s is listed as a gap, but the story has no such step", step)
		}
	}
	crashes, err := r.cluster.Crashes()
	must(t, err)
	for _, crash := range crashes {
		t.Error(crash)
	}
	t.Logf("steps: %d, gaps: %d", len(r.outcomes), len(c.gaps))
	return r.outcomes
}

// url returns the URL at which the library reaches m.
func (r *run) url(m *procs.Member) string {
	if r.client.withoutTLS {
		return m.Client
	}
	return r.cluster.TLSURLs[m]
}

// step performs a step and checks its outcome. A gap is performed too, so the test fails when the gap has closed.
func (r *run) step(name, want string, arguments ...string) {
	r.t.Helper()
	got := r.program.perform(name, arguments...)
	r.outcomes[name] = got

	gap, isGap := r.client.gaps[name]
	onWitan := r.control != nil
	mustEqualEtcd := onWitan
	if onWitan && gap.onlyOnEtcd {
		isGap, mustEqualEtcd = false, false
	}
	switch outcome := detail.ReplaceAllString(got, ""); {
	case isGap && outcome == want:
		r.t.Errorf("%s passes, but is listed as a gap: %s", name, gap.reason)
	case isGap && outcome != gap.outcome:
		r.t.Errorf("%s: got %q, want %q because %s", name, got, gap.outcome, gap.reason)
	case !isGap && outcome != want:
		r.t.Errorf("%s: got %q, want %q", name, got, want)
	case mustEqualEtcd && got != r.control[name]:
		r.t.Errorf("%s: got %q, but on etcd %q", name, got, r.control[name])
	}
}
