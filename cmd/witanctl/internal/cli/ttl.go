package cli

import (
	"errors"
	"time"

	"github.com/witan-kv/witan/internal/moment"
)

// TTL is the value of a flag for a time to live: a duration, or seconds as in the --ttl of set.
type TTL struct{ time.Duration }

// Type implements pflag.Value.
func (*TTL) Type() string { return "duration" }

// Set implements pflag.Value.
func (f *TTL) Set(text string) (err error) {
	if f.Duration, err = moment.ParseDuration(text); err != nil || f.Duration < time.Second {
		return errors.New("give at least one second, such as 15, 15s or 2m")
	}
	return nil
}
