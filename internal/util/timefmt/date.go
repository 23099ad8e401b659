package timefmt

import (
	"regexp"
	"strings"
	"time"
)

// datePattern captures what stands before the time of day, that time, the zone, and a year at the end.
var datePattern = regexp.MustCompile(`^([A-Z]{3},? .+) (\d\d?:\d\d:\d\d(?: [AP]M)?)( [A-Z]+| [-+]\d+)?( \d{4})?$`)

// fromDateCommand rewrites the output of date in English, or of date -R, for clockPattern. Text is in
// upper case. Any other text, and a date with the wrong weekday, is returned as it is.
func fromDateCommand(text string) string {
	m := datePattern.FindStringSubmatch(strings.Join(strings.Fields(text), " "))
	if m == nil {
		return text
	}
	for _, date := range []string{"Mon Jan 2 2006 ", "Mon 2 Jan 2006 ", "Mon, 2 Jan 2006 "} {
		for _, clock := range []string{time.TimeOnly, "3:04:05 PM"} {
			if t, err := time.Parse(date+clock, m[1]+m[4]+" "+m[2]); err == nil && strings.EqualFold(t.Format("Mon"), m[1][:3]) {
				return t.Format(time.DateTime) + m[3]
			}
		}
	}
	return text
}
