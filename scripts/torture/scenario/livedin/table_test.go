package livedin

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

func readShipped(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../../..", shipped, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEveryAlertHasARow(t *testing.T) {
	var alerts []string
	for _, match := range regexp.MustCompile(`alert: (\w+)`).FindAllStringSubmatch(readShipped(t, "alerts.yml"), -1) {
		alerts = append(alerts, match[1])
		if !slices.ContainsFunc(Rows, func(r Row) bool { return slices.Contains(r.alerts, match[1]) }) {
			t.Errorf("no row of table.go raises %s", match[1])
		}
	}
	for _, r := range Rows {
		for _, name := range r.alerts {
			if !slices.Contains(alerts, name) {
				t.Errorf("row %s waits for %s, which is not shipped", r.Name, name)
			}
		}
		if _, err := regexp.Compile(r.finding); err != nil {
			t.Errorf("row %s: %v", r.Name, err)
		}
	}
}

func TestSpeedUpDividesEveryDuration(t *testing.T) {
	got := speedUp("rate(a:p99_5m[5m] offset 1m30s) > 30, for: 1h", 15)
	if want := "rate(a:p99_5m[20000ms] offset 6000ms) > 30, for: 240000ms"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for _, name := range []string{"prometheus-tls.yml", "recording.yml", "alerts.yml"} {
		if left := regexp.MustCompile(`.*\b\d+[smhdwy]\b.*`).FindString(speedUp(readShipped(t, name), 15)); left != "" {
			t.Errorf("%s keeps a duration: %s", name, left)
		}
	}
}
