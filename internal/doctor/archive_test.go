package doctor

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestArchive(t *testing.T) {
	const age, failed = "witan_archive_age_seconds ", "\nwitan_archive_failures_total 2\nwitan_archive_failing "
	for _, tt := range []struct{ scrape, figures, finding string }{
		{"", "null", ""},
		{age + "0", `{"ageSeconds":0,"late":false,"failures":0}`, ""},
		{age + "12.34" + failed + "1", `{"ageSeconds":12.3,"late":false,"failures":2}`, ""},
		{age + "90" + failed + "1", `{"ageSeconds":90,"late":true,"failures":2}`, "a has an archive that is 1m30s old: its uploads fail"},
		{age + "90" + failed + "0", `{"ageSeconds":90,"late":true,"failures":2}`, "a has an archive that is 1m30s old: an upload has not finished"},
	} {
		r := Examine(t.Context(), "a", []Identity{{ID: "a", Name: "a"}}, func(context.Context, string) (Responses, error) {
			return answersOf("a", "a", 1, tt.scrape), nil
		})
		if got, err := json.Marshal(r.Members[0].Figures.Archive); string(got) != tt.figures {
			t.Errorf("%q: the figures are %s, %v; want %s", tt.scrape, got, err, tt.figures)
		}
		found := fmt.Sprint(r.Findings)
		if !strings.Contains(found, tt.finding) || tt.finding == "" && strings.Contains(found, "archive") {
			t.Errorf("%q: found %s, want %q", tt.scrape, found, tt.finding)
		}
		if strings.Contains(found, "no member makes scheduled backups") != (tt.scrape == "") {
			t.Errorf("%q: an archive must count as a backup: %s", tt.scrape, found)
		}
	}
}

func TestArchiveGapsLossesAndRetention(t *testing.T) {
	for scrape, want := range map[string]string{
		"witan_archive_recent_gap_seconds 2":        "[]",
		"witan_archive_recent_gap_seconds 8":        fmt.Sprint(Note) + " a has left gaps of 8s",
		"witan_archive_recent_gap_seconds 75.2":     fmt.Sprint(Warning) + " a has left gaps of 1m15s",
		"witan_archive_last_loss_age_seconds +Inf":  "[]",
		"witan_archive_last_loss_age_seconds 90000": "[]",
		"witan_archive_last_loss_age_seconds 60":    "a found 1m0s ago that files",
		"witan_archive_retention_failing 1":         "cannot remove old files",
		"witan_backup_retention_failing 1":          "cannot remove old backups",
	} {
		var m Member
		var found Findings
		m.Name = "a"
		m.readMetrics(scrape)
		if found.checkArchive(&m); !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("%s: found %v, want %q", scrape, found, want)
		}
	}
}
