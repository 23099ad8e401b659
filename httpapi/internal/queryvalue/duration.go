// Package queryvalue reads the values of query parameters that mean the same on every route.
package queryvalue

import (
	"errors"
	"strconv"
	"time"
)

// DurationForms tells a client how to write a duration. It follows the words "use a".
const DurationForms = "duration such as 30s or 1m30s, or a number of seconds"

var errDuration = errors.New("use a " + DurationForms)

// Duration reads a duration in Go's syntax or in seconds, and rejects a negative one.
func Duration(text string) (time.Duration, error) {
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		text += "s"
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, errDuration
	}
	return d, nil
}
