package cli

import (
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// The output formats that only the commands of etcdctl v3 have.
const (
	FormatFields   Format = "fields"
	FormatProtobuf Format = "protobuf"
)

// The defaults of --keepalive-time and --keepalive-timeout.
const (
	defaultKeepAliveTime    = 10 * time.Second // gRPC allows no less
	defaultKeepAliveTimeout = 6 * time.Second
)

// v3DiscoveryFlag carries -d, which is v3's letter for --discovery-srv. A flag has only one letter.
const v3DiscoveryFlag = "discovery-domain"

// writeOut is a Format that accepts those of etcdctl v3 too.
type writeOut struct{ *Format }

// Set implements pflag.Value.
func (w writeOut) Set(name string) error {
	if format := Format(name); format == FormatFields || format == FormatProtobuf {
		*w.Format = format
	} else if w.Format.Set(name) != nil {
		return Failf(ExitBadFeature, "the formats are simple, json, fields, table and protobuf")
	}
	return nil
}

// String implements pflag.Value.
func (w writeOut) String() string {
	if w.Format == nil {
		return ""
	}
	return w.Format.String()
}

// bindV3Flags defines the global flags that exist only with --api 3. So their
// variables, which a script may have set for etcdctl, mean nothing to v2's commands.
func (a *App) bindV3Flags(flags *pflag.FlagSet) {
	c := &a.Connection
	flags.VarP(writeOut{&a.Output}, "write-out", "w", "output format: simple, json, fields, table or protobuf")
	flags.BoolVar(&a.Hex, "hex", false, "print keys and values in hexadecimal; in the json and fields formats, IDs too")
	flags.StringVar(&c.Password, "password", "", "the user's `password`; with this flag, the user name may contain a colon")
	flags.StringVar(&c.Token, "auth-jwt-token", "", "send this `token` instead of logging in")
	flags.StringVar(&c.DiscoverySRVName, "discovery-srv-name", "", "`suffix` to add to the service name in SRV queries")
	flags.BoolVar(&c.InsecureSkipVerify, "insecure-skip-tls-verify", false, "do not verify the members' certificates; for tests only")
	flags.BoolVar(&a.insecureTransport, "insecure-transport", true, "connect without TLS to endpoints that have no URL scheme, unless another flag enables TLS")
	flags.DurationVar(&c.KeepAliveTime, "keepalive-time", defaultKeepAliveTime, "send a keepalive ping after a connection has been idle for this long")
	flags.DurationVar(&c.KeepAliveTimeout, "keepalive-timeout", defaultKeepAliveTimeout, "how long to wait for the response to a keepalive ping")
	flags.IntVar(&c.MaxRequestBytes, "max-request-bytes", 0, "maximum size of a request (default: only the members' limit applies)")
	flags.IntVar(&c.MaxResponseBytes, "max-recv-bytes", 0, "maximum size of a response (default: no limit)")
}

// useV3Flags makes v3's flags global for one run of cmd. The flags of the output
// are only for the commands of etcdctl, and a command's own flags come first.
func (a *App) useV3Flags(global, v3 *pflag.FlagSet, cmd *cobra.Command) {
	v3.VisitAll(func(f *pflag.Flag) {
		forOutput := slices.Contains([]string{"write-out", "hex"}, f.Name)
		if (a.etcdctlV3 || !forOutput) && cmd.Flags().Lookup(f.Name) == nil {
			global.AddFlag(f)
		}
	})
	if !a.etcdctlV3 {
		return
	}
	global.Lookup("output").Value = writeOut{&a.Output}
	a.Connection.InsecureDiscovery, global.Lookup("insecure-discovery").DefValue = true, "true"
	if cmd.Flags().ShorthandLookup("d") == nil {
		global.AddFlag(&pflag.Flag{Name: v3DiscoveryFlag, Shorthand: "d", Value: global.Lookup("discovery-srv").Value, Hidden: true})
	}
}

// finishV3Flags derives the settings of the connection that have no flag of their own.
func (a *App) finishV3Flags(global *pflag.FlagSet) {
	a.Connection.RequireTLS = !a.insecureTransport
	_, variable := lookupEnv("dial-timeout")
	a.Connection.AwaitStart = variable != "" || global.Changed("dial-timeout")
}
