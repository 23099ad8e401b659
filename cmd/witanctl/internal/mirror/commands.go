package mirror

import (
	"cmp"
	"context"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// Hints name the global flags; each side has its own.
var (
	sourceFlags      = strings.NewReplacer("--endpoints", "--from", "--ca-file", "--from-ca-file", "--username", "--from-username")
	destinationFlags = strings.NewReplacer("--endpoints", "--to")
)

// listTimeout is the least time that a server gets to answer: etcd builds a
// listing as a whole before it sends anything.
const listTimeout = time.Minute

// Commands returns mirror and migrate.
func Commands(app *cli.App) []*cobra.Command {
	mirror := &cobra.Command{
		Use:   "mirror --from URLS [PREFIX]",
		Short: "Copy a tree from another v2 cluster, once or continuously",
		Long: `Make PREFIX (default /) at the destination equal to PREFIX at the source, with
directories and TTLs. Each side may be witan or etcd with its v2 API.

The global flags are for the destination, the --from flags for the source. Only
the endpoints that you name are used. See docs/migrate.md.`,
		Example: `  witanctl mirror --from http://main:2379 --to http://standby:2379 --follow --state-key /_mirror
  witanctl mirror --from http://main:2379 --to-prefix /copy/app /app
  witanctl mirror --from http://main:2379 --verify`,
	}
	bind(mirror, app, &options{})

	migrate := &cobra.Command{
		Use:   "migrate --from URLS [PREFIX]",
		Short: "Move from etcd: copy a tree and say when clients can switch",
		Long: `Copy as mirror does, then compare both sides and print the source index at which
it is safe to switch. With --follow that is done whenever the source is quiet.

To switch: stop the writers, wait for "Safe to switch", end this command, and
start the clients on the destination. See docs/migrate.md.`,
		Example: `  witanctl migrate --from http://etcd:2379 --to http://witan:2379 --follow --state-file migrate.json`,
	}
	o := &options{migrate: true}
	bind(migrate, app, o)
	migrate.Flags().DurationVar(&o.untilQuiet, "until-quiet", 0, "with --follow: end when the source has not changed for this long and the switch is safe")
	return []*cobra.Command{mirror, migrate}
}

// bind gives a command the flags and the action that both have.
func bind(cmd *cobra.Command, app *cli.App, o *options) {
	var from cli.Connection
	var toPrefix string
	var toEndpoints []string
	flags := cmd.Flags()
	flags.StringSliceVar(&from.Endpoints, "from", nil, "client `URLs` of the source")
	flags.StringVar(&from.Username, "from-username", "", "`user[:password]` at the source")
	flags.StringVar(&from.PasswordFile, "from-password-file", "", "`file` with that user's password")
	flags.StringVar(&from.CAFile, "from-ca-file", "", "`file` with the certificate authorities of the source")
	flags.StringVar(&from.CertFile, "from-cert-file", "", "`file` with the client certificate for the source")
	flags.StringVar(&from.KeyFile, "from-key-file", "", "`file` with the private key of that certificate")
	flags.StringSliceVar(&toEndpoints, "to", nil, "client `URLs` of the destination (default --endpoints)")
	flags.StringVar(&toPrefix, "to-prefix", "", "the `key` that PREFIX becomes at the destination (default PREFIX)")
	flags.BoolVarP(&o.follow, "follow", "f", false, "keep copying changes until interrupted")
	flags.BoolVar(&o.verifyOnly, "verify", false, "only list the differences; exit with 1 if there are any")
	flags.BoolVar(&o.overwrite, "overwrite", false, "allow changing and removing what the destination already has")
	flags.StringVar(&o.stateFile, "state-file", "", "keep the position in this `file`, and resume from it")
	flags.StringVar(&o.stateKey, "state-key", "", "keep the position in this `key` of the destination, and resume from it")
	_ = cmd.MarkFlagRequired("from") // it is defined
	cmd.MarkFlagsMutuallyExclusive("state-file", "state-key")
	cmd.MarkFlagsMutuallyExclusive("follow", "verify")
	cmd.Args = cobra.MaximumNArgs(1)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		m := &mirror{options: *o, app: app, progress: app.Progress(), warned: map[string]bool{}}
		m.source = side{name: "source", flags: sourceFlags, prefix: client.CleanKey(path.Join(args...))}
		m.destination = side{name: "destination", flags: destinationFlags, prefix: client.CleanKey(cmp.Or(toPrefix, m.source.prefix))}
		to := app.Connection
		if len(toEndpoints) > 0 {
			to.Endpoints, to.DiscoverySRV = toEndpoints, ""
		}
		from.Timeout, from.Debug = to.Timeout, to.Debug
		if err := m.checkFlags(from); err != nil {
			return err
		}
		if err := m.source.connect(cmd.Context(), app, from); err != nil {
			return err
		}
		if err := m.destination.connect(cmd.Context(), app, to); err != nil {
			return err
		}
		return m.run(cmd.Context())
	}
}

func (m *mirror) checkFlags(from cli.Connection) error {
	if m.stateKey != "" {
		m.stateKey = client.CleanKey(m.stateKey)
	}
	switch prefix := m.destination.prefix; {
	case len(from.Endpoints) == 0:
		return cli.Usagef("--from needs the URL of the source")
	case m.untilQuiet < 0 || m.untilQuiet > 0 && !m.follow:
		return cli.Usagef("--until-quiet needs --follow and a positive duration")
	case m.stateKey != "" && (treefile.Within(prefix, m.stateKey) || treefile.Within(m.stateKey, prefix) && path.Dir(m.stateKey) != "/"):
		return cli.Usagef("--state-key must be outside the copied tree or directly below /, such as /_mirror")
	}
	return nil
}

func (s *side) connect(ctx context.Context, app *cli.App, c cli.Connection) error {
	c.NoSync = true // an advertised URL such as localhost:2379 could lead to the other side
	config, err := c.Config(ctx, app)
	if err == nil {
		config.Timeout = max(config.Timeout, listTimeout)
		s.client, err = client.New(config)
	}
	return s.wrap(err)
}
