package livedin

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// shipped has Prometheus's files, relative to the root of the repository.
const shipped = "deployments/prometheus"

var (
	targetList = regexp.MustCompile(`targets: .*`)
	duration   = regexp.MustCompile(`(for: |interval: |offset |\[)((?:\d+[hms])+)\b`)
)

// speedUp divides the intervals, ranges, offsets and waits in a file of Prometheus. Thresholds stay.
func speedUp(text string, speed float64) string {
	return duration.ReplaceAllStringFunc(text, func(match string) string {
		parts := duration.FindStringSubmatch(match)
		d, _ := time.ParseDuration(parts[2]) // the pattern admits only durations
		return fmt.Sprintf("%s%.0fms", parts[1], float64(d.Milliseconds())/speed)
	})
}

// startPrometheus scrapes the members and any gateway with the shipped files.
func (s *site) startPrometheus() error {
	var addresses []string
	for _, m := range s.cluster.AllMembers() {
		addresses = append(addresses, procs.Address(m.Client))
	}
	config := "prometheus.yml"
	if s.config.HTTPS {
		config = "prometheus-tls.yml"
	}
	targets := "targets: [" + strings.Join(addresses, ", ") + "]"
	for _, name := range []string{config, "recording.yml", "alerts.yml"} {
		content, err := os.ReadFile(filepath.Join(shipped, name))
		if err != nil {
			return fmt.Errorf("%w; run this in the root of the repository", err)
		}
		text := targetList.ReplaceAllString(string(content), targets)
		if s.speed != 1 {
			text = speedUp(text, s.speed)
		}
		if err := os.WriteFile(s.file(name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	address, release, err := freeport.Reserve("127.0.0.1")
	if err != nil {
		return err
	}
	s.Defer(release)
	p, err := launch.Start(exec.Command("prometheus", "--config.file", s.file(config),
		"--storage.tsdb.path", s.file("prometheus.data"), "--web.listen-address", address), s.file("prometheus.log"))
	if err != nil {
		return err
	}
	s.Defer(p.Kill)
	s.prometheus = "http://" + address
	return nil
}

// series is a result of a query.
type series struct{ Metric map[string]string }

func (s *site) query(ctx context.Context, query string) ([]series, error) {
	var response struct{ Data struct{ Result []series } }
	err := s.get(ctx, s.prometheus+"/api/v1/query?query="+url.QueryEscape(query), &response)
	return response.Data.Result, err
}

// holds fails unless a query has a result.
func (s *site) holds(ctx context.Context, query string) error {
	found, err := s.query(ctx, query)
	if err == nil && len(found) == 0 {
		err = fmt.Errorf("no result in Prometheus for %s", query)
	}
	return err
}
