package cli

import (
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/keyrange"
)

// V3Args returns a PreRunE that wants between least and most arguments, with etcdctl v3's exit code.
func V3Args(least, most int) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < least:
			return BadArgsf("an argument is missing; usage: %s", cmd.UseLine())
		case len(args) > most:
			return BadArgsf("too many arguments; usage: %s", cmd.UseLine())
		}
		return nil
	}
}

// ParseLease reads the id of a lease as `lease grant` prints it.
func ParseLease(text string) (clientv3.LeaseID, error) {
	id, err := strconv.ParseInt(text, 16, 64)
	if err != nil {
		return 0, BadArgsf("bad lease ID %q: it is hexadecimal, as 'witanctl lease list' prints it", text)
	}
	return clientv3.LeaseID(id), nil
}

// Consistency is the value of --consistency.
type Consistency string

// Bind defines the flag.
func (c *Consistency) Bind(flags *pflag.FlagSet) {
	flags.StringVar((*string)(c), "consistency", "l", "l for a linearizable read; s for a serializable one, which needs no quorum and may be stale")
}

// Serializable reports whether the member may respond from its own state.
func (c Consistency) Serializable() (bool, error) {
	if c != "l" && c != "s" {
		return false, Failf(ExitBadFeature, "unknown consistency flag %q; give l or s", c)
	}
	return c == "s", nil
}

// V3Range is the flags with which KEY [RANGE_END] names a range of v3's keys.
type V3Range struct{ Prefix, FromKey bool }

// Bind defines the flags.
func (s *V3Range) Bind(flags *pflag.FlagSet) {
	flags.BoolVar(&s.Prefix, "prefix", false, "select all keys that begin with KEY")
	flags.BoolVar(&s.FromKey, "from-key", false, "select KEY and all keys after it in byte order")
}

// Range returns the range in the terms of the API, where an end of "" is one key, and one of "\x00" is open.
func (s V3Range) Range(args []string) (key, end string, _ error) {
	switch {
	case len(args) == 0:
		return "", "", BadArgsf("a key is required")
	case len(args) > 2:
		return "", "", BadArgsf("too many arguments: give a key, and at most the end of the range")
	case s.Prefix && s.FromKey:
		return "", "", BadArgsf("--prefix and --from-key exclude each other")
	case !s.Prefix && !s.FromKey:
		return args[0], Arg(args, 1, ""), nil
	case len(args) == 2:
		return "", "", BadArgsf("too many arguments: --prefix and --from-key take no end of the range")
	}
	keys := keyrange.Range{Start: args[0]}
	if s.Prefix {
		keys = keyrange.Prefix(args[0])
	}
	from, to := keys.Request()
	return string(from), string(to), nil
}
