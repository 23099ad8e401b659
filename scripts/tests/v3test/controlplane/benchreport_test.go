package controlplane

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// figure is a column of the samples, with its unit.
type figure struct {
	name   string
	of     func(sample) float64
	scale  float64
	format string
}

var benchRows = []figure{
	{"CPU of all members, share of a core", func(s sample) float64 { return s.cpu }, 100, "%.1f %%"},
	{"resident memory per member", func(s sample) float64 { return s.resident }, 1.0 / (1 << 20), "%.0f MiB"},
	{"anonymous memory per member", func(s sample) float64 { return s.anonymous }, 1.0 / (1 << 20), "%.0f MiB"},
	{"written to the device a second, per member", func(s sample) float64 { return s.toDevice }, 1.0 / (1 << 10), "%.0f KiB"},
	{"the same by `/proc/PID/io`", func(s sample) float64 { return s.byMembers }, 1.0 / (1 << 10), "%.0f KiB"},
	{"storage requests, p50", func(s sample) float64 { return s.p50 }, 1000, "%.2f ms"},
	{"storage requests, p99", func(s sample) float64 { return s.p99 }, 1000, "%.2f ms"},
	{"reads only, p99", func(s sample) float64 { return s.readP99 }, 1000, "%.2f ms"},
	{"writes only, p99", func(s sample) float64 { return s.writeP99 }, 1000, "%.2f ms"},
}

// benchConditions show whether both stores had the same work, and how busy the machine was.
var benchConditions = []figure{
	{"objects at the end", func(s sample) float64 { return s.objects }, 1, "%.0f"},
	{"storage requests a second", func(s sample) float64 { return s.requests }, 1, "%.0f"},
	{"CPU of the whole machine", func(s sample) float64 { return s.machineBusy }, 100, "%.0f %%"},
}

func (f figure) values(samples []sample) (values []float64) {
	for _, s := range samples {
		values = append(values, f.of(s)*f.scale)
	}
	return values
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// row returns the medians, their ratio, and the lowest and highest ratio within a round. It is bold if witan loses.
func (f figure) row(witan, etcd []sample) string {
	ours, theirs := f.values(witan), f.values(etcd)
	var ratios []float64
	for round := range ours {
		ratios = append(ratios, ours[round]/theirs[round])
	}
	ratio := fmt.Sprintf("%.2f (%.2f–%.2f)", median(ours)/median(theirs), slices.Min(ratios), slices.Max(ratios))
	if slices.Min(ratios) > 1 {
		ratio = "**" + ratio + "**"
	}
	return fmt.Sprintf("| %s | "+f.format+" | "+f.format+" | %s |", f.name, median(ours), median(theirs), ratio)
}

// report returns the table and its conditions in Markdown.
func report(t *testing.T, binaries map[string]string, witan, etcd []sample) string {
	lines := []string{"", "|  | witan | etcd | witan/etcd |", "|---|---:|---:|---:|"}
	for _, f := range benchRows {
		lines = append(lines, f.row(witan, etcd))
	}
	lines = append(lines, "")
	lines = append(lines,
		"- "+versionLine(t, binaries["etcd"], "etcd"),
		"- "+versionLine(t, binaries["witan"], "Witan"),
		"- "+versionLine(t, kubeProgram(t, "kube-apiserver"), "Kubernetes"))
	lines = append(lines, fmt.Sprintf("- %d rounds of %v", len(witan), *duration))
	for _, f := range benchConditions {
		format := "- %s: " + f.format + " with witan, " + f.format + " with etcd"
		lines = append(lines, fmt.Sprintf(format, f.name, median(f.values(witan)), median(f.values(etcd))))
	}
	return strings.Join(lines, "\n") + "\n"
}

// versionLine returns the line of a program's --version that has a name. witan prints a version of etcd too.
func versionLine(t *testing.T, program, name string) string {
	out, err := exec.Command(program, "--version").Output()
	check(t, err)
	for line := range strings.Lines(string(out)) {
		if strings.Contains(line, name) {
			return strings.TrimSpace(line)
		}
	}
	t.Fatalf("%s --version does not name %s: %s", program, name, out)
	return ""
}

func TestRowOfTheBenchmark(t *testing.T) {
	cpu := func(shares ...float64) (samples []sample) {
		for _, share := range shares {
			samples = append(samples, sample{cpu: share})
		}
		return samples
	}
	etcd := cpu(0.2, 0.4, 0.1)
	for want, witan := range map[string][]sample{
		"| 10.0 % | 20.0 % | 0.50 (0.25–0.80) |":     cpu(0.1, 0.1, 0.08),
		"| 30.0 % | 20.0 % | 1.50 (0.75–2.00) |":     cpu(0.3, 0.3, 0.2),
		"| 30.0 % | 20.0 % | **1.50 (1.25–2.00)** |": cpu(0.3, 0.5, 0.2),
	} {
		if got := benchRows[0].row(witan, etcd); !strings.HasSuffix(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
