package cli

import (
	"errors"
	"strconv"
	"time"

	"github.com/witan-kv/witan/internal/util/timefmt"
)

// TTL is the value of a flag for a time to live: a duration, or seconds as in the --ttl of set.
type TTL struct{ time.Duration }

// Type implements pflag.Value.
func (*TTL) Type() string { return "duration" }

// Set implements pflag.Value.
func (f *TTL) Set(text string) (err error) {
	if f.Duration, err = timefmt.ParseDuration(text); err != nil || f.Duration < time.Second {
		return errors.New("give at least one second, such as 15, 15s or 2m")
	}
	return nil
}

// Seconds is the value of a flag that is any integer in etcdctl. It also takes a duration.
type Seconds int64

// Type implements pflag.Value.
func (*Seconds) Type() string { return "seconds" }

func (s *Seconds) String() string { return strconv.FormatInt(int64(*s), 10) }

// Set implements pflag.Value.
func (s *Seconds) Set(text string) error {
	n, err := strconv.ParseInt(text, 0, 64)
	if err != nil {
		d, err := timefmt.ParseDuration(text)
		if err != nil || d < 0 || d%time.Second != 0 {
			return errors.New("give whole seconds, such as 30, 10m or 2d")
		}
		n = int64(d / time.Second)
	}
	*s = Seconds(n)
	return nil
}
