// Package timefmt reads times and durations as people type them, and prints times so that they can be typed again.
package timefmt

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Forms lists examples of what Parse accepts, for help texts and errors.
const Forms = `10m, 2d, 14:02, "2026-12-29 14:02" or 2026-12-29T14:02:00Z`

var (
	// clockPattern captures the date, hour and minute, seconds, and either an offset or a zone's abbreviation.
	// An offset may begin with a space, which is what a + in a URL becomes.
	clockPattern = regexp.MustCompile(`^(?:(\d{4}-\d\d-\d\d|TODAY|YESTERDAY)[T ])?(\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)?(?:( ?(?:Z|UTC|GMT|[-+ ]\d\d(?::?\d\d)?))| ([A-Z]{3,5}))?$`)
	dayPattern   = regexp.MustCompile(`^\d{4}-\d\d-\d\d$`)
	zonePattern  = regexp.MustCompile(`^(.*?) *\[([\w+/-]{1,64})\]$`)
	unixPattern  = regexp.MustCompile(`^@\d+(?:\.\d+)?$`)
)

// Format returns t as RFC 3339 in zone, with its fraction of a second. Parse returns the same instant for it.
func Format(t time.Time, zone *time.Location) string {
	if _, offset := t.In(zone).Zone(); offset%60 != 0 { // RFC 3339 has no such offsets
		zone = time.UTC
	}
	return t.In(zone).Format(time.RFC3339Nano)
}

// Parse returns the instant that text names. An age such as 1h30m or "2d ago" counts back from now, in days of 24 hours.
// A time without a date is today's, a date alone is its midnight, and a time without a zone is in zone.
// It also reads now, "yesterday 14:02", @SECONDS and the output of date. The result is in the zone of text, for use in answers.
// A suffix such as [Europe/Berlin] replaces zone, so that a client can leave all parsing to the server.
//
// A bare number is an error, since commands take it for an index. So is a time that zone skips or repeats.
// A time in the future is not: the caller knows what is available, and can say so.
func Parse(text string, now time.Time, zone *time.Location) (time.Time, error) {
	text = strings.TrimSpace(text)
	if m := zonePattern.FindStringSubmatch(text); m != nil {
		named, err := time.LoadLocation(m[2])
		if err != nil {
			return time.Time{}, fmt.Errorf("%q is no known zone, such as Europe/Berlin", m[2])
		}
		text, zone = m[1], named
	}
	if age, ok := parseAge(text); ok {
		return now.Add(-age).Truncate(time.Millisecond).In(zone), nil
	}
	if unixPattern.MatchString(text) {
		since, err := time.ParseDuration(text[1:] + "s")
		if err != nil {
			return time.Time{}, fmt.Errorf("%.64q is too large for seconds since 1970", text)
		}
		return time.Unix(0, 0).Add(since).In(zone), nil
	}
	clock := fromDateCommand(strings.ToUpper(text))
	if dayPattern.MatchString(clock) {
		clock += " 00:00"
	}
	m := clockPattern.FindStringSubmatch(clock)
	if m == nil {
		return time.Time{}, fmt.Errorf("%.64q is not a time such as %s", text, Forms)
	}
	if m[4] != "" {
		if zone = parseZone(m[4]); zone == nil {
			return time.Time{}, fmt.Errorf("%.64q has an offset from UTC that does not exist", text)
		}
	}
	if zone == unreadable {
		return time.Time{}, fmt.Errorf("%.64q is a local time, but TZ=%.64q is no known zone; set TZ to a name such as Europe/Berlin, or give an offset, as in 14:02+01:00", text, os.Getenv("TZ"))
	}
	date := m[1]
	if back, relative := map[string]int{"": 0, "TODAY": 0, "YESTERDAY": 1}[date]; relative {
		year, month, today := now.In(zone).Date()
		date = time.Date(year, month, today-back, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	}
	wall, err := time.Parse(time.DateTime, date+" "+m[2]+cmp.Or(m[3], ":00"))
	if err != nil {
		return time.Time{}, fmt.Errorf("%.64q has a date or a time of day that does not exist", text)
	}
	return inZone(wall, zone, m[5])
}

// IsAge reports whether Parse counts text back from the present.
func IsAge(text string) bool {
	_, ok := parseAge(strings.TrimSpace(text))
	return ok
}

// parseAge reads a sum of numbers with units, or the word now.
func parseAge(text string) (age time.Duration, ok bool) {
	if strings.EqualFold(text, "now") {
		return 0, true
	}
	return sumOfUnits(strings.TrimPrefix(strings.TrimSuffix(text, " ago"), "-"))
}

// parseZone reads the zone that clockPattern has captured. It returns nil for an offset out of range.
func parseZone(text string) *time.Location {
	text = strings.TrimLeft(text, " +")
	if text == "Z" || text == "UTC" || text == "GMT" {
		return time.UTC
	}
	digits, west := strings.CutPrefix(strings.ReplaceAll(text, ":", ""), "-")
	t, err := time.Parse("1504", (digits + "00")[:4])
	if err != nil {
		return nil
	}
	offset := t.Hour()*3600 + t.Minute()*60
	if west {
		offset = -offset
	}
	return time.FixedZone("", offset)
}

// inZone returns the only instant at which the clocks of zone show wall, whose own zone is UTC.
// time.Date would silently choose an instant where daylight saving time begins or ends.
// An abbreviation, if given, must be zone's own: CST alone has three meanings.
func inZone(wall time.Time, zone *time.Location, abbreviation string) (time.Time, error) {
	var candidates, valid []time.Time
	for _, near := range []time.Time{wall.Add(-day), wall.Add(day)} {
		_, offset := near.In(zone).Zone()
		t := wall.Add(-time.Duration(offset) * time.Second).In(zone)
		candidates = append(candidates, t)
		if name, actual := t.Zone(); actual == offset && strings.EqualFold(name, cmp.Or(abbreviation, name)) && !slices.ContainsFunc(valid, t.Equal) {
			valid = append(valid, t)
		}
	}
	if len(valid) == 1 {
		return valid[0], nil
	}
	if abbreviation != "" && len(valid) == 0 {
		return time.Time{}, fmt.Errorf("the local zone at %s is %s; in place of %s, give its offset, such as -0500", wall.Format(time.DateTime), candidates[0].Format("MST"), abbreviation)
	}
	problem := "is ambiguous, because the clocks were set back"
	if len(valid) == 0 {
		problem = "does not exist, because the clocks were set forward"
	}
	return time.Time{}, fmt.Errorf("%s %s: use %s or %s", wall.Format(time.DateTime), problem, Format(candidates[0], zone), Format(candidates[1], zone))
}
