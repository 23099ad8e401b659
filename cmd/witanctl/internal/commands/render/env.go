package render

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
)

var validSeparator = regexp.MustCompile(`^\w+$`)

// envRun is one run of the command env.
type envRun struct {
	app     *cli.App
	command child.Command

	dir            string
	naming         naming
	once, pristine bool
	allowMissing   bool
	signal         syscall.Signal // 0 to restart
	delay, splay   time.Duration
	cache          string
	checkCommand   string
	checkTimeout   time.Duration

	keys *source // nil until the cluster was reached
}

func envCommand(app *cli.App) *cobra.Command {
	e := &envRun{app: app}
	var signal string
	cmd := &cobra.Command{
		Use:   "env PREFIX [-- COMMAND [ARG...]]",
		Short: "Run a command with keys as environment variables",
		Long: `Run a command with an environment variable for each key below PREFIX. For example,
PREFIX/db/host becomes DB_HOST. witanctl restarts the command when the variables
change, and exits with the command's status when it finishes. If PREFIX does not
exist, the command does not start. If it is removed later, the command keeps
running. The keys of locks and elections are ignored. Without a command, print
the variables in shell syntax, which load accepts as a .env file.

With --separator, names are not converted to upper case. For example, --separator __
turns PREFIX/Logging/LogLevel/Default into Logging__LogLevel__Default. If a name has
characters that a shell rejects, as orders-db does, the command receives both that
name and orders_db. The printed variables have only orders_db.

Use --check to validate new variables before they are used. If the check fails,
the command and the cache keep the old variables. If it fails at startup, a cache
that shares a value with the rejected variables must pass the check too. The cache
is also checked if PREFIX is missing or its keys cannot become variables.

With --cache, the command can start during an outage. If witanctl cannot read the
keys within --total-timeout, it warns and uses the cached variables. It does not
do so after an authentication, permission or certificate error. The cache file has
mode 0600, and is valid only for the same PREFIX, --name-prefix, --separator and
cluster.`,
		Example: `  witanctl env /app -- ./server
  witanctl env /app --cache app.cache --splay 30s -- ./server
  witanctl env /app --check './server --check-config' -- ./server
  eval "$(witanctl env /app --name-prefix APP_)"
  witanctl v3 env /app -- ./server`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			e.dir, e.signal = args[0], child.SignalNumber("SIG"+strings.TrimPrefix(strings.ToUpper(signal), "SIG"))
			if signal != "" && e.signal == 0 {
				return cli.Usagef("--signal: %q is not the name of a signal, such as HUP or USR1", signal)
			}
			if cmd.Flags().Changed("separator") && !validSeparator.MatchString(e.naming.separator) {
				return cli.Usagef("--separator: %q cannot be part of a variable's name; use ASCII letters, digits or _, such as __ for .NET", e.naming.separator)
			}
			if e.splay < 0 {
				return cli.Usagef("--splay must not be negative")
			}
			if e.checkTimeout <= 0 {
				return cli.Usagef("--command-timeout must be positive")
			}
			if err := child.Supported(); err != nil && e.checkCommand != "" {
				return err
			}
			return e.run(cmd.Context())
		},
	}
	e.command.Bind(cmd)
	f := cmd.Flags()
	f.StringVar(&e.naming.prefix, "name-prefix", "", "prefix for each variable name, so that no key can set PATH or LD_PRELOAD")
	f.StringVar(&e.naming.separator, "separator", "", "join the parts of a key with this `text` and keep their case, such as __ for .NET")
	f.BoolVar(&e.pristine, "pristine", false, "do not pass witanctl's own environment to the command")
	f.BoolVar(&e.allowMissing, "allow-missing", false, "start or restart without variables if PREFIX does not exist")
	f.BoolVar(&e.once, "once", false, "read the keys once, and ignore later changes")
	f.StringVar(&signal, "signal", "", "send this signal instead of restarting; the command keeps its old variables")
	f.DurationVar(&e.delay, "delay", defaultDelay, "time to collect further changes before restarting")
	f.DurationVar(&e.splay, "splay", 0, "maximum random delay before a restart or signal, so that instances do not all restart together")
	f.StringVar(&e.cache, "cache", "", "cache the variables in this `file`, so that the command can start while the cluster is unavailable")
	f.StringVar(&e.checkCommand, "check", "", "shell `command` that validates the new variables, which it receives in its environment")
	f.DurationVar(&e.checkTimeout, "command-timeout", time.Minute, "timeout for the --check command")
	cmd.MarkFlagsMutuallyExclusive("once", "signal")
	return cmd
}

func (e *envRun) run(ctx context.Context) error {
	if e.command.Given() && !e.once {
		e.app.KeepRunning()
	}
	if err := e.app.RememberPassword(ctx); err != nil { // the command may own the terminal when the cluster is back
		return err
	}
	defer func() {
		if e.keys != nil {
			_ = e.keys.space.Close()
		}
	}()
	vars, err := e.first(ctx)
	if err != nil {
		return err
	}
	if !e.command.Given() {
		vars = vars.forShell()
		return e.app.Result(vars, "%s", vars.script(cli.IsTerminal(e.app.Stdout)))
	}
	var following sync.WaitGroup
	defer following.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	changes := make(chan variables)
	if !e.once {
		following.Go(func() { e.follow(ctx, vars, changes) })
	}
	return e.supervise(ctx, vars, changes)
}

// read connects if necessary, and reads the keys.
func (e *envRun) read(ctx context.Context) (*snapshot, error) {
	if e.keys == nil {
		space, err := kvclient.Open(ctx, e.app)
		if err != nil {
			return nil, err
		}
		e.keys = newSource(space, e.app.Warnf, e.dir, "")
		e.keys.skipsContenders = true
	}
	return e.keys.read(ctx)
}

// first returns the variables to start with. The cache serves wherever a running command would keep its variables,
// unless the cluster rejects the user.
func (e *envRun) first(ctx context.Context) (variables, error) {
	var cached variables // nil without a usable cache
	var saved time.Time
	var unusable error
	if e.cache != "" {
		cached, saved, unusable = loadEnvCache(e.cache, e.origin())
	}
	fallBack := func(why string) bool {
		if cached != nil {
			e.app.Warnf("using the variables that were saved in %s at %s: %s", e.cache, saved.Format(time.RFC3339), why)
		} else if unusable != nil {
			e.app.Warnf("--cache %s cannot be used: %v", e.cache, unusable)
		}
		return cached != nil
	}
	bounded := ctx
	if cached != nil {
		var cancel context.CancelFunc
		bounded, cancel = e.app.Bounded(ctx)
		defer cancel()
	}
	s, err := e.read(bounded)
	if err != nil {
		why := cli.Message(err)
		if bounded.Err() != nil {
			why = fmt.Sprintf("no response within %v (--total-timeout)", e.app.TotalTimeout)
		}
		if ctx.Err() == nil && isOutage(err) && fallBack(why) {
			return cached, nil
		}
		return nil, err
	}
	replace := func(rejected variables, why error) (variables, error) {
		if cached != nil && !e.canReplace(ctx, cached, rejected) {
			cached = nil
			unusable = errors.New("its variables fail the check")
		}
		if ctx.Err() == nil && fallBack(why.Error()) {
			return cached, nil
		}
		return nil, why
	}
	if !s.found && !e.allowMissing {
		vars, err := replace(nil, s.missing())
		if err != nil {
			otherapi.AfterRead(ctx, e.app, false, otherapi.Rendered(e.dir))
			return nil, fmt.Errorf("%w; check the name, or add --allow-missing to go on without variables", err)
		}
		return vars, nil
	}
	vars, err := newVariables(e.naming, s.values)
	if err == nil {
		err = e.check(ctx, vars)
	}
	if err != nil {
		return replace(vars, fmt.Errorf("%s: %w", e.dir, err))
	}
	if len(vars) == 0 {
		e.app.Warnf("there are no keys below %s", e.dir)
	}
	otherapi.AfterRead(ctx, e.app, len(vars) > 0, otherapi.Rendered(e.dir))
	if e.save(vars) {
		e.warnOfCache(unusable)
	}
	return vars, nil
}

// save updates the cache. A failure, such as a full disk, must not keep the command from running.
func (e *envRun) save(vars variables) (saved bool) {
	if e.cache == "" {
		return false
	}
	err := saveEnvCache(e.cache, e.origin(), vars)
	if err != nil {
		e.app.Warnf("--cache %s is not updated: %v", e.cache, err)
	}
	return err == nil
}

// warnOfCache says at a healthy start why the new cache, or the cache that it has replaced, is of no use in an outage.
// What has spoilt the old file, such as a mount that changes its mode, will probably spoil the new file too.
func (e *envRun) warnOfCache(old error) {
	if _, _, err := loadEnvCache(e.cache, e.origin()); err != nil {
		e.app.Warnf("--cache %s will not serve in an outage: %v", e.cache, err)
	} else if old != nil && !errors.Is(old, fs.ErrNotExist) {
		e.app.Warnf("--cache %s is replaced, and would not have served in an outage: %v", e.cache, old)
	}
}

// follow sends the variables whenever they differ from the last ones.
func (e *envRun) follow(ctx context.Context, last variables, changes chan<- variables) {
	f := follower[*snapshot]{
		read: e.read,
		use: func(ctx context.Context, s *snapshot) error {
			vars, err := newVariables(e.naming, s.values)
			if err != nil || maps.Equal(vars, last) {
				return err
			}
			if !s.found && !e.allowMissing {
				return errors.New("it does not exist any more")
			}
			if err := e.check(ctx, vars); err != nil {
				return err
			}
			e.save(vars)
			select {
			case changes <- vars:
				last = vars
			case <-ctx.Done():
			}
			return nil
		},
		warn: func(err error) {
			e.app.WarnOfFailure("%s: %s; the command keeps its variables", e.dir, cli.Message(err))
		},
		delay: e.delay,
	}
	f.run(ctx)
}

// supervise runs the command until it exits by itself or ctx ends.
func (e *envRun) supervise(ctx context.Context, vars variables, changes <-chan variables) error {
	p, err := e.start(ctx, vars)
	var latest variables
	var due <-chan time.Time // nil unless a change waits for its splay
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
		case latest = <-changes:
			if due == nil { // further changes do not put it off
				due = time.After(rand.N(max(e.splay, 1))) //nolint:gosec // jitter
			}
		case <-due:
			if due = nil; maps.Equal(latest, vars) {
				continue
			}
			vars = latest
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
	return e.command.Start(e.app, e.app.Stdin, e.environment(vars), nil)
}
