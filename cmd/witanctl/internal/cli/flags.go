package cli

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

const defaultEndpoints = "http://127.0.0.1:2379,http://127.0.0.1:4001"

// flagAliases returns the other names of a global flag in etcdctl v2 and v3.
func flagAliases(name string) []string {
	return map[string][]string{
		"endpoints":     {"endpoint", "peers"},
		"ca-file":       {"cacert"},
		"cert-file":     {"cert"},
		"key-file":      {"key"},
		"username":      {"user"},
		"timeout":       {"dial-timeout"},
		"total-timeout": {"command-timeout"},
	}[name]
}

// flagNames returns the name of a global flag, followed by its aliases.
func flagNames(name string) []string { return append([]string{name}, flagAliases(name)...) }

// BindFlags defines the global flags.
func (a *App) BindFlags(flags *pflag.FlagSet) {
	c := &a.Connection
	a.API, a.Output = 2, FormatSimple
	flags.Var(&a.API, "api", "API to use, 2 or 3; also set by WITANCTL_API, or by ETCDCTL_API if the program is run as etcdctl")
	if a.DefaultV3 {
		flags.Lookup("api").DefValue = "3"
	}
	flags.VarP(&a.Output, "output", "o", "output format: simple, extended, json or table")
	flags.StringSliceVarP(&c.Endpoints, "endpoints", "C", nil, "client `URLs` of members, separated by commas (default "+defaultEndpoints+")")
	flags.StringVarP(&c.DiscoverySRV, "discovery-srv", "D", "", "find the endpoints in the SRV records of this `domain`")
	flags.BoolVar(&c.InsecureDiscovery, "insecure-discovery", false, "trust SRV records: accept endpoints without TLS, and certificates that lack the domain")
	flags.BoolVar(&c.NoSync, "no-sync", false, "use only the given endpoints, not those that the members advertise")
	flags.StringVar(&c.CAFile, "ca-file", "", "trust the certificate authorities in this `file`")
	flags.StringVar(&c.CertFile, "cert-file", "", "present the client certificate in this `file`")
	flags.StringVar(&c.KeyFile, "key-file", "", "`file` with the private key of the client certificate")
	flags.StringVar(&c.ClusterKey, "cluster-key", "", "authenticate as root with the cluster key in this `file`; no password or --ca-file is needed")
	flags.StringVarP(&c.Username, "username", "u", "", "authenticate as `user[:password]`; prompts for the password if you omit it")
	flags.StringVar(&c.PasswordFile, "password-file", "", "read the user's password from this `file`")
	flags.DurationVar(&c.Timeout, "timeout", 2*time.Second, "how long to wait for one endpoint before trying the next")
	flags.DurationVar(&a.TotalTimeout, "total-timeout", 5*time.Second, "timeout for the whole command, across all endpoints; commands that wait or work on a tree are exempt, and the default does not apply to changes to members, users and roles")
	flags.BoolVar(&c.Debug, "debug", false, "print each request as a curl command on standard error")

	var aliases []*pflag.Flag
	flags.VisitAll(func(f *pflag.Flag) {
		for _, name := range flagAliases(f.Name) {
			aliases = append(aliases, &pflag.Flag{Name: name, Value: f.Value, Hidden: true})
		}
	})
	for _, alias := range aliases {
		flags.AddFlag(alias)
	}
}

// applyEnvironment sets the global flags that are not on the command line from
// their variables.
func applyEnvironment(flags *pflag.FlagSet) (err error) {
	flags.VisitAll(func(f *pflag.Flag) {
		names := flagNames(f.Name)
		if f.Hidden || slices.ContainsFunc(names, flags.Changed) || !hasVariable(flags, f.Name) {
			return
		}
		if variable, value := lookupEnv(names...); value != "" {
			if invalid := f.Value.Set(value); invalid != nil {
				err = Usagef("%s: %w", variable, invalid)
			}
		}
	})
	return err
}

// hasVariable reports whether applyEnvironment may set a flag.
func hasVariable(flags *pflag.FlagSet, name string) bool {
	switch name {
	case "api", "password": // dispatch and credentials read theirs
		return false
	case "username", "auth-jwt-token", "cert-file", "key-file": // they would win over the key
		return !flags.Changed("cluster-key")
	case "discovery-srv":
		return !flags.Changed(v3DiscoveryFlag)
	case "output", "write-out":
		return !flags.Changed("output") && !flags.Changed("write-out")
	}
	return true
}

// Given reports whether a global flag is set on the command line or by its variable.
func Given(flags *pflag.FlagSet, name string) bool {
	return GivenAs(flags, flagNames(name)...)
}

// GivenAs is Given for exactly these spellings.
func GivenAs(flags *pflag.FlagSet, names ...string) bool {
	_, value := lookupEnv(names...)
	return value != "" || slices.ContainsFunc(names, flags.Changed)
}

// lookupEnv returns the first variable that is set for one of the flag names.
func lookupEnv(names ...string) (variable, value string) {
	for _, prefix := range []string{"WITANCTL_", "ETCDCTL_"} {
		for _, name := range names {
			variable = prefix + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
			if value = getenv(variable); value != "" {
				return variable, value
			}
		}
	}
	return "", ""
}

// getenv allows for an environment file from Windows, which leaves a byte order
// mark before the first name, and a carriage return after each value.
func getenv(variable string) string {
	return strings.TrimRight(cmp.Or(os.Getenv(variable), os.Getenv("\ufeff"+variable)), "\r")
}
