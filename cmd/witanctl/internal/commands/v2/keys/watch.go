package keys

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/openapi/client"
)

const (
	// warnInterval is the least time between two warnings about an outage, unless a change comes in between.
	warnInterval = 30 * time.Second
	// startTime is how long a watch may take to learn its member's index.
	startTime = 3 * time.Second
)

// watcher is what watch and exec-watch have in common.
type watcher struct {
	app                       *cli.App
	after                     cli.Point[uint64]
	recursive, hidden, resync bool
}

func (w *watcher) bind(cmd *cobra.Command) {
	cmd.Flags().Var(&w.after, "after-index", "begin with the first change after this `index` or time (default: now)")
	cmd.Flags().BoolVarP(&w.recursive, "recursive", "r", false, "also watch everything below KEY")
	cmd.Flags().BoolVarP(&w.hidden, "hidden", "a", false, "also watch keys that begin with an underscore")
	cmd.Flags().BoolVar(&w.resync, "resync", false, `report the current values as action "get", at the start and after missed changes`)
}

func watchCommand(app *cli.App) *cobra.Command {
	w := watcher{app: app}
	var forever, dirs bool
	cmd := &cobra.Command{
		Use:   "watch KEY",
		Short: "Wait for a change and print it",
		Long: `Wait for a change and print it. If a member fails, the watch reconnects and
resumes at the next index, so no change is lost or printed twice.

If that index is no longer in the event history, or the cluster was replaced, the
watch fails with etcd error code 401. With --resync, it instead prints a warning
and the current values, and continues.`,
		Example: `  witanctl watch /app/db/host
  witanctl watch --recursive --forever /app
  witanctl watch -f -o json --after-index 41 /app/db/host`,
		PreRunE: requireKey,
		RunE: func(cmd *cobra.Command, args []string) error {
			for r, err := range w.changes(cmd.Context(), args[0]) {
				if err != nil {
					return err
				}
				if r.Node.Dir && !dirs {
					continue
				}
				if w.recursive || r.Node.Dir {
					fmt.Fprintf(app.Stdout, "[%s] %s\n", app.Name(r.Action), app.Name(r.Node.Key))
				}
				if err := printResponse(app, r); err != nil || !forever {
					return err
				}
			}
			return nil
		},
	}
	w.bind(cmd)
	cmd.Flags().BoolVarP(&forever, "forever", "f", false, "keep watching after the first change, until interrupted")
	cmd.Flags().BoolVar(&dirs, "dirs", false, "also report changes of directories, such as a recursive removal")
	return cmd
}

// changes yields the changes of key. It ends without an error when ctx does.
func (w *watcher) changes(ctx context.Context, key string) iter.Seq2[*client.Response, error] {
	return func(yield func(*client.Response, error) bool) {
		if err := w.run(ctx, key, yield); err != nil && ctx.Err() == nil {
			yield(nil, err)
		}
	}
}

func (w *watcher) run(ctx context.Context, key string, yield func(*client.Response, error) bool) error {
	w.app.KeepRunning()
	c, err := w.app.Client(ctx)
	if err != nil {
		return err
	}
	if err := w.after.Resolve(ctx, w.app, c, key); err != nil {
		return err
	}
	if w.after.Number == 0 { // whoever has an index knows the API
		defer otherapi.Meanwhile(ctx, w.app, otherapi.Watched(key, cli.V3Range{}))()
	}
	var warned time.Time
	opts := client.WatchOptions{Recursive: w.recursive, Hidden: w.hidden, Snapshot: w.resync, Retry: func(err error) bool {
		_, unreachable := errors.AsType[*client.UnavailableError](err)
		if unreachable && c.Index() == 0 {
			return false // it has never worked, so the endpoints are probably wrong
		}
		if time.Since(warned) >= warnInterval {
			w.app.WarnOfFailure("Reconnecting: %v", err)
			warned = time.Now()
		}
		return true
	}}
	if after := w.after.Number; after > 0 {
		opts.Since = after + 1
		defer time.AfterFunc(startTime, func() {
			if now := c.Index(); 0 < now && now < after {
				w.app.Warnf("Waiting for index %d, but the member is only at %d. If the cluster was replaced, omit --after-index.", after+1, now)
			}
		}).Stop()
	}
	for r, err := range c.Watch(ctx, key, &opts) {
		if err != nil {
			return err
		}
		warned = time.Time{}
		for _, change := range w.expand(r) {
			if !yield(change, nil) {
				return nil
			}
		}
	}
	return nil
}

// expand turns a snapshot into one response per key, and records the position.
func (w *watcher) expand(r *client.Response) (changes []*client.Response) {
	if r.Action != client.ActionGet {
		w.after.Number = r.Node.ModifiedIndex
		return []*client.Response{r}
	}
	if w.after.Number > r.Index {
		w.app.Warnf("The cluster was replaced: its index has gone back to %d. The current values follow.", r.Index)
	} else if w.after.Number > 0 {
		w.app.Warnf("The history was cleared: changes from index %d to %d are missed. The current values follow.", w.after.Number+1, r.Index)
	}
	w.after.Number = r.Index
	for n := range r.Node.All() {
		if !n.Dir && (w.recursive || n == r.Node) {
			changes = append(changes, &client.Response{Event: client.Event{Action: r.Action, Node: n}, Index: r.Index})
		}
	}
	return changes
}
