// Package moment reads times as people type them, and prints times so that they can be typed again.
package moment

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Forms lists examples of what Parse accepts, for help texts and errors.
const Forms = `10m, 2d, 14:02, "2026-12-29 14:02" or 2026-12-29T14:02:00Z`

const day = 24 * time.Hour

var (
	// clockPattern captures the date, hour and minute, seconds, and zone.
	// An offset may begin with a space, which is what a + in a URL becomes.
	clockPattern = regexp.MustCompile(`^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)?( ?(?:Z|UTC|[-+ ]\d\d(?::?\d\d)?))?$`)
	agePattern   = regexp.MustCompile(`^(\d+(?:\.\d+)?) ?([a-z]+) ?`)

	units = map[string]time.Duration{
		"ms": time.Millisecond,
		"s":  time.Second, "sec": time.Second, "second": time.Second, "seconds": time.Second,
		"m": time.Minute, "min": time.Minute, "minute": time.Minute, "minutes": time.Minute,
		"h": time.Hour, "hour": time.Hour, "hours": time.Hour,
		"d": day, "day": day, "days": day,
		"w": 7 * day, "week": 7 * day, "weeks": 7 * day,
	}
)

// Format returns t as RFC 3339 in zone, with its fraction of a second. Parse returns the same instant for it.
func Format(t time.Time, zone *time.Location) string {
	return t.In(zone).Format(time.RFC3339Nano)
}

// Parse returns the instant that text names. An age such as 1h30m or "2d ago" counts back from now, in days of 24 hours.
// A time without a date is today's, and a time without a zone is in zone.
//
// A bare number is an error, since commands take it for an index. So is a time that zone skips or repeats.
// A time in the future is not: the caller knows what is available, and can say so.
func Parse(text string, now time.Time, zone *time.Location) (time.Time, error) {
	text = strings.TrimSpace(text)
	if age, ok := parseAge(text); ok {
		return now.Add(-age).Truncate(time.Millisecond), nil
	}
	m := clockPattern.FindStringSubmatch(strings.ToUpper(text))
	if m == nil {
		return time.Time{}, fmt.Errorf("%.64q is not a time such as %s", text, Forms)
	}
	if m[4] != "" {
		if zone = parseZone(m[4]); zone == nil {
			return time.Time{}, fmt.Errorf("%.64q has an offset from UTC that does not exist", text)
		}
	}
	date := cmp.Or(m[1], now.In(zone).Format(time.DateOnly))
	wall, err := time.Parse(time.DateTime, date+" "+m[2]+cmp.Or(m[3], ":00"))
	if err != nil {
		return time.Time{}, fmt.Errorf("%.64q has a date or a time of day that does not exist", text)
	}
	return inZone(wall, zone)
}

// parseAge reads a sum of numbers with units.
func parseAge(text string) (age time.Duration, ok bool) {
	text = strings.TrimPrefix(strings.TrimSuffix(text, " ago"), "-")
	var sum float64
	for {
		m := agePattern.FindStringSubmatch(text)
		if m == nil || units[m[2]] == 0 {
			return 0, false
		}
		n, err := strconv.ParseFloat(m[1], 64)
		if sum += n * float64(units[m[2]]); err != nil || sum >= math.MaxInt64 {
			return 0, false
		}
		if text = text[len(m[0]):]; text == "" {
			return time.Duration(math.Round(sum)), true
		}
	}
}

// parseZone reads the zone that clockPattern has captured. It returns nil for an offset out of range.
func parseZone(text string) *time.Location {
	text = strings.TrimLeft(text, " +")
	if text == "Z" || text == "UTC" {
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
func inZone(wall time.Time, zone *time.Location) (time.Time, error) {
	var candidates, valid []time.Time
	for _, near := range []time.Time{wall.Add(-day), wall.Add(day)} {
		_, offset := near.In(zone).Zone()
		t := wall.Add(-time.Duration(offset) * time.Second).In(zone)
		candidates = append(candidates, t)
		if _, actual := t.Zone(); actual == offset && !slices.ContainsFunc(valid, t.Equal) {
			valid = append(valid, t)
		}
	}
	if len(valid) == 1 {
		return valid[0], nil
	}
	problem := "is ambiguous, because the clocks were set back"
	if len(valid) == 0 {
		problem = "does not exist, because the clocks were set forward"
	}
	return time.Time{}, fmt.Errorf("%s %s: use %s or %s", wall.Format(time.DateTime), problem, Format(candidates[0], zone), Format(candidates[1], zone))
}
