package main

import (
	"bytes"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFormats(t *testing.T) {
	tests := []struct{ got, want string }{
		{whole(0), "0"},
		{whole(999.4), "999"},
		{whole(1000), "1,000"},
		{whole(1234567.8), "1,234,568"},
		{whole(math.NaN()), "–"},
		{decimals(1)(53.24), "53.2"},
		{decimals(2)(math.Inf(1)), "–"},
		{percent(0.256), "26 %"},
		{mebibytes(30 << 20), "30"},
		{withRange(spread{2, 1, 3}, whole), "2 (1–3)"},
		{withRange(spread{2, 1.9, 2.1}, whole), "2"},
		{onlyMedian(spread{2, 1, 3}, whole), "2"},
	}
	for _, tt := range tests {
		if tt.got != tt.want {
			t.Errorf("got %q, want %q", tt.got, tt.want)
		}
	}
}

// sampleReport has three rounds of PUTs that witan wins, and a restart that it loses.
func sampleReport(t *testing.T) report {
	t.Helper()
	load := func(server string, rate, cpu float64) loadSample {
		return loadSample{Workload: "put", Connections: 64, setup: setup{1, 1, 64}, sampleID: sampleID{Server: server}, Rate: rate,
			costs: costs{CPU: cpu, Others: 0.1, Stolen: 0.3}, latencies: latencies{P50: 100, P99: 200, P999: 300},
			Memory: memory{RSS: 30 << 20}}
	}
	start := func(server string, keys int, read float64) startSample {
		return startSample{Workload: startLoaded, Keys: keys, ValueSize: 1000, sampleID: sampleID{Server: server}, Read: read}
	}
	o, err := parseFlags([]string{"--connections", "64", "--etcd-keys", "10", "--start-keys", "10,20"}, new(bytes.Buffer))
	if err != nil {
		t.Fatal(err)
	}
	return report{
		options: o,
		host: host{CPU: "a processor", Cores: 2, Kernel: "6.1", Go: "go1.26", Commit: "abc",
			Versions: map[string]string{etcdName: "3.4.23", witanName: "1.0"}},
		found: samples{
			loads: []loadSample{
				load(etcdName, 1000, 50), load(witanName, 2000, 20),
				load(etcdName, 1100, 60), load(witanName, 1500, 30),
				load(etcdName, 900, 40), load(witanName, 1800, 28),
			},
			starts: []startSample{start(etcdName, 10, 200), start(witanName, 10, 300), start(witanName, 20, 305)},
		},
	}
}

func TestWriteReplacesOnlyTheResult(t *testing.T) {
	path := filepath.Join(t.TempDir(), "performance.md")
	if err := os.WriteFile(path, []byte("above\n"+resultBegin+"old\n"+resultEnd+"below\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := sampleReport(t).writeFile(path); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := "above\n" + resultBegin + `
| measurement | etcd | witan | cost ratio | witan per second | throughput ratio | p50 ratio |
|---|---:|---:|---:|---:|---:|---:|
| put, 64 connections | 50 µs | 28 µs | 0.56 (0.40–0.70) | 1,800 | 1.80 (1.36–2.00) | 1.00 |
| from kill -9 to a quorum read, 10 keys of 1,000 bytes | 200 ms | 300 ms | **1.50** |  |  |  |
| from kill -9 to a quorum read, 20 keys of 1,000 bytes | – | 305 ms | – |  |  |  |

` + "```" + `sh
make bench ARGS="--connections 64 --etcd-keys 10 --start-keys 10,20"
` + "```" + `

- machine: 2 cores, a processor, Linux 6.1
- disk: append of 512 bytes with fsync: median 0 µs, p99 0 µs
- etcd: 3.4.23
- witan: 1.0
- bench: commit abc, go1.26
- defaults: members: 1, key groups: 1, values: 64 bytes
- noise: other processes 10 %, steal time 30 %

` + resultEnd + "below\n"
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("page (-want +got):\n%s", diff)
	}
}

func TestPageHasItsMarks(t *testing.T) {
	if _, _, err := splitPage("../../" + reportFile); err != nil {
		t.Error(err)
	}
	if _, _, err := splitPage("doc.go"); err == nil {
		t.Error("a file without marks was accepted")
	}
}

func TestText(t *testing.T) {
	var out bytes.Buffer
	if err := sampleReport(t).text(&out); err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{
		"put: PUT over one of 1,000 keys",
		"64 etcd 1,000 (900–1,100) 50.0 (40.0–60.0) 100 200 300 30 0.0 10 % 30 %",
		"64 witan/etcd 1.80 (1.36–2.00) 0.56 (0.40–0.70) 1.00 1.00 1.00 1.00",
		"20 keys of 1,000 bytes, after kill -9 etcd skipped: --etcd-keys",
		"put, 64 connections 50 µs 28 µs 0.56 (0.40–0.70)",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in:\n%s", want, &out)
		}
	}
}
