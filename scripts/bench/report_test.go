package main

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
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
		{inBytes(30 << 20), "30 MiB"},
		{inBytes(1536), "1.5 KiB"},
		{exactBytes(4096), "4 KiB"},
		{exactBytes(1000), "1,000 B"},
		{withRange(spread{2, 1, 3}, whole), "2 (1–3)"},
		{withRange(spread{2, 1.9, 2.1}, whole), "2"},
	}
	for _, tt := range tests {
		if tt.got != tt.want {
			t.Errorf("got %q, want %q", tt.got, tt.want)
		}
	}
}

// sampleReport has three rounds of PUTs that witan wins, a restart that it loses, and GETs that
// only etcd has finished.
func sampleReport(t *testing.T, args ...string) report {
	t.Helper()
	o, err := parseFlags(args, new(bytes.Buffer))
	if err != nil {
		t.Fatal(err)
	}
	load := func(server string, rate, cpu float64) sample {
		return sample{Workload: "put", Server: server, Cost: cpu, Rate: rate, P50: 100, Others: 0.1, Stolen: 0.3}
	}
	return report{
		options: o,
		host: host{CPU: "a processor", Cores: 2, Kernel: "6.1", Commit: "abc",
			Versions: map[string]string{etcdName: "3.4.23", otherName: "0.9", witanName: "1.0"}},
		samples: []sample{
			load(etcdName, 1000, 50), load(otherName, 500, 100), load(witanName, 2000, 20),
			load(etcdName, 1100, 60), load(otherName, 500, 100), load(witanName, 1500, 30),
			load(etcdName, 900, 40), load(otherName, 500, 100), load(witanName, 1800, 28),
			{Workload: "get", Server: etcdName, Cost: 1},
			{Workload: "restart", Server: etcdName, Cost: 0.2},
			{Workload: "restart", Server: otherName, Cost: 0.4},
			{Workload: "restart", Server: witanName, Cost: 0.3},
		},
	}
}

func writePage(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

func TestSmallRatiosKeepADigit(t *testing.T) {
	for v, want := range map[float64]string{0: "0", 0.00041: "0.0004", 0.0049: "0.005", 0.01: "0.01", 1.5: "1.50"} {
		if got := ratio(v); got != want {
			t.Errorf("ratio(%v) = %s, want %s", v, got, want)
		}
	}
}

const machineBegins, machineEnds = "<!-- begin machine: written by scripts/bench -->\n", "<!-- end machine -->\n"

func TestWriteReplacesOnlyItsSection(t *testing.T) {
	t.Chdir(t.TempDir())
	const above, below = "above\n<!-- begin result: written by scripts/bench -->\n", "<!-- end result -->\nbelow\n"
	writePage(t, reportFile, above+"old\n"+below+machineBegins+machineEnds)
	if err := sampleReport(t, "--against", "old", "--keys", "10").writePages(); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(reportFile)
	if err != nil {
		t.Fatal(err)
	}
	want := above + `
| measurement | etcd | 0.9 | witan | 0.9/etcd | witan/etcd | witan per second | throughput ratio | p50 ratio |
|---|---:|---:|---:|---:|---:|---:|---:|---:|
| PUT of 64 B, 64 connections, 10 keys | 50 µs | 100 µs | 28 µs | 2.00 | 0.56 (0.40–0.70) | 1,800 | 1.80 (1.36–2.00) | 1.00 |
| from kill -9 to a quorum read, 10 keys of 1,000 B | 0.20 s | 0.40 s | 0.30 s | 2.00 | **1.50** |  |  |  |

- etcd: 3.4.23
- other: 0.9
- witan: 1.0
- bench: commit abc; 3 rounds of 1s; 1 key group
- noise: other processes 10 %, steal time 30 %

` + below + machineBegins + `
- machine: 2 cores, a processor, Linux 6.1
- disk: append of 512 bytes with fsync: median 0 µs, p99 0 µs

` + machineEnds
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("page (-want +got):\n%s", diff)
	}
	var picture struct {
		Texts []string `xml:"text"`
		Bars  []struct {
			Width string `xml:"width,attr"`
		} `xml:"rect"`
	}
	file, err := os.ReadFile(summaries["result"].picture)
	if err := errors.Join(err, xml.Unmarshal(file, &picture)); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(picture.Texts[2:], picture.Bars[1:]); got != "[PUT of 64 B, 64 connections, 10 keys 0.56 from kill -9 to a quorum read, 10 keys of 1,000 B 1.50 etcd = 1] [{78} {210}]" {
		t.Errorf("the picture has %s", got)
	}
}

func TestWriteFillsTheTypicalCluster(t *testing.T) {
	t.Chdir(t.TempDir())
	writePage(t, reportFile, "<!-- begin typical: written by scripts/bench -->\n<!-- end typical -->\n"+machineBegins+machineEnds)
	writePage(t, readmeFile, "<!-- begin headline-typical: written by scripts/bench -->\n<!-- end headline-typical -->\n")
	r := sampleReport(t, "--typical")
	r.samples = []sample{{Workload: typicalName, Server: etcdName, Cost: 0.02}, {Workload: typicalName, Server: witanName, Cost: 0.01}}
	if err := r.writePages(); err != nil {
		t.Fatal(err)
	}
	for _, page := range []string{reportFile, readmeFile} {
		if got, err := os.ReadFile(page); !strings.Contains(string(got), "share of a core | 1.0 % | 2.0 % |") {
			t.Errorf("%s has:\n%s%v", page, got, err)
		}
	}
}

func TestReportOfMemoryAlone(t *testing.T) {
	r := sampleReport(t, "--servers", "witan", "--workloads", "memory")
	r.samples = []sample{{Workload: "memory", Server: witanName, Cost: 9 << 20, task: task{Anon: 4 << 20}}}
	var out strings.Builder
	if err := r.text(&out); err != nil || !strings.Contains(out.String(), "9 MiB (4 MiB anonymous)") || !strings.Contains(out.String(), "a single run") {
		t.Errorf("%s%v", &out, err)
	}
}

func TestPagesHaveTheirMarks(t *testing.T) {
	for _, o := range []options{{}, {sizing: true}, {uses: true}, {archive: true}, {usage: true}, {typical: true}, {typicalV2: true, noTLS: true}} {
		if _, _, err := splitPage("../../"+reportFile, o.section()); err != nil {
			t.Error(err)
		}
	}
	if _, _, err := splitPage("../../"+readmeFile, typicalHeadline); err != nil {
		t.Error(err)
	}
	if _, _, err := splitPage("doc.go", "result"); err == nil {
		t.Error("a file without marks was accepted")
	}
}

func TestRatiosWithoutEtcd(t *testing.T) {
	for servers, want := range map[string]string{
		"witan,other": "witan/0.9 witan per second throughput ratio p50 ratio PUT of 64 B, 64 connections, 10,000 keys 100 µs 28 µs 0.28 (0.20–0.30) 1,800 3.60",
		"witan":       "measurement witan witan per second PUT of 64 B, 64 connections, 10,000 keys 28 µs 1,800 from",
	} {
		var out bytes.Buffer
		if err := sampleReport(t, "--against", "old", "--servers", servers).text(&out); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("%q is not in:\n%s", want, &out)
		}
	}
}
