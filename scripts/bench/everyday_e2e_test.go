//go:build e2e

package main

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EEverydayCountsAndDelaysSyncs(t *testing.T) {
	if err := interceptSyncs(); err != nil {
		t.Skip("SKIPPED: ", err)
	}
	out := runHere(t, "--everyday --servers witan --binary "+binaries.Binary(t, "witan")+" --keys 20 --rounds 1 --duration 20ms --warm-up 0s --json")
	r := report{options: options{everyday: true, servers: []string{witanName}, workloads: namesOf(everydayWorkloads())}}
	for line := range strings.Lines(out) {
		var found struct{ Sample *sample }
		if err := json.Unmarshal([]byte(line), &found); err != nil {
			t.Fatalf("%v in %s", err, line)
		}
		if s := found.Sample; s != nil {
			r.samples = append(r.samples, *s)
			if s.Workload != idleLeaseName && s.Syncs < 1 || strings.HasSuffix(s.Workload, "-slow") && s.P50 < microseconds(slowSync) {
				t.Errorf("a put has not waited for a sync: %s", line)
			}
		}
	}
	if rows := r.everydayTable().rows; len(rows) != len(everydayWorkloads()) {
		t.Errorf("the table has the rows %q", rows)
	}
}

func TestE2ETypicalCluster(t *testing.T) {
	if err := interceptSyncs(); err != nil {
		t.Skip("SKIPPED: ", err)
	}
	out := runHere(t, "--typical --servers witan --binary "+binaries.Binary(t, "witan")+" --members 1 --connections 3 --watchers 5 --rounds 1 --duration 20ms")
	if !regexp.MustCompile(`(?s)syncs a second, per member +[1-9].*anonymous memory per member +[1-9]`).MatchString(out) {
		t.Errorf("the table lacks figures:\n%s", out)
	}
}

func TestE2ETypicalV2Cluster(t *testing.T) {
	if err := interceptSyncs(); err != nil {
		t.Skip("SKIPPED: ", err)
	}
	out := runHere(t, "--typical-v2 --servers witan --binary "+binaries.Binary(t, "witan")+" --members 1 --connections 3 --watchers 5 --rounds 1 --duration 20ms")
	if !regexp.MustCompile(`(?s)syncs a second, per member +[1-9].*watcher, p50 +[1-9][\d.,]* [µm]?s.*watcher, p99 +\d+ of the 1,000 puts needed`).MatchString(out) {
		t.Errorf("the table lacks figures:\n%s", out)
	}
}
