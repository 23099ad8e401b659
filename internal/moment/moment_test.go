package moment

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

func TestParse(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 12, 29, 23, 30, 0, 0, time.UTC) // the 30th in Berlin
	for want, texts := range map[string][]string{
		"2026-12-29T14:02:00Z": {
			"2026-12-29T14:02:00Z", "2026-12-29t14:02z", "2026-12-29 15:02", " 2026-12-29 14:02:00 UTC ", "14:02Z", "9:02-05",
			"2026-12-29T19:32:00+05:30", "2026-12-29T19:32:00 05:30", "2026-12-29 19:32:00 +0530", "2026-12-29 19:32:00  0530",
			"9h28m", "9h 28m ago", "568 minutes ago", "-568m",
		},
		"2026-12-29T14:02:00.000000001Z": {"2026-12-29T15:02:00.000000001", "14:02:00,000000001Z"},
		"2026-12-29T23:10:00Z":           {"0:10", "00:10:00"},
		"2026-12-28T11:30:00Z":           {"1.5d", "1d12h"},
		"2026-10-25T00:30:00Z":           {"2026-10-25 02:30+02:00"},
		"2026-10-25T02:00:00Z":           {"2026-10-25 03:00"},

		"set back: use 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00":    {"2026-10-25 02:30"},
		"set forward: use 2026-03-29T03:30:00+02:00 or 2026-03-29T01:30:00+01:00": {"2026-03-29 02:30"},

		"is not a time":  {"", "0", "1402", "-5", "10M", "1h30", "m", " ago", "2026-12-29", "14:02 CST", "2:02 pm", "999999d"},
		"does not exist": {"24:00", "2026-02-30 10:00", "14:02+25:00"},
	} {
		for _, text := range texts {
			at, err := Parse(text, now, berlin)
			got := Format(at, time.UTC)
			if err != nil {
				got = strings.TrimSuffix(err.Error(), Forms)
			} else if again, err := Parse(Format(at, berlin), now, time.UTC); err != nil || !again.Equal(at) {
				t.Errorf("%s is read back as %v, %v", Format(at, berlin), again, err)
			}
			if !strings.Contains(got, want) {
				t.Errorf("Parse(%q) = %s, want %s", text, got, want)
			}
		}
	}
}
