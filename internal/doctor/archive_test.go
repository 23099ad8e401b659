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
