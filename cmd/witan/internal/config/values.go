package config

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// List is a flag value of comma-separated items. Repeating the flag replaces the list.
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
