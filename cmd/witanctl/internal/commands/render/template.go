package render

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/openapi/client"
)

// Commands returns template and env.
func Commands(app *cli.App) []*cobra.Command {
	return []*cobra.Command{cli.BothAPIs(templateCommand(app)), cli.BothAPIs(envCommand(app))}
}

// templateRun is one run of the command template.
type templateRun struct {
	app      *cli.App
	memories map[string]*memory             // by destination
	client   func() (*client.Client, error) // for /v2/services

	given           resource // on the command line
	config, confdir string
	once, dryRun    bool
	validate        bool
	allowMissing    bool
	delay, interval time.Duration
	commandTimeout  time.Duration
}

func templateCommand(app *cli.App) *cobra.Command {
	t := &templateRun{app: app, memories: map[string]*memory{}}
	cmd := &cobra.Command{
		Use:   "template {SOURCE [DEST] | --config FILE | --confdir DIR}",
		Short: "Render files from templates, and update them when keys change",
		Long: `Render a Go template to DEST, and render it again whenever its keys change.
Templates can use confd's functions, such as getv, getvs, gets, ls and json.

If the result differs from DEST, witanctl runs --check, replaces DEST atomically,
and runs --reload. Otherwise, it does nothing. Without DEST, it prints the result
once. See docs/templates.md for all functions and the format of the configuration
files.

Templates with the same reload command are written together, and reloaded once.
On SIGHUP, witanctl applies the changes in the file of --config. An invalid file
changes nothing. Use --validate to test the file first.`,
		Example: `  witanctl template app.conf.tmpl --prefix /app
  witanctl template nginx.tmpl /etc/nginx/nginx.conf --keys /services/web \
    --check 'nginx -t -c {{.src}}' --reload 'nginx -s reload'
  witanctl template --confdir /etc/confd --once
  witanctl v3 template app.conf.tmpl --prefix /app`,
		Args: cobra.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error { return t.run(cmd.Context(), cmd.Flags(), args) },
	}
	f := cmd.Flags()
	f.StringVar(&t.config, "config", "", "TOML, YAML or JSON file with a list of templates")
	f.BoolVar(&t.validate, "validate", false, "only check the file of --config and the syntax of its templates, without connecting")
	f.StringVar(&t.confdir, "confdir", "", "confd's directory, with confd.toml, conf.d and templates in it")
	f.StringVar(&t.given.Prefix, "prefix", "", "directory that all keys are relative to")
	f.StringSliceVar(&t.given.Keys, "keys", nil, "keys and directories to read and watch (default: all below the prefix)")
	f.StringVar(&t.given.Mode, "mode", "", "file permissions of DEST (default: unchanged, or 0644 less the umask for a new file)")
	f.StringVar(&t.given.Owner, "owner", "", "user that owns DEST, by name or number")
	f.StringVar(&t.given.Group, "group", "", "group of DEST, by name or number")
	f.StringVar(&t.given.Check, "check", "", "shell command that validates the new file; {{.src}} expands to the file's path")
	f.StringVar(&t.given.Reload, "reload", "", "shell command to run after DEST has changed")
	f.BoolVar(&t.allowMissing, "allow-missing", false, "render even if none of the keys exists; by default the old file is kept")
	f.BoolVar(&t.once, "once", false, "render once and exit")
	f.BoolVar(&t.dryRun, "dry-run", false, "print the results once, without writing files or running commands")
	f.DurationVar(&t.delay, "delay", defaultDelay, "time to collect further changes before rendering")
	f.DurationVar(&t.interval, "interval", 0, "also render at this interval when no key changes, for example to refresh DNS lookups")
	f.DurationVar(&t.commandTimeout, "command-timeout", time.Minute, "timeout for the --check and --reload commands")
	for _, name := range []string{"keys", "mode", "owner", "group", "check", "reload"} {
		cmd.MarkFlagsMutuallyExclusive("config", "confdir", name)
	}
	return cmd
}

func (t *templateRun) run(ctx context.Context, flags *pflag.FlagSet, args []string) error {
	hangups := make(chan os.Signal, 1)
	if t.config != "" && !t.once && !t.dryRun {
		signal.Notify(hangups, syscall.SIGHUP) // also while it waits for the members
		defer signal.Stop(hangups)
	}
	resources, err := t.load(ctx, flags, args)
	if err == nil {
		err = t.prepare(ctx, resources)
	}
	if err != nil {
		return err
	}
	if t.validate {
		return t.app.Result(map[string]int{"templates": len(resources)}, "%s is valid: %s", t.config, cli.Count(len(resources), "template"))
	}
	if err := t.app.RememberPassword(ctx); err != nil { // the services may need a second connection
		return err
	}
	t.client = lazyClient(ctx, t.app)
	space, err := t.connect(ctx, resources[0])
	if err != nil && !t.once && !t.dryRun {
		return cli.UnlessInterrupted(ctx, err)
	}
	if err != nil {
		return err
	}
	defer space.Close()
	if !t.once && !t.dryRun {
		t.keepUpdated(ctx, space, resources, hangups)
		return nil
	}
	jobs := t.newJobs(space, resources)
	err = t.renderOnce(ctx, jobs)
	otherapi.AfterRead(ctx, t.app, err == nil, subjects(jobs)...)
	return err
}

// connect waits for the members, unless it renders only once. It then reads the keys of a template, because
// followers retry every failure, and a password that is wrong from the start must end the command.
func (t *templateRun) connect(ctx context.Context, r resource) (kvclient.Client, error) {
	open := func(ctx context.Context) (kvclient.Client, error) { return kvclient.Open(ctx, t.app) }
	if t.once || t.dryRun {
		return open(ctx)
	}
	space, err := cli.AwaitMembers(ctx, t.app, open)
	if err != nil || t.app.Connection.Username == "" {
		return space, err
	}
	ctx, cancel := t.app.Bounded(ctx)
	defer cancel()
	if _, err := newSource(space, t.app.Warnf, r.Prefix, r.Keys...).readAt(ctx, 0); cli.IsLoginRefused(err) {
		_ = space.Close()
		return nil, err
	}
	return space, nil
}

func (t *templateRun) load(ctx context.Context, flags *pflag.FlagSet, args []string) ([]resource, error) {
	switch fromFiles := t.config != "" || t.confdir != ""; {
	case fromFiles == (len(args) > 0):
		return nil, cli.Usagef("give one of a template file, --config and --confdir")
	case t.validate && t.config == "":
		return nil, cli.Usagef("--validate needs --config")
	case t.config != "":
		return loadConfig(t.config)
	case t.confdir != "":
		return t.loadConfdir(ctx, flags)
	case len(args) == 2:
		t.given.Dest = args[1]
	default:
		t.dryRun = true
	}
	t.given.Src = args[0]
	return []resource{t.given}, nil
}

// loadConfdir takes from confd.toml what the command line leaves open.
func (t *templateRun) loadConfdir(ctx context.Context, flags *pflag.FlagSet) ([]resource, error) {
	s, err := loadConfdSettings(t.confdir, t.app.Warnf)
	if err != nil {
		return nil, err
	}
	if s.Backend == "etcdv3" && !t.app.APIChosen {
		t.app.API = 3
	}
	if s.Noop && !flags.Changed("dry-run") {
		t.dryRun = true
		t.app.Warnf("%s has noop = true, so nothing is written; --dry-run=false overrides that", s.file)
	}
	if !flags.Changed("once") {
		t.once = s.OneTime
	}
	if !flags.Changed("interval") && !s.Watch {
		t.interval = time.Duration(s.Interval) * time.Second
	}
	if err := s.connect(ctx, &t.app.Connection, net.DefaultResolver.LookupSRV, t.app.Warnf); err != nil {
		return nil, err
	}
	return s.resources(t.app.Warnf)
}

// prepare fills in defaults, and reports the errors that do not depend on the keys.
func (t *templateRun) prepare(ctx context.Context, resources []resource) error {
	if len(resources) == 0 {
		return cli.Usagef("%s has no templates", cmp.Or(t.config, t.confdir))
	}
	taken := make(map[string]bool)
	for i := range resources {
		r := &resources[i]
		r.Prefix = cmp.Or(t.given.Prefix, r.Prefix)
		if len(r.Keys) == 0 {
			r.Keys = []string{""}
		}
		if r.confd { // confd's keys begin with a slash, whatever its files say
			r.Prefix = treefile.Clean(r.Prefix)
		}
		if d, err := findDestination(r.Dest); err != nil || !d.stream {
			dest := r.realDest()
			if taken[dest] {
				return cli.Usagef("%s is the dest of two templates", r.Dest)
			}
			taken[dest] = true
		}
		if err := child.Supported(); err != nil && r.Check+r.Reload != "" && !t.dryRun {
			return fmt.Errorf("the check or reload of %s: %w", r.Dest, err)
		}
		if _, err := r.parse(ctx, nil); err != nil {
			return err
		}
		if _, err := r.permissions(nil); err != nil && !t.dryRun {
			return fmt.Errorf("%s: %w", r.Dest, err)
		}
	}
	return nil
}

// renderOnce tries every template, also after one has failed. It keeps their order, on which a script may rely.
func (t *templateRun) renderOnce(ctx context.Context, jobs []*job) error {
	for _, j := range jobs {
		t.recall(j)
	}
	var failures failuresError
	all, err := readAll(ctx, jobs)
	if err != nil {
		failures.add(err, jobs...)
		return failures
	}
	if !t.dryRun {
		return t.apply(ctx, all)
	}
	for _, r := range all {
		if len(all) > 1 && !t.app.JSON() {
			fmt.Fprintf(t.app.Stdout, "==> %s <==\n", t.app.Name(r.job.Dest))
		}
		failures.add(t.print(ctx, r), r.job)
	}
	return failures.orNil()
}

func (t *templateRun) print(ctx context.Context, r reading) error {
	switch content, err := t.render(ctx, r); {
	case err != nil:
		return err
	case t.app.JSON():
		return t.app.PrintJSON(map[string]string{"dest": r.job.Dest, "content": string(content)})
	default:
		return t.app.Printf("%s", content)
	}
}

// render returns the content of a template's file.
func (t *templateRun) render(ctx context.Context, from reading) ([]byte, error) {
	if from.err != nil {
		return nil, from.err
	}
	r, s := from.job.resource, from.snapshot
	r.scope = s.scope()
	r.published = &publishedFuncs{
		instances: func(dir string, own []service.Instance) ([]service.Instance, error) {
			return s.published(ctx, dir, own)
		},
		names: func() ([]string, error) { return s.publishedNames(ctx) },
	}
	content, err := r.render(ctx, s.values)
	if !s.found && !t.allowMissing && r.readsKeys(ctx) {
		err = t.checkMissing(r, s.missing(), content, err)
	}
	return content, err
}

// checkMissing decides about a rendering without any of its keys. That is more often a
// wrong prefix or cluster than a wish, so it replaces no file, and creates none for confd.
func (t *templateRun) checkMissing(r resource, missing error, content []byte, renderErr error) error {
	if renderErr != nil {
		return fmt.Errorf("%w: %w", missing, renderErr)
	}
	protected := r.confd
	if d, err := findDestination(r.Dest); err == nil && d.existing != nil {
		old, err := os.ReadFile(d.path)
		protected = err != nil || !bytes.Equal(old, content)
	}
	if protected && !t.dryRun && t.app.V3() {
		return fmt.Errorf("left unchanged, because %w; check the prefix, put an empty value at its name with a final slash, or add --allow-missing", missing)
	}
	if protected && !t.dryRun {
		return fmt.Errorf("left unchanged, because %w; check the prefix, create an empty directory with 'witanctl mkdir', or add --allow-missing", missing)
	}
	if t.once || t.dryRun || !fileExists(r.Dest) {
		t.app.Warnf("%s: %v", cmp.Or(r.Dest, r.Src), missing)
	}
	return nil
}
