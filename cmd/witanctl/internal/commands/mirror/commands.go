package mirror

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/util/localpath"
	"github.com/witan-kv/witan/internal/v2key"
	"github.com/witan-kv/witan/openapi/client"
)

// Hints name the global flags; each side has its own.
var (
	sourceRole = role{"source", strings.NewReplacer(
		"--endpoints", "--from", "--ca-file", "--from-ca-file", "--username", "--from-username", "--user", "--from-username")}
	destinationRole = role{"destination", strings.NewReplacer("--endpoints", "--to")}
)

// Commands returns mirror, migrate and make-mirror.
func Commands(app *cli.App) []*cobra.Command {
	mirror := &cobra.Command{
		Use:   "mirror --from URLS [PREFIX]",
		Short: "Copy keys from another cluster, once or continuously",
		Long: `Make PREFIX (default /) at the destination identical to PREFIX at the source,
including directories and TTLs. Each side can be witan or etcd.

With --api 3, copy the v3 keys that begin with PREFIX (default all), with their
leases. With --to-api 3, copy v2 keys to v3 keys.

If the source was restored, recovered or wiped, and the destination has newer
changes, the mirror stops with an error. To detect this across restarts of the
mirror, save its position with --state-file or --state-key.

The global flags apply to the destination, and the --from flags to the source.
Only the endpoints that you list are used. See docs/migrate.md.`,
		Example: `  witanctl mirror --from http://main:2379 --to http://standby:2379 --follow --state-key /_mirror
  witanctl mirror --from http://main:2379 --to-prefix /copy/app /app
  witanctl mirror --from http://main:2379 --verify
  witanctl mirror --api 3 --from http://main:2379 --to http://standby:2379 --follow /app/`,
	}
	bind(mirror, app, &options{})

	migrate := &cobra.Command{
		Use:   "migrate --from URLS [PREFIX]",
		Short: "Migrate from etcd: copy keys and report when clients can switch",
		Long: `Copy keys as "witanctl mirror" does. Then compare both clusters, and print the
source index or revision at which it is safe to switch clients. With --follow, the
comparison is repeated whenever the source stops changing.

Switching is not safe while the destination is missing users, roles, or keys from
the other API, or while new in-order keys would sort before the copied ones. The
report lists these losses, and any other differences that clients will notice. If
you choose an API, for example with --api, only losses in that API make the
command fail.

Without --follow, exit status 0 means only that the copy is complete. A script
that switches clients should therefore use --follow --until-quiet.

To switch, stop all clients that write, wait for "Safe to switch", stop this
command, and start the clients against the destination. After that message,
migrate copies no expiry, and fails rather than change a key that a client of the
destination has changed. A full copy then needs --overwrite. See docs/migrate.md.`,
		Example: `  witanctl migrate --from http://etcd:2379 --to http://witan:2379 --follow --state-file migrate.json
  witanctl migrate --api 3 --from http://etcd:2379 --to http://witan:2379 --follow --state-file migrate-v3.json
  witanctl migrate --to-api 3 --from http://witan:2379 --to http://witan:2379 /app`,
	}
	o := &options{migrate: true}
	bind(migrate, app, o)
	migrate.Flags().DurationVar(&o.untilQuiet, "until-quiet", 0, "with --follow: exit once the source has been unchanged for this long and the comparison shows whether switching is safe or would lose data")
	migrate.Flags().StringSliceVar(&o.accept, "accept", nil, "`kinds` of data loss to accept when deciding whether switching is safe: "+strings.Join(lossKinds, ", "))
	return []*cobra.Command{cli.BothAPIs(mirror), cli.BothAPIs(migrate), makeMirrorCommand(app)}
}

// bind gives a command the flags and the action that both have.
func bind(cmd *cobra.Command, app *cli.App, o *options) {
	var from cli.Connection
	var toPrefix string
	var toEndpoints []string
	var toAPI cli.API
	flags := cmd.Flags()
	flags.StringSliceVar(&from.Endpoints, "from", nil, "client `URLs` of the source")
	flags.StringVar(&from.Username, "from-username", "", "`user[:password]` at the source")
	flags.StringVar(&from.PasswordFile, "from-password-file", "", "`file` with the password for --from-username")
	flags.StringVar(&from.CAFile, "from-ca-file", "", "`file` with the certificate authorities of the source")
	flags.StringVar(&from.CertFile, "from-cert-file", "", "`file` with the client certificate for the source")
	flags.StringVar(&from.KeyFile, "from-key-file", "", "`file` with the private key for --from-cert-file")
	flags.StringSliceVar(&toEndpoints, "to", nil, "client `URLs` of the destination (default --endpoints)")
	flags.StringVar(&toPrefix, "to-prefix", "", "the `key` that PREFIX becomes at the destination (default PREFIX)")
	flags.Var(&toAPI, "to-api", "the API of the destination, 2 or 3 (default --api)")
	flags.BoolVar(&o.noLeases, "no-leases", false, "with --api 3: copy keys without their leases")
	flags.BoolVarP(&o.follow, "follow", "f", false, "keep copying changes until interrupted")
	flags.BoolVar(&o.verifyOnly, "verify", false, "only list the differences; exit with status 1 if there are any")
	flags.BoolVar(&o.overwrite, "overwrite", false, "allow existing keys at the destination to be changed or removed")
	flags.StringVar(&o.stateFile, "state-file", "", "save the mirror's position in this `file`, and resume from it")
	flags.StringVar(&o.stateKey, "state-key", "", "save the mirror's position in this `key` at the destination, and resume from it")
	_ = cmd.MarkFlagRequired("from") // it is defined
	cmd.MarkFlagsMutuallyExclusive("state-file", "state-key")
	cmd.MarkFlagsMutuallyExclusive("follow", "verify")
	cmd.Args = cobra.MaximumNArgs(1)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c := &copier{options: *o, app: app, progress: app.Progress()}
		c.fromV3, c.toV3 = app.V3(), cmp.Or(toAPI, app.API) == 3
		if err := c.checkFlags(from); err != nil {
			return err
		}
		if c.follow {
			app.KeepRunning()
		}
		to := app.Connection
		if len(toEndpoints) > 0 {
			to.Endpoints, to.DiscoverySRV = toEndpoints, ""
		}
		from, prefix := withTiming(from, to), strings.Join(args, "")
		if err := cmp.Or(v2key.CheckWrite(cmp.Or(toPrefix, prefix)), v2key.CheckWrite(c.stateKey)); err != nil && !c.toV3 {
			return err
		}
		if !c.fromV3 {
			prefix = client.CleanKey(prefix)
			if toPrefix = cmp.Or(toPrefix, prefix); !c.toV3 {
				toPrefix = client.CleanKey(toPrefix)
			}
		} else if !flags.Changed("to-prefix") { // "" is a prefix too
			toPrefix = prefix
		}
		if c.migrate { // it connects repeatedly
			for _, side := range []*cli.Connection{&from, &to} {
				if err := side.RememberPassword(cmd.Context(), app); err != nil {
					return err
				}
			}
			c.survey = newSurvey(c, from, to, prefix, toPrefix)
			defer c.survey.close()
		}
		if c.fromV3 {
			e := &v3ends{copier: c, source: &v3side{role: sourceRole, prefix: prefix}, destination: &v3side{role: destinationRole, prefix: toPrefix}}
			return e.connectAndRun(cmd.Context(), from, to)
		}
		e := &v2ends{copier: c, source: &v2side{role: sourceRole, prefix: prefix}}
		if err := e.setDestination(toPrefix); err != nil {
			return err
		}
		return e.connectAndRun(cmd.Context(), from, to)
	}
}

// withTiming returns c with those of the global flags that hold for both sides.
func withTiming(c, global cli.Connection) cli.Connection {
	c.Timeout, c.Debug, c.AwaitStart = global.Timeout, global.Debug, global.AwaitStart
	c.KeepAliveTime, c.KeepAliveTimeout = global.KeepAliveTime, global.KeepAliveTimeout
	return c
}

func (c *copier) checkFlags(from cli.Connection) error {
	for _, kind := range c.accept {
		if !slices.Contains(lossKinds, kind) {
			return cli.Usagef("--accept: %q is none of %s", kind, strings.Join(lossKinds, ", "))
		}
	}
	if err := localpath.Check(c.stateFile); err != nil {
		return cli.Usagef("--state-file: %v", err)
	}
	switch {
	case strings.TrimSpace(strings.Join(from.Endpoints, "")) == "":
		return cli.Usagef("--from needs the URL of the source")
	case c.untilQuiet < 0 || c.untilQuiet > 0 && !c.follow:
		return cli.Usagef("--until-quiet needs --follow and a positive duration")
	case c.fromV3 && !c.toV3:
		return cli.Usagef("the keys of v3 cannot be copied into v2; leave out --to-api 2")
	case c.noLeases && !c.fromV3:
		return cli.Usagef("--no-leases needs --api 3")
	}
	return nil
}

// setDestination chooses where the tree goes, and checks --state-key against that.
func (m *v2ends) setDestination(prefix string) error {
	if m.toV3 {
		m.destination = newV3Tree(m.copier, prefix)
		return nil
	}
	if m.stateKey != "" {
		m.stateKey = client.CleanKey(m.stateKey)
		if treefile.Within(prefix, m.stateKey) || treefile.Within(m.stateKey, prefix) && path.Dir(m.stateKey) != "/" {
			return cli.Usagef("--state-key must be outside the copied tree or directly below /, such as /_mirror")
		}
	}
	m.destination = &v2side{role: destinationRole, prefix: prefix}
	return nil
}
