package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"
)

// host describes the machine and the software of a run.
type host struct {
	CPU      string            `json:"cpu"`
	Cores    int               `json:"cores"`
	Kernel   string            `json:"kernel"`
	Go       string            `json:"go"` // version that built this program
	Versions map[string]string `json:"versions"`
	Commit   string            `json:"commit"`
	Date     string            `json:"date"`
	Fsync    fsyncTimes        `json:"fsync_us"` // of the disk, before the first measurement
}

// fsyncTimes holds the time to append 512 bytes and sync them, in µs.
type fsyncTimes struct {
	P50 float64 `json:"p50"`
	P99 float64 `json:"p99"`
}

// describeHost collects the description of the host. dir is on the disk to measure.
func describeHost(ctx context.Context, products []product, dir string) (host, error) {
	h := host{
		CPU:      cpuModel(),
		Cores:    runtime.NumCPU(),
		Kernel:   shortVersion(firstLine(os.ReadFile("/proc/sys/kernel/osrelease"))),
		Go:       runtime.Version(),
		Versions: make(map[string]string),
		Commit:   firstLine(exec.CommandContext(ctx, "git", "describe", "--always", "--dirty").Output()),
		Date:     time.Now().UTC().Format("2006-01-02 15:04 UTC"),
	}
	for _, p := range products {
		text, err := exec.CommandContext(ctx, p.binary, "--version").Output()
		if err != nil {
			return h, fmt.Errorf("%s --version: %w", p.binary, err)
		}
		h.Versions[p.name] = versionOf(p.name, string(text))
	}
	var err error
	h.Fsync, err = measureFsync(dir)
	return h, err
}

// versionOf extracts the version of a product, its Go version and witan's commit from the output of --version.
func versionOf(product, text string) string {
	if version, ok := strings.CutPrefix(text, "nats-server: v"); ok {
		return strings.TrimSpace(version)
	}
	found := make(map[string]string)
	for line := range strings.Lines(text) {
		if name, version, ok := strings.Cut(line, " Version: "); ok {
			found[strings.ToLower(name)] = strings.TrimSpace(version)
		} else if commit, ok := strings.CutPrefix(line, "Git SHA: "); ok && product != etcdName {
			found["commit"] = " from " + strings.TrimSpace(commit)
		}
	}
	if product == otherName {
		product = witanName
	}
	if found[product] == "" {
		return "unknown"
	}
	return fmt.Sprintf("%s, made with %s%s", found[product], found["go"], found["commit"])
}

// shortVersion returns the major and minor version of a kernel, without the vendor's suffix.
func shortVersion(release string) string {
	parts := strings.SplitN(release, ".", 3)
	return strings.Join(parts[:min(len(parts), 2)], ".")
}

// firstLine returns the first line of text, or "unknown" if there is none.
func firstLine(text []byte, err error) string {
	line, _, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
	if err != nil || line == "" {
		return "unknown"
	}
	return line
}

func cpuModel() string {
	text, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return "unknown"
	}
	for line := range strings.Lines(string(text)) {
		if name, value, _ := strings.Cut(line, ":"); strings.TrimSpace(name) == "model name" {
			return strings.TrimSpace(value)
		}
	}
	return "unknown"
}

// measureFsync measures the fsync latency in dir, which determines the latency of a single writer.
func measureFsync(dir string) (times fsyncTimes, err error) {
	file, err := os.Create(filepath.Join(dir, "fsync"))
	if err != nil {
		return times, err
	}
	defer func() { err = errors.Join(err, file.Close(), os.Remove(file.Name())) }()
	h := newHistogram()
	block := make([]byte, 512)
	for range eventsForP99 {
		started := time.Now()
		if _, err := file.Write(block); err != nil {
			return times, err
		}
		if err := file.Sync(); err != nil {
			return times, fmt.Errorf("fsync: %w", err)
		}
		h.add(time.Since(started))
	}
	return fsyncTimes{P50: microseconds(h.quantile(0.5)), P99: microseconds(h.quantile(0.99))}, nil
}
