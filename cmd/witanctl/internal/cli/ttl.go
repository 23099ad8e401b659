package cli

import (
	"errors"
	"strconv"
	"time"
)

// TTL is the value of a flag for a time to live: a duration, or seconds as in the --ttl of set.
type TTL struct{ time.Duration }

// Type implements pflag.Value.
func (*TTL) Type() string { return "duration" }

// Set implements pflag.Value.
func (f *TTL) Set(text string) (err error) {
	if _, err := strconv.Atoi(text); err == nil {
		text += "s"
	}
	if f.Duration, err = time.ParseDuration(text); err != nil || f.Duration < time.Second {
		return errors.New("give at least one second, such as 15, 15s or 2m")
	}
	return nil
}
