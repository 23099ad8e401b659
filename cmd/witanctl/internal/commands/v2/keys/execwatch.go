package keys

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// killDelay is how long a command may take to end after SIGTERM.
const killDelay = 5 * time.Second

func execWatchCommand(app *cli.App) *cobra.Command {
	w := watcher{app: app}
	var parallel uint16
	var overlap bool
	cmd := &cobra.Command{
		Use:   "exec-watch KEY -- COMMAND [ARG...]",
		Short: "Run a command for each change",
		Long: `Run a command for each change, with the environment variables ETCD_WATCH_ACTION,
ETCD_WATCH_KEY, ETCD_WATCH_VALUE and ETCD_WATCH_MODIFIED_INDEX. Changes to
directories are skipped. The watch continues even if a command fails. When you
interrupt witanctl, it sends SIGTERM to any commands that are still running.

The commands for one key run one at a time, in the order of the changes, so the
newest value is applied last. Commands for different keys run in parallel.
If a command has waited 10 seconds for its turn, witanctl prints a warning. Add
--overlap if each command runs until the next one replaces it.`,
		Example: `  witanctl exec-watch /app/config -- systemctl reload app
  witanctl exec-watch -r --parallel 1 /app -- sh -c 'echo "$ETCD_WATCH_KEY=$ETCD_WATCH_VALUE"'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 && args[1] == "--" {
				args = slices.Delete(args, 1, 2) // Debian's etcdctl needs "-- KEY -- COMMAND"
			}
			if len(args) < 2 {
				return cli.Usagef("key and command to exec required")
			}
			if err := child.Supported(); err != nil {
				return err
			}
			key, argv := args[0], args[1:]
			if _, err := exec.LookPath(args[0]); cmd.ArgsLenAtDash() < 0 && err == nil {
				key, argv = args[len(args)-1], args[:len(args)-1] // etcdctl's order without "--"
			}
			if _, err := exec.LookPath(argv[0]); err != nil {
				return err
			}
			return w.execEach(cmd.Context(), key, argv, max(int(parallel), 1), overlap)
		},
	}
	w.bind(cmd)
	cmd.Flags().Uint16Var(&parallel, "parallel", 64, "run at most this `number` of commands at once; 1 keeps the order across keys")
	cmd.Flags().BoolVar(&overlap, "overlap", false, "start a command even if the previous one for the same key is still running")
	return cmd
}

func (w *watcher) execEach(ctx context.Context, key string, argv []string, parallel int, overlap bool) error {
	cure := "add --overlap"
	if parallel == 1 {
		cure += " and raise --parallel"
	}
	runner := newOrderedRunner(parallel, func(key string) {
		w.app.Warnf("Warning: the command for a change of %s has waited %s for an earlier command to end. "+
			"If each command runs until the next one replaces it, %s.", cli.Printable(key), patience, cure)
	})
	defer runner.wait()
	for r, err := range w.changes(ctx, key) {
		if err != nil {
			return err
		}
		if r.Node.Dir {
			w.app.Warnf("Ignored dir %s change", r.Node.Key)
			continue
		}
		run := func() { w.exec(ctx, argv, r) }
		switch {
		case parallel == 1: // in order across keys too
			runner.add(key, run)
		case overlap:
			runner.add(fmt.Sprint(r.Node.ModifiedIndex), run)
		default:
			runner.add(r.Node.Key, run)
		}
	}
	return nil
}

func (w *watcher) exec(ctx context.Context, argv []string, r *client.Response) {
	if ctx.Err() != nil {
		return // an interrupt discards the backlog
	}
	command := child.Command{Argv: argv, KillTimeout: killDelay}
	env := append(os.Environ(),
		"ETCD_WATCH_ACTION="+r.Action, "ETCD_WATCH_KEY="+r.Node.Key, "ETCD_WATCH_VALUE="+r.Node.Value,
		fmt.Sprint("ETCD_WATCH_MODIFIED_INDEX=", r.Node.ModifiedIndex))
	if err := command.Run(ctx, w.app, env); err != nil && ctx.Err() == nil {
		// Usually the value does not fit into a variable: it is too long or has a zero byte.
		w.app.Warnf("Skipped the change of %s at index %d: %v", r.Node.Key, r.Node.ModifiedIndex, err)
	}
}
