package coordinate

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/servicelist"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

const machineHelp = `With --config, register all instances in a YAML, JSON or .toml file, or in the
*.yaml, *.yml, *.json and *.toml files of a directory, and check each of them
independently. Each needs a name and an address. An address such as ":8080" takes
its host from --advertise-host. The other fields are weight, tags, meta, ttl, check,
and the flags that begin with --check-, written with underscores:

  services:
    - name: web
      address: 10.0.0.5:8080
      check: http://localhost:8080/health
      check_failures: 3

On SIGHUP, register applies the changes in the file, and the other instances stay
listed. An invalid file changes nothing. Use --validate to test the file first.
To restart register without unlisting anything, kill it with SIGKILL and start it
again within the TTL. It then applies the changes too, by comparing the file with
its state in $XDG_STATE_HOME/witanctl or ~/.local/state/witanctl.`

// machine is one run of register --config.
type machine struct {
	app      *cli.App
	file     string
	validate bool
	host     advertiseHost

	stateFile string        // "" if there is no place for it
	applied   chan struct{} // says that an appliedWeight has changed
	client    *client.Client
	running   map[instanceKey]*runningInstance
	warned    map[string]bool // the directories that warnOfGuests has looked at since the file was loaded
}

// runningInstance is a goroutine that keeps an instance registered.
type runningInstance struct {
	definition
	instance *instance // belongs to the goroutine until done is closed
	cancel   context.CancelCauseFunc
	done     chan struct{}

	// appliedWeight is the weight in the file that the cluster has last been told. It lags while a change is pending.
	appliedWeight atomic.Int64
}

// bind adds the form with --config to register. It comes last, because that form handles SIGHUP itself.
func (m *machine) bind(cmd *cobra.Command, host *advertiseHost) {
	var ofOneInstance []*pflag.Flag
	cmd.Flags().VisitAll(func(f *pflag.Flag) { ofOneInstance = append(ofOneInstance, f) })
	host.bind(cmd)
	cmd.Flags().StringVar(&m.file, "config", "", "`path` of a YAML, JSON or TOML file with a list of instances, or of a directory of such files")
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
		if err := host.resolve(); err != nil {
			return err
		}
		m.host = *host
		return m.run(cmd.Context())
	}
}

func (m *machine) run(ctx context.Context) error {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // also while it waits for the members
	defer signal.Stop(hangups)
	definitions, err := m.load()
	if err != nil {
		return err
	}
	if m.validate {
		for _, d := range definitions {
			if !omitsHost.MatchString(d.address) {
				m.instance(d).warnOfDNS()
			}
		}
		if err := requireHosts(definitions); err != nil {
			m.app.Warnf("Warning: register would refuse the file with these settings: %v", err)
		}
		return m.app.Result(map[string]int{"instances": len(definitions)}, "%s is valid: %s", m.file, cli.Count(len(definitions), "instance"))
	}
	if err := m.connect(ctx, definitions); err != nil {
		return cli.UnlessInterrupted(ctx, err)
	}
	m.applied = make(chan struct{}, 1)
	m.resume(ctx, definitions)
	for {
		select {
		case <-hangups:
			if definitions, err := m.load(); err != nil {
				m.app.Warnf("The services stay as they are: %v", err)
			} else {
				m.apply(ctx, definitions)
			}
		case <-m.applied:
			m.saveState(false)
		case <-ctx.Done():
			for _, r := range m.running {
				<-r.done
			}
			m.saveState(true)
			return nil
		}
	}
}

// load reads --config. A file for many machines is validated where no host is known.
func (m *machine) load() ([]definition, error) {
	definitions, err := loadDefinitions(m.file, m.host)
	if err != nil || m.validate {
		return definitions, err
	}
	return definitions, requireHosts(definitions)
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

// resume starts the instances of the file, and applies what has changed in it since the last run.
func (m *machine) resume(ctx context.Context, definitions []definition) {
	state := m.loadState()
	last := map[instanceKey]int{}
	for _, e := range state.Instances {
		last[instanceKey{e.Dir, e.Address}] = e.Weight
	}
	m.running = map[instanceKey]*runningInstance{}
	m.warned = map[string]bool{}
	listings := map[string]*listing{}
	for _, d := range definitions {
		if listings[d.dir] == nil {
			listings[d.dir] = startListing(ctx, m.instance(d).registry)
		}
		listed := listings[d.dir]
		weight, known := last[d.instanceKey]
		delete(last, d.instanceKey)
		if !known {
			weight = *d.attributes.Weight
		}
		adopt := func(ctx context.Context, r *runningInstance) { r.adopt(listed.await(ctx), known && !state.Stopped) }
		m.running[d.instanceKey] = m.start(ctx, d, weight, adopt)
	}
	if state.Stopped { // the addresses may be another machine's by now
		clear(last)
	}
	for key := range last {
		err := recipe.Registry{Client: m.client, Dir: key.dir}.Deregister(ctx, key.address)
		if err != nil && ctx.Err() == nil {
			m.app.Warnf("%s has left the file, but stays in %s until it expires: %s", cli.Printable(key.address), cli.Printable(key.dir), cli.Message(err))
		}
	}
	m.saveState(false)
	m.app.Warnf("Applied %s: %d added, 0 changed, %d removed.", m.file, len(definitions), len(last))
}

// apply makes the running instances those of the file.
func (m *machine) apply(ctx context.Context, definitions []definition) {
	previous := m.running
	m.running = map[instanceKey]*runningInstance{}
	m.warned = map[string]bool{}
	var added, changed int
	for _, d := range definitions {
		old := previous[d.instanceKey]
		delete(previous, d.instanceKey)
		switch {
		case old == nil:
			added++
			m.running[d.instanceKey] = m.start(ctx, d, *d.attributes.Weight, func(context.Context, *runningInstance) {})
		case old.equal(d):
			m.running[d.instanceKey] = old
		default:
			changed++
			takeOver := func(_ context.Context, r *runningInstance) { r.takeOver(old) }
			m.running[d.instanceKey] = m.start(ctx, d, int(old.appliedWeight.Load()), takeOver)
		}
	}
	for _, removed := range previous {
		removed.cancel(nil)
	}
	for _, removed := range previous {
		<-removed.done // the next reload may add it again
	}
	m.saveState(false)
	m.app.Warnf("Applied %s: %d added, %d changed, %d removed.", m.file, added, changed, len(previous))
}

// start runs an instance. prepare takes over from its predecessor, whose file had lastWeight.
func (m *machine) start(ctx context.Context, d definition, lastWeight int, prepare func(context.Context, *runningInstance)) *runningInstance {
	ctx, cancel := context.WithCancelCause(ctx)
	in := m.instance(d)
	r := &runningInstance{definition: d, instance: in, cancel: cancel, done: make(chan struct{})}
	r.appliedWeight.Store(int64(lastWeight))
	in.warnOfDNS()
	isFirstOfService := !m.warned[d.dir]
	m.warned[d.dir] = true
	go func() {
		defer close(r.done)
		prepare(ctx, r)
		var beside sync.WaitGroup
		defer beside.Wait()
		if isFirstOfService {
			beside.Go(func() { in.warnOfGuests(ctx) })
		}
		if r.hasNewWeight() && !m.applyWeight(ctx, r) {
			beside.Go(func() {
				for ctxtime.Sleep(ctx, cli.RefusalInterval) {
					if m.applyWeight(ctx, r) {
						return
					}
				}
			})
		}
		in.persist(ctx)
	}()
	return r
}

func (r *runningInstance) hasNewWeight() bool {
	return r.appliedWeight.Load() != int64(*r.attributes.Weight)
}

// applyWeight sets the file's weight, because a registration cannot replace a weight of 0, or one that a drain holds
// back. It returns false if it must be repeated, as for an instance that has yet to register.
func (m *machine) applyWeight(ctx context.Context, r *runningInstance) (done bool) {
	weight := *r.attributes.Weight
	err := r.instance.registry.SetWeight(ctx, r.address, weight)
	if errors.Is(err, recipe.ErrNotListed) || ctx.Err() != nil {
		return false
	}
	if err != nil {
		m.app.Warnf("%s may keep its old weight: %s", r.label, cli.Message(err))
		return true
	}
	r.appliedWeight.Store(int64(weight))
	select {
	case m.applied <- struct{}{}:
	default:
	}
	return true
}

// takeOver ends the goroutine of an earlier definition, which leaves the instance as it is. A weight that was set by
// hand stays, unless the file has a new one.
func (r *runningInstance) takeOver(replaced *runningInstance) {
	replaced.cancel(recipe.ErrHandedOver)
	<-replaced.done
	r.instance.health = replaced.instance.health
	r.appliedWeight.Store(replaced.appliedWeight.Load())
	if !r.hasNewWeight() && *r.attributes.Weight == *replaced.attributes.Weight {
		r.instance.attributes.Weight = replaced.instance.attributes.Weight
	}
}

// listing is one read of a service, which a machine's instances of that service share.
type listing struct {
	done      chan struct{}
	instances []recipe.Instance
}

func startListing(ctx context.Context, registry recipe.Registry) *listing {
	l := &listing{done: make(chan struct{})}
	go func() {
		defer close(l.done)
		l.instances, _ = registry.Instances(ctx) // without the permission, each starts like a new instance
	}()
	return l
}

// await returns no instances if ctx ends first, so that a reload need not wait for the end of an outage.
func (l *listing) await(ctx context.Context) []recipe.Instance {
	select {
	case <-l.done:
		return l.instances
	case <-ctx.Done():
		return nil
	}
}

// adopt is takeOver for an instance that a killed run has left listed. isOwn says that the state has the instance.
func (r *runningInstance) adopt(listed []recipe.Instance, isOwn bool) {
	i := slices.IndexFunc(listed, func(in recipe.Instance) bool { return in.Address == r.address && in.API != service.V3 })
	if i < 0 {
		return
	}
	r.instance.health.listed = true
	_, membersRememberDrain := servicelist.NameOf(r.dir)
	if weight := listed[i].Weight; isOwn && !r.hasNewWeight() && (weight > 0 || !membersRememberDrain) {
		r.instance.attributes.Weight = &weight
	}
}

func (m *machine) instance(d definition) *instance {
	return &instance{
		app: m.app, registry: recipe.Registry{Client: m.client, Dir: d.dir, TTL: d.ttl},
		address: d.address, label: d.label, attributes: d.attributes, check: d.check,
	}
}
