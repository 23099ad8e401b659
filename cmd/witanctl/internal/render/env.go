package render

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
)

// envRun is one run of the command env.
type envRun struct {
	app     *cli.App
	command child.Command

	dir, namePrefix string
	once, pristine  bool
	allowMissing    bool
	signal          syscall.Signal // 0 to restart
	delay           time.Duration
}

func envCommand(app *cli.App) *cobra.Command {
	e := &envRun{app: app}
	var signal string
	cmd := &cobra.Command{
		Use:   "env PREFIX [-- COMMAND [ARG...]]",
		Short: "Run a command with keys as environment variables",
		Long: `Run a command with a variable for each key below PREFIX: PREFIX/db/host becomes
DB_HOST. Restart it when the variables change, and exit as it does. If PREFIX is
removed, the command keeps running. Without a command, print the variables for a
shell.`,
		Example: `  witanctl env /app -- ./server
  eval "$(witanctl env /app --name-prefix APP_)"
  witanctl v3 env /app -- ./server`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			e.dir, e.signal = args[0], child.SignalNumber("SIG"+strings.TrimPrefix(strings.ToUpper(signal), "SIG"))
			if signal != "" && e.signal == 0 {
				return cli.Usagef("--signal: %q is not the name of a signal, such as HUP or USR1", signal)
			}
			return e.run(cmd.Context())
		},
	}
	e.command.Bind(cmd)
	f := cmd.Flags()
	f.StringVar(&e.namePrefix, "name-prefix", "", "text before each name, so that no key can set PATH or LD_PRELOAD")
	f.BoolVar(&e.pristine, "pristine", false, "pass on none of witanctl's own variables")
	f.BoolVar(&e.allowMissing, "allow-missing", false, "restart without variables when PREFIX is removed")
	f.BoolVar(&e.once, "once", false, "ignore changes")
	f.StringVar(&signal, "signal", "", "send this signal instead of restarting; the command keeps its old variables")
	f.DurationVar(&e.delay, "delay", defaultDelay, "time to collect further changes before restarting")
	cmd.MarkFlagsMutuallyExclusive("once", "signal")
	return cmd
}

func (e *envRun) run(ctx context.Context) error {
	space, err := kvclient.Open(ctx, e.app)
	if err != nil {
		return err
	}
	defer space.Close()
	keys := newSource(space, e.app.Warnf, e.dir, "")
	s, err := keys.read(ctx)
	if err != nil {
		return err
	}
	vars, err := newVariables(e.namePrefix, s.values)
	if err != nil {
		return fmt.Errorf("%s: %w", e.dir, err)
	}
	if len(vars) == 0 {
		e.app.Warnf("there are no keys below %s", e.dir)
	}
	otherapi.AfterRead(ctx, e.app, len(vars) > 0, otherapi.Rendered(e.dir))
	if !e.command.Given() {
		return e.app.Result(vars, "%s", vars.script(cli.IsTerminal(e.app.Stdout)))
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	changes := make(chan variables)
	if !e.once {
		go e.follow(ctx, keys, vars, changes)
	}
	return e.supervise(ctx, vars, changes)
}

// follow sends the variables whenever they differ from the last ones.
func (e *envRun) follow(ctx context.Context, keys *source, last variables, changes chan<- variables) {
	f := follower{
		read: keys.read,
		use: func(ctx context.Context, s *snapshot) error {
			vars, err := newVariables(e.namePrefix, s.values)
			if err != nil || maps.Equal(vars, last) {
				return err
			}
			if !s.found && !e.allowMissing {
				return errors.New("it does not exist any more")
			}
			select {
			case changes <- vars:
				last = vars
			case <-ctx.Done():
			}
			return nil
		},
		warn:  func(err error) { e.app.Warnf("%s: %s; the command keeps its variables", e.dir, cli.Message(err)) },
		delay: e.delay,
	}
	f.run(ctx)
}

// supervise runs the command until it exits by itself or ctx ends.
func (e *envRun) supervise(ctx context.Context, vars variables, changes <-chan variables) error {
	p, err := e.start(ctx, vars)
	for err == nil {
		select {
		case <-p.Done():
			if ctx.Err() != nil {
				p.Stop(e.command.KillTimeout)
			}
			p.Leave(e.command.KillTimeout)
			return p.Wait()
		case <-ctx.Done():
			p.Stop(e.command.KillTimeout)
			return p.Wait()
		case vars := <-changes:
			if e.signal != 0 {
				p.Signal(e.signal)
				continue
			}
			e.app.Warnf("%s has changed; restarting %s", e.dir, e.command.Argv[0])
			p.Stop(e.command.KillTimeout)
			p, err = e.start(ctx, vars)
		}
	}
	return err
}

func (e *envRun) start(ctx context.Context, vars variables) (*child.Process, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	var env []string
	if !e.pristine {
		env = os.Environ()
	}
	for _, name := range vars.names() {
		env = append(env, name+"="+vars[name])
	}
	return e.command.Start(e.app, e.app.Stdin, env, nil)
}
