package coordinate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/servicelist"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// instance is one run of register.
type instance struct {
	app      *cli.App
	command  child.Command
	registry recipe.Registry
	address  string
	label    string // names the instance in the log

	attributes recipe.Attributes // as given, and then as they were last listed

	check  healthCheck
	health health

	stopDelay time.Duration
}

// attributeFlags are --weight, --tag and --meta.
type attributeFlags struct {
	weight     int
	tags, meta []string
}

func (f *attributeFlags) bind(cmd *cobra.Command) {
	cmd.Flags().IntVar(&f.weight, "weight", service.DefaultWeight, "share of the traffic, from 0 (draining) to 255")
	cmd.Flags().StringSliceVar(&f.tags, "tag", nil, "tags, by which clients select instances; may be repeated")
	cmd.Flags().StringArrayVar(&f.meta, "meta", nil, "metadata, as `NAME=VALUE`; may be repeated")
}

// attributes checks the flags, so that a mistake is reported before the command starts.
func (f *attributeFlags) attributes(address string) (recipe.Attributes, error) {
	a := recipe.Attributes{Weight: &f.weight, Tags: f.tags, Meta: map[string]string{}}
	for _, pair := range f.meta {
		name, value, ok := strings.Cut(pair, "=")
		if !ok {
			return a, fmt.Errorf("--meta %.40q is not NAME=VALUE", pair)
		}
		a.Meta[name] = value
	}
	_, err := service.Instance{Address: address, Weight: f.weight, Tags: a.Tags, Meta: a.Meta}.Value()
	return a, err
}

func registerCommand(app *cli.App) *cobra.Command {
	in, ttl := &instance{app: app}, cli.TTL{Duration: recipe.DefaultTTL}
	var given attributeFlags
	var host advertiseHost
	cmd := &cobra.Command{
		Use:   "register {NAME ADDRESS [-- COMMAND [ARG...]] | --config PATH}",
		Short: "Register an instance of a service while it runs",
		Long: `Register ADDRESS in the v2 directory /services/NAME while the command runs, or
until interrupted. With --check, the address is listed only while the health check
passes. If the check or the command fails, "witanctl services NAME" shows the
instance as down, with the exit status, the HTTP status or the kind of error.

When interrupted, witanctl first removes the address and then stops the command.
Use --stop-delay to give load balancers time to notice the removal. Send the
signal only to witanctl (KillMode=mixed in systemd), because otherwise the command
receives it without that delay.

A weight that you set with "witanctl weight" applies until register exits. Weight 0
also outlasts a crash, and any weight outlasts a restart while the host is drained.
If the instance's name or address cannot be represented in DNS, register warns on
standard error and continues. See docs/services.md for the format of the key and
how to look up services.

If no member can be reached, register waits for one before it starts the command.
From then on, no error of witan's stops the command.

` + machineHelp,
		Example: `  witanctl register web 10.0.0.5:8080 --check http://localhost:8080/health -- ./web
  witanctl register db 10.0.0.6:5432 --check pg_isready
  witanctl register web 10.0.0.7:8080 --weight 3 --tag canary --meta version=1.4
  witanctl register --config /etc/witan/services.yaml`,
		Args: nameAnd(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(host.resolve(), in.check.validate(), in.check.loadRoots()); err != nil {
				return err
			}
			address := host.complete(args[1])
			host.completeCheck(&in.check)
			if in.stopDelay < 0 {
				return cli.Usagef("--stop-delay must not be negative")
			}
			if in.stopDelay > 0 && !in.command.Given() {
				return cli.Usagef("--stop-delay needs a command after --")
			}
			var err error
			if in.attributes, err = given.attributes(address); err != nil {
				return cli.Usagef("%v", err)
			}
			c, err := app.PatientClient(cmd.Context())
			if err != nil {
				return cli.UnlessInterrupted(cmd.Context(), err)
			}
			in.registry, in.address, in.label = newRegistry(c, args[0]), address, address
			in.registry.TTL = ttl.Duration
			in.warnOfDNS()
			go in.warnOfGuests(cmd.Context()) // a cluster that is down must not hold up the command
			return in.run(cmd.Context())
		},
	}
	in.command.Bind(cmd)
	given.bind(cmd)
	cmd.Flags().Var(&ttl, "ttl", "time after which the registration of a dead instance expires")
	in.check.bind(cmd)
	cmd.Flags().DurationVar(&in.stopDelay, "stop-delay", 0, "time between removing the address and stopping the command")
	(&machine{app: app}).bind(cmd, &host)
	return cmd
}

// warnOfDNS says what a client of DNS will miss. It does not know whether the cluster serves DNS.
func (in *instance) warnOfDNS() {
	name, inside := strings.CutPrefix(in.registry.Dir, service.Dir+"/")
	listed := service.Instance{Address: in.address}
	listed.Host, listed.Port = service.SplitAddress(strings.TrimSpace(in.address))
	switch gap := (service.Service{Name: name, Instances: []service.Instance{listed}}).DNSGap(); {
	case !inside:
		in.app.Warnf("Warning: %s has no name in DNS, because it is not below %s.", cli.Printable(in.registry.Dir), service.Dir)
	case service.CheckName(name) != nil:
		in.app.Warnf("Warning: %s is no service, in DNS or elsewhere: a name has no slash, and does not begin with '_'.", cli.Printable(in.registry.Dir))
	case gap != "":
		in.app.Warnf("Warning: %s.", gap)
	case net.ParseIP(listed.Host).IsUnspecified():
		in.app.Warnf("Warning: other machines cannot reach %s; register an address of this machine.", listed.Host)
	}
}

// warnOfGuests says that the key may not count, because v2 is less guarded than v3.
func (in *instance) warnOfGuests(ctx context.Context) {
	name, ok := servicelist.NameOf(in.registry.Dir)
	if !ok {
		return
	}
	// Without a user of v3, the list is denied where --unprotected-api=v2 allows the write.
	l, err := servicelist.Get(ctx, in.registry.Client, name)
	if rejected, ok := errors.AsType[*client.Error](err); ok {
		if open, ok := service.OpenV2In(rejected.Cause); ok {
			in.app.Warnf("Warning: the instance is left out: %s.", cli.Printable(open.Explanation()))
			return
		}
	}
	switch {
	case errors.Is(err, client.ErrUnauthorized):
		in.app.Warnf("Warning: cannot check that the instance is listed: %s", cli.Message(err))
	case err == nil && l.Unified() && !l.Counts(service.V2):
		in.app.Warnf(`Warning: register writes a key of v2. The cluster keeps services in v3, so the instance is left out if anybody may write that key. ` +
			`Remove --unprotected-api=v2, or restrict the role guest; "witanctl doctor" names the cause.`)
	}
}

func (in *instance) run(ctx context.Context) error {
	if !in.command.Given() {
		return in.keepListed(ctx)
	}
	if err := in.checkAccess(ctx); err != nil || ctx.Err() != nil {
		return cli.UnlessInterrupted(ctx, err)
	}
	p, err := in.command.Start(in.app, in.app.Stdin, os.Environ(), nil)
	if err != nil {
		return err
	}
	alive, cancel := context.WithCancelCause(ctx)
	go func() { cancel(commandFailure(p.Wait())) }()
	in.persist(alive)
	if in.stopDelay > 0 && ctx.Err() != nil {
		in.app.Warnf("Stopping %s in %s.", cli.Printable(in.command.Argv[0]), in.stopDelay)
		select {
		case <-time.After(in.stopDelay):
		case <-p.Done():
		}
	}
	in.command.Await(ctx, in.app, p)
	return p.Wait()
}

// checkAccess returns an error that would keep the instance from ever being listed. An outage is none.
func (in *instance) checkAccess(ctx context.Context) error {
	ctx, cancel := in.app.Bounded(ctx)
	defer cancel()
	if err := in.registry.CheckAccess(ctx, in.address); !cli.IsUnreachable(err) {
		return err
	}
	return nil
}

// persist is keepListed that outlasts every error, because the instance serves whatever witan says.
func (in *instance) persist(ctx context.Context) {
	const repeatAfter = 30 * time.Second
	var warned time.Time
	for {
		err := in.keepListed(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil && time.Since(warned) >= repeatAfter {
			warned = time.Now()
			in.app.Warnf("%s cannot be registered: %s; trying again", in.label, cli.Message(err))
		}
		if !ctxtime.Sleep(ctx, cli.RefusalInterval) {
			return
		}
	}
}

// commandFailure returns a *recipe.DownError for the result of a command that has failed, and else nil.
func commandFailure(result error) error {
	if result == nil {
		return nil
	}
	return &recipe.DownError{Reason: fmt.Sprint("command failed: exit status ", cli.ExitCode(result))}
}

// keepListed registers the address whenever it is healthy, until ctx ends. If the cause of that is a
// *recipe.DownError, the instance stays visible as down.
func (in *instance) keepListed(ctx context.Context) (err error) {
	if in.check.target == "" {
		in.attributes, err = in.registry.RegisterWith(ctx, in.address, in.attributes)
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var checking sync.WaitGroup
	defer checking.Wait()
	defer cancel()
	results := make(chan *recipe.DownError)
	checking.Go(func() { in.check.repeat(ctx, in.app, in.label, &in.health, results) })
	in.attributes, err = in.registry.RegisterChecked(ctx, in.address, in.attributes, results)
	return err
}
