package timefmt

import (
	"fmt"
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
			"9h28m", "9h 28m ago", "568 minutes ago", "-568m", "yesterday 15:02", "Today 14:02Z", "@1798552920",
			"Tue Dec 29 14:02:00 UTC 2026", "Tue Dec 29 03:02:00 PM CET 2026", "Tue 29 Dec 2026 03:02:00 PM CET", "Tue 29 Dec 14:02:00 GMT 2026",
			"Tue Dec 29 13:02:00 -01 2026", "Tue, 29 Dec 2026 19:32:00 +0530", "Tue Dec 29 15:02:00 2026",
		},
		"2026-12-29T14:02:00.000000001Z": {"2026-12-29T15:02:00.000000001", "14:02:00,000000001Z", "@1798552920.000000001"},
		"2026-12-29T23:10:00Z":           {"0:10", "00:10:00"},
		"2026-12-28T11:30:00Z":           {"1.5d", "1d12h"},
		"2026-10-25T00:30:00Z":           {"2026-10-25 02:30+02:00", "Sun Oct 25 02:30:00 CEST 2026"},
		"2026-12-29T23:30:00Z":           {"now"},
		"2026-12-01T23:00:00Z":           {"2026-12-02", "Wed Dec  2 12:00:00 AM CET 2026"},
		"1800-01-01T00:00:00Z":           {"1800-01-01 00:00Z"},
		"2026-10-25T02:00:00Z":           {"2026-10-25 03:00"},

		"set back: use 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00":    {"2026-10-25 02:30"},
		"set forward: use 2026-03-29T03:30:00+02:00 or 2026-03-29T01:30:00+01:00": {"2026-03-29 02:30"},

		"is not a time":       {"", "0", "1402", "-5", "10M", "1h30", "m", " ago", "yesterday", "@", "Mon Dec 29 14:02:00 UTC 2026", "2:02 pm", "999999d"},
		"is CET; in place of": {"14:02 CST", "Tue Dec 29 14:02:00 CEST 2026"},
		"too large":           {"@1798552920000"},
		"does not exist":      {"2026-02-30", "24:00", "2026-02-30 10:00", "14:02+25:00"},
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

func TestLoadLocal(t *testing.T) {
	defer func(zone *time.Location) { time.Local = zone }(time.Local)
	for tz, want := range map[string]string{
		"Atlantic/Azores": "14:02:00-01:00", ":Asia/Tokyo": "14:02:00+09:00", "": "14:02:00Z", "UTC0": "14:02:00Z",
		"Europe/Berln": "no known zone", "UTC+3": "no known zone", "/no/file": "no known zone",
	} {
		t.Setenv("TZ", tz)
		time.Local = time.UTC // as Go leaves it without zone files
		LoadLocal()
		at, err := Parse("2026-12-29 14:02", time.Now(), time.Local)
		if got := fmt.Sprint(Format(at, at.Location()), err); !strings.Contains(got, want) {
			t.Errorf("TZ=%s: %s, want %s", tz, got, want)
		}
		for _, text := range []string{"10m", "@1", "14:02Z"} {
			if _, err := Parse(text, time.Now(), time.Local); err != nil {
				t.Errorf("TZ=%s: %v", tz, err)
			}
		}
	}
}

func TestSuffixNamesTheZone(t *testing.T) {
	now := time.Date(2026, 7, 1, 23, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"today 14:02[Europe/Berlin]": "2026-07-02T12:02:00Z", "2026-01-05 [Asia/Tokyo]": "2026-01-04T15:00:00Z",
		"14:02Z[Europe/Berlin]": "2026-07-01T14:02:00Z", "10m[Etc/GMT+3]": "2026-07-01T22:50:00Z", "14:02[Mars/Olympus]": "", "14:02[../UTC]": "",
	} {
		if got, err := Parse(text, now, time.UTC); (err != nil) != (want == "") || err == nil && Format(got, time.UTC) != want {
			t.Errorf("%s: got %v, %v, want %s", text, got, err, want)
		}
	}
}
