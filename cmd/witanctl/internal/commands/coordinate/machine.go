package coordinate

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

const machineHelp = `With --config, register all instances in a YAML, JSON or .toml file, and check each
of them independently. Each needs a name and an address. The other fields are
weight, tags, meta, ttl, check, and the flags that begin with --check-, written with
underscores:

  services:
    - name: web
      address: 10.0.0.5:8080
      check: http://localhost:8080/health
      check_failures: 3

On SIGHUP, register applies the changes in the file, and the other instances stay
listed. An invalid file changes nothing. Use --validate to test the file first.`

// machine is one run of register --config.
type machine struct {
	app      *cli.App
	file     string
	validate bool

	client  *client.Client
	running map[instanceKey]*runningInstance
}

// runningInstance is a goroutine that keeps an instance registered.
type runningInstance struct {
	definition
	instance *instance // belongs to the goroutine until done is closed
	cancel   context.CancelCauseFunc
	done     chan struct{}
}

// bind adds the form with --config to register. It comes last, because that form handles SIGHUP itself.
func (m *machine) bind(cmd *cobra.Command) {
	var ofOneInstance []*pflag.Flag
	cmd.Flags().VisitAll(func(f *pflag.Flag) { ofOneInstance = append(ofOneInstance, f) })
	cmd.Flags().StringVar(&m.file, "config", "", "YAML, JSON or TOML `file` with a list of instances")
	cmd.Flags().BoolVar(&m.validate, "validate", false, "only check the file of --config, without connecting")
	checkArgs, registerOne := cmd.Args, cmd.RunE
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case m.file == "" && m.validate:
			return errors.New("--validate needs --config")
		case m.file == "":
			return checkArgs(cmd, args)
		case len(args) > 0:
			return errors.New("--config takes no name, address or command")
		}
		for _, f := range ofOneInstance {
			if f.Changed {
				return errors.New("--" + f.Name + " cannot be used with --config, whose file describes each instance")
			}
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if m.file == "" {
			return registerOne(cmd, args)
		}
		return m.run(cmd.Context())
	}
}

func (m *machine) run(ctx context.Context) error {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // also while it waits for the members
	defer signal.Stop(hangups)
	definitions, err := loadDefinitions(m.file)
	if err != nil {
		return err
	}
	if m.validate {
		for _, d := range definitions {
			m.instance(d).warnOfDNS()
		}
		return m.app.Result(map[string]int{"instances": len(definitions)}, "%s is valid: %s", m.file, cli.Count(len(definitions), "instance"))
	}
	if err := m.connect(ctx, definitions); err != nil {
		return cli.UnlessInterrupted(ctx, err)
	}
	m.running = map[instanceKey]*runningInstance{}
	m.apply(ctx, definitions)
	for {
		select {
		case <-hangups:
			if definitions, err := loadDefinitions(m.file); err != nil {
				m.app.Warnf("The services stay as they are: %v", err)
			} else {
				m.apply(ctx, definitions)
			}
		case <-ctx.Done():
			for _, r := range m.running {
				<-r.done
			}
			return nil
		}
	}
}

// connect fails for a wrong password or certificate. A missing permission concerns only its own instance.
func (m *machine) connect(ctx context.Context, definitions []definition) (err error) {
	if m.client, err = m.app.PatientClient(ctx); err != nil || len(definitions) == 0 {
		return err
	}
	err = m.instance(definitions[0]).checkAccess(ctx)
	if _, responded := errors.AsType[*client.Error](err); responded && !cli.IsLoginRefused(err) {
		return nil
	}
	return err
}

// apply makes the running instances those of the file.
func (m *machine) apply(ctx context.Context, definitions []definition) {
	previous := m.running
	m.running = map[instanceKey]*runningInstance{}
	var added, changed int
	for _, d := range definitions {
		old := previous[d.instanceKey]
		delete(previous, d.instanceKey)
		switch {
		case old == nil:
			added++
			m.running[d.instanceKey] = m.start(ctx, d, nil)
		case old.equal(d):
			m.running[d.instanceKey] = old
		default:
			changed++
			m.running[d.instanceKey] = m.start(ctx, d, old)
		}
	}
	for _, removed := range previous {
		removed.cancel(nil)
	}
	for _, removed := range previous {
		<-removed.done // the next reload may add it again
	}
	m.app.Warnf("Applied %s: %d added, %d changed, %d removed.", m.file, added, changed, len(previous))
}

// start runs an instance, after the one that it replaces, if any, has ended.
func (m *machine) start(ctx context.Context, d definition, replaced *runningInstance) *runningInstance {
	ctx, cancel := context.WithCancelCause(ctx)
	in := m.instance(d)
	r := &runningInstance{definition: d, instance: in, cancel: cancel, done: make(chan struct{})}
	in.warnOfDNS()
	go func() {
		defer close(r.done)
		if replaced != nil {
			r.takeOver(ctx, replaced)
		}
		var warning sync.WaitGroup
		defer warning.Wait()
		warning.Go(func() { in.warnOfGuests(ctx) })
		in.persist(ctx)
	}()
	return r
}

// takeOver ends the goroutine of an earlier definition, which leaves the instance as it is. A weight that was set by
// hand stays, unless the file has a new one.
func (r *runningInstance) takeOver(ctx context.Context, replaced *runningInstance) {
	replaced.cancel(recipe.ErrHandedOver)
	<-replaced.done
	in, weight := r.instance, *r.attributes.Weight
	in.health = replaced.instance.health
	if weight == *replaced.attributes.Weight {
		in.attributes.Weight = replaced.instance.attributes.Weight
		return
	}
	// A registration could not raise a weight of 0, or tell it to the drain of the host.
	err := in.registry.SetWeight(ctx, in.address, weight)
	if err != nil && !errors.Is(err, recipe.ErrNotListed) && ctx.Err() == nil {
		in.app.Warnf("%s may keep its old weight: %s", in.label, cli.Message(err))
	}
}

func (m *machine) instance(d definition) *instance {
	return &instance{
		app: m.app, registry: recipe.Registry{Client: m.client, Dir: d.dir, TTL: d.ttl},
		address: d.address, label: d.label, attributes: d.attributes, check: d.check,
	}
}
