package timefmt

import (
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

var (
	errDuration = errors.New("give a duration such as 30s, 1h30m or 2d, or a number of seconds")
	termPattern = regexp.MustCompile(`^(\d+\.?\d*|\.\d+) ?(\pL+) ?`)

	units = map[string]time.Duration{
		"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "ms": time.Millisecond,
		"s": time.Second, "sec": time.Second, "second": time.Second, "seconds": time.Second,
		"m": time.Minute, "min": time.Minute, "minute": time.Minute, "minutes": time.Minute,
		"h": time.Hour, "hour": time.Hour, "hours": time.Hour,
		"d": day, "day": day, "days": day,
		"w": 7 * day, "week": 7 * day, "weeks": 7 * day,
	}
)

// ParseDuration reads a duration in a flag, a variable, a file or a request: all that time.ParseDuration
// takes, days of 24 hours and weeks, units in words as in "2 hours", and a bare number of seconds.
func ParseDuration(text string) (time.Duration, error) {
	if IsNumber(text) {
		text += "s"
	}
	if d, err := time.ParseDuration(text); err == nil { // it is faster, and exact beyond 53 bits
		return d, nil
	}
	text, negative := strings.CutPrefix(text, "-")
	d, ok := sumOfUnits(text)
	if !ok {
		return 0, errDuration
	}
	if negative {
		d = -d
	}
	return d, nil
}

// IsNumber reports whether text is a number without a unit.
func IsNumber(text string) bool {
	_, err := strconv.ParseFloat(text, 64)
	return err == nil
}

// sumOfUnits reads one or more numbers, each with a unit.
func sumOfUnits(text string) (time.Duration, bool) {
	var sum float64
	for {
		m := termPattern.FindStringSubmatch(text)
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
