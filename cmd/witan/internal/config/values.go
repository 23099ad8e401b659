package config

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/util/timefmt"
)

// List is a flag value of comma-separated items. Repeating the flag replaces the list, as in etcd.
type List []string

// String implements flag.Value.
func (l *List) String() string { return strings.Join(*l, ",") }

// Set implements flag.Value.
func (l *List) Set(s string) error {
	*l = nil
	for item := range strings.SplitSeq(s, ",") {
		if item = strings.TrimSpace(item); item != "" {
			*l = append(*l, item)
		}
	}
	return nil
}

// Adding is a List to which a repeated flag adds, as in witan's own flags. An empty value clears it.
type Adding struct{ *List }

// Set implements flag.Value.
func (a Adding) Set(s string) error {
	earlier := *a.List
	err := a.List.Set(s)
	if len(*a.List) > 0 {
		*a.List = append(earlier, *a.List...)
	}
	return err
}

// String implements flag.Value. Package flag also calls it on the zero value.
func (a Adding) String() string { return cmp.Or(a.List, new(List)).String() }

// duration is a setting in the grammar of timefmt.ParseDuration, but it needs a unit. A bare number means
// nanoseconds, milliseconds, seconds or hours in etcd's settings, and with seconds, --backup-interval 24 would
// replace all backups within minutes.
type duration time.Duration

func (d *duration) String() string { return time.Duration(*d).String() }
func (d *duration) Get() any       { return time.Duration(*d) }

func (d *duration) Set(s string) error {
	parsed, err := timefmt.ParseDuration(s)
	if err != nil || parsed != 0 && timefmt.IsNumber(s) {
		return errors.New("give a duration with a unit, such as 30s, 1h30m or 2d")
	}
	*d = duration(parsed)
	return nil
}

// sizeForm is how GOMEMLIMIT, systemd and Docker write a size. Units are powers of 1,024.
var sizeForm = regexp.MustCompile(`(?i)^([0-9]+) ?([KMGT]?)(i?B)?$`)

// parseSize reads a number of bytes: 536870912, 512MiB, 512M or 512m.
func parseSize(s string) (int64, error) {
	if part := sizeForm.FindStringSubmatch(s); part != nil {
		n, err := strconv.ParseInt(part[1], 10, 64)
		shift := 10 * strings.Index("-KMGT", cmp.Or(strings.ToUpper(part[2]), "-"))
		if err == nil && n > 0 && n <= math.MaxInt64>>shift {
			return n << shift, nil
		}
	}
	return 0, fmt.Errorf("%q is not a size; write a number of bytes, or one with a unit, such as 512MiB", s)
}

// describeType describes the valid values of a flag, for error messages.
func describeType(v flag.Value) string {
	g, ok := v.(flag.Getter)
	if !ok {
		return "a valid value"
	}
	switch g.Get().(type) {
	case bool:
		return "true or false"
	case int, float64:
		return "a number"
	case uint, uint64:
		return "a whole number, 0 or more"
	case time.Duration:
		return "a time such as 6h30m"
	}
	return "a valid value"
}

// TakesNoValue reports whether f is a boolean flag.
func TakesNoValue(f *flag.Flag) bool {
	b, ok := f.Value.(interface{ IsBoolFlag() bool })
	return ok && b.IsBoolFlag()
}
