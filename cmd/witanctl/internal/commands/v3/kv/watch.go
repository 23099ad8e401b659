package kv

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
)

const (
	// exitCanceled is etcdctl's exit code for a watch that the member has ended.
	exitCanceled = 5
	// killDelay is how long a command may take to end after SIGTERM.
	killDelay = 5 * time.Second
)

// watchRequest is one watch: the command line, or a line of input.
type watchRequest struct {
	rangeFlags       cli.V3Range
	from             cli.Point[int64]
	prevKV, progress bool

	args     []string // KEY [RANGE_END]
	key, end string
	argv     []string // the command to run for each event, if any
}

func watchCommand(app *cli.App) *cobra.Command {
	var r watchRequest
	var interactive bool
	cmd := &cobra.Command{
		Use:   "watch KEY [RANGE_END] [-- COMMAND [ARG...]]",
		Short: "Print changes to v3 keys, or run a command for each change",
		Long: `Print each change until interrupted. You can also set the key and the end of the
range through ETCDCTL_WATCH_KEY and ETCDCTL_WATCH_RANGE_END. If the member cancels
the watch, for example because --rev has been compacted, witanctl exits with
status 5.

If you give a command, it runs for one change at a time. It receives the
environment variables ETCD_WATCH_REVISION, ETCD_WATCH_EVENT_TYPE, ETCD_WATCH_KEY
and ETCD_WATCH_VALUE. The values of the last three are enclosed in quotes. If the
command fails, the watch stops.`,
		Example: `  witanctl v3 watch --prefix /app/
  witanctl v3 watch /app/config -- systemctl reload app`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			err := output.Reject(app, cli.FormatTable)
			if err == nil && !interactive {
				err = r.setArgs(cmd.Flags())
			}
			if err != nil {
				return err
			}
			app.KeepRunning()
			c, err := app.V3Client(cmd.Context())
			if err != nil {
				return err
			}
			defer c.Close()
			w := &watcher{app: app, client: c}
			if interactive {
				return w.interact(cmd.Context())
			}
			if err := w.resolve(cmd.Context(), &r); err != nil {
				return err
			}
			if len(r.args) == 1 && r.from.Number == 0 { // whoever has a revision knows the API
				defer otherapi.Meanwhile(cmd.Context(), app, otherapi.Watched(r.args[0], r.rangeFlags))()
			}
			return w.follow(cmd.Context(), &r, w.start(cmd.Context(), &r))
		},
	}
	r.bind(cmd.Flags())
	cmd.Flags().BoolVarP(&interactive, "interactive", "i", false, `read lines "watch ARGUMENTS" and "progress" from standard input`)
	return cmd
}

func (r *watchRequest) bind(flags *pflag.FlagSet) {
	r.rangeFlags.Bind(flags)
	flags.Var(&r.from, "rev", "start at this `revision`, or after this time (default: the next revision)")
	flags.BoolVar(&r.prevKV, "prev-kv", false, "also print the previous key and value")
	flags.BoolVar(&r.progress, "progress-notify", false, "print the current revision periodically while nothing changes")
}

// setArgs takes the range and the command from the parsed arguments.
func (r *watchRequest) setArgs(flags *pflag.FlagSet) (err error) {
	r.args = flags.Args()
	if dash := flags.ArgsLenAtDash(); dash >= 0 {
		if r.args, r.argv = r.args[:dash], r.args[dash:]; len(r.argv) == 0 {
			return cli.BadArgsf("a command must follow --")
		}
		if err := child.Supported(); err != nil {
			return err
		}
		if _, err := exec.LookPath(r.argv[0]); err != nil {
			return err
		}
	}
	switch key, end := os.Getenv("ETCDCTL_WATCH_KEY"), os.Getenv("ETCDCTL_WATCH_RANGE_END"); {
	case key == "" && end != "":
		return cli.BadArgsf("ETCDCTL_WATCH_RANGE_END is set, but ETCDCTL_WATCH_KEY is not")
	case key != "" && len(r.args) > 0:
		return cli.BadArgsf("the key is given both as an argument and in ETCDCTL_WATCH_KEY")
	case end != "":
		r.args = []string{key, end}
	case key != "":
		r.args = []string{key}
	}
	r.key, r.end, err = r.rangeFlags.Range(r.args)
	return err
}

// watcher prints the watches of one client.
type watcher struct {
	app      *cli.App
	client   *clientv3.Client
	printing sync.Mutex // keeps the messages of several watches apart
}

// resolve turns a time in --rev into the first revision after it.
func (w *watcher) resolve(ctx context.Context, r *watchRequest) error {
	err := r.from.Resolve(ctx, w.app, w.app.V3Times(w.client), r.key)
	if r.from.Time != nil {
		r.from.Number++
	}
	return err
}

func (w *watcher) start(ctx context.Context, r *watchRequest) clientv3.WatchChan {
	opts := switches(map[*bool]clientv3.OpOption{&r.prevKV: clientv3.WithPrevKV(), &r.progress: clientv3.WithProgressNotify()})
	opts = append(opts, clientv3.WithCreatedNotify())
	// As with etcdctl, the watch ends if no endpoint has a leader.
	return w.client.Watch(clientv3.WithRequireLeader(ctx), r.key, append(opts, clientv3.WithRange(r.end), clientv3.WithRev(r.from.Number))...)
}

// follow prints a watch and runs its command. It returns nil when ctx ends.
func (w *watcher) follow(ctx context.Context, r *watchRequest, messages clientv3.WatchChan) error {
	reason := ""
	resumed := *r
	var created int64 // until its first event, clientv3 resumes a watch at this revision instead of after it
	for message := range messages {
		if message.Created && message.Err() == nil {
			if now := message.Header.GetRevision(); r.from.Number == 0 {
				created = now
				resumed.from.Number = now + 1
			} else if r.from.Number > now+1 {
				w.app.Warnf("Waiting for revision %d, but the member is only at %d. If the cluster was replaced, omit --rev.", r.from.Number, now)
			}
			continue
		}
		if cli.IsProbeResponse(&message) {
			continue
		}
		if len(message.Events) > 0 {
			message.Events = slices.DeleteFunc(message.Events, func(e *clientv3.Event) bool { return e.Kv.ModRevision == created })
			if len(message.Events) == 0 {
				continue
			}
		}
		if n := len(message.Events); n > 0 {
			resumed.from.Number = message.Events[n-1].Kv.ModRevision + 1
		}
		if err := message.Err(); err != nil {
			reason = cli.Message(err)
		}
		if message.CompactRevision != 0 {
			reason += fmt.Sprintf("; the history begins at revision %d", message.CompactRevision)
		}
		err := w.print(ctx, &message)
		if err == nil {
			err = w.exec(ctx, r.argv, &message)
		}
		if err != nil && ctx.Err() == nil {
			return err
		}
	}
	// After a change of the password, the member cancels the watch and then ends its stream. clientv3 has
	// a reason only if it notices the second first.
	mayNeedLogin := reason == "" || reason == rpctypes.ErrInvalidAuthToken.Error()
	if mayNeedLogin && w.app.CanResumeWatch(ctx, w.client, r.key, clientv3.WithRange(r.end)) {
		return w.follow(ctx, &resumed, w.start(ctx, &resumed))
	}
	if ctx.Err() != nil {
		return nil
	}
	if reason == "" {
		reason = cli.Message(w.app.WhyWatchEnded(ctx, w.client, r.key, clientv3.WithRange(r.end)))
	}
	return cli.Failf(exitCanceled, "watch is canceled by the server: %s", reason)
}

func (w *watcher) print(ctx context.Context, message *clientv3.WatchResponse) error {
	w.printing.Lock()
	defer w.printing.Unlock()
	if message.IsProgressNotify() {
		if err := w.app.Printf("progress notify: %d\n", message.Header.GetRevision()); err != nil {
			return err
		}
	}
	return output.Print(ctx, w.app, output.Watch(message))
}

func (w *watcher) exec(ctx context.Context, argv []string, message *clientv3.WatchResponse) error {
	if len(argv) == 0 {
		return nil
	}
	command := child.Command{Argv: argv, KillTimeout: killDelay}
	for _, event := range message.Events {
		env := append(os.Environ(),
			fmt.Sprintf("ETCD_WATCH_REVISION=%d", message.Header.GetRevision()), fmt.Sprintf("ETCD_WATCH_EVENT_TYPE=%q", event.Type),
			fmt.Sprintf("ETCD_WATCH_KEY=%q", event.Kv.GetKey()), fmt.Sprintf("ETCD_WATCH_VALUE=%q", event.Kv.GetValue()))
		if err := command.Check(ctx, w.app, env); err != nil {
			return fmt.Errorf("%s failed for the change of %q at revision %d: %w", argv[0], event.Kv.GetKey(), event.Kv.GetModRevision(), err)
		}
	}
	return nil
}
