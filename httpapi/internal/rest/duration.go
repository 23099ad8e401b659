package rest

import (
	"errors"
	"time"

	"github.com/witan-kv/witan/internal/util/timefmt"
)

// DurationForms tells a client how to write a duration. It follows the words "use a".
const DurationForms = "duration such as 30s or 1m30s, or a number of seconds"

var errDuration = errors.New("use a " + DurationForms)

// Duration reads a duration as timefmt.ParseDuration does, and rejects a negative one.
func Duration(text string) (time.Duration, error) {
	d, err := timefmt.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, errDuration
	}
	return d, nil
}
