package coordinate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func queueCommand(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "queue",
		Short: "Hand out jobs to workers",
		Long: `A queue in /queues/NAME hands out jobs, oldest first. A job that is not
acknowledged is handed out again, so each is done at least once.`,
	}
	cmd.AddCommand(pushCommand(app), popCommand(app), ackCommand(app), failedCommand(app), retryCommand(app))
	return cmd
}

func newQueue(c *client.Client, name string) recipe.Queue {
	return recipe.Queue{Client: c, Dir: cli.Directory("/queues", name)}
}

func pushCommand(app *cli.App) *cobra.Command {
	var delay delayFlag
	cmd := &cobra.Command{
		Use:   "push NAME [VALUE]",
		Short: "Add a job and print its id",
		Example: `  witanctl queue push mail ops@example.com
  witanctl queue push mail < message.json
  witanctl queue push reminders 4711 --delay 10m`,
		Args:        nameAnd(0, 1),
		Annotations: map[string]string{cli.TakesValue: ""},
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := app.Client(cmd.Context())
			if err != nil {
				return err
			}
			if len(args) == 1 {
				input, err := app.ReadInput(cmd.Context(), "-")
				if err != nil || len(input) == 0 {
					return cmp.Or(err, cli.Usagef("a value is required, as an argument or on standard input"))
				}
				args = append(args, string(input))
			}
			ctx, cancel := app.Bounded(cmd.Context())
			defer cancel()
			id, err := newQueue(c, args[0]).PushAfter(ctx, args[1], delay.Duration)
			if err != nil {
				return err
			}
			return app.Result(map[string]string{"id": id}, "%s", id)
		},
	}
	cmd.Flags().Var(&delay, "delay", "hand the job out only after this time")
	return cmd
}

func popCommand(app *cli.App) *cobra.Command {
	h := &holder{app: app}
	var maxTries countFlag
	var retryDelay delayFlag
	cmd := &cobra.Command{
		Use:   "pop NAME [-- COMMAND [ARG...]]",
		Short: "Wait for a job and claim it",
		Long: `With a command, run it with the job on standard input. The job is acknowledged
if the command succeeds, and goes back to the queue otherwise: at once, or after
--retry-delay.

Without one, print a receipt on the first line and then the job. Pass the
receipt to 'queue ack' within --ttl.

With --max-tries N, a job that was handed out N times and never acknowledged is
set aside; see 'queue failed'. The command gets WITAN_JOB_TRY, from 1 to N.`,
		Example: `  while witanctl queue pop mail -- ./send.sh; do :; done
  witanctl queue pop mail --ttl 5m --wait 0
  witanctl queue pop mail --max-tries 3 --retry-delay 30s -- ./send.sh`,
		Args: nameAnd(0, 0),
		RunE: func(cmd *cobra.Command, args []string) error {
			if retryDelay.Duration > 0 && !h.command.Given() {
				return cli.Usagef("--retry-delay needs a command, whose failure it delays")
			}
			c, err := app.RetryingClient(cmd.Context())
			if err != nil {
				return err
			}
			q := newQueue(c, args[0])
			q.TTL, q.MaxTries = h.ttl.Duration, int(maxTries)
			job, err := acquire(cmd, h, q.Pop, q.TryPop)
			if err != nil {
				return err
			}
			if h.command.Given() {
				return h.work(cmd.Context(), job, retryDelay.Duration)
			}
			job.Detach()
			result := map[string]any{"id": job.ID, "receipt": job.Receipt(), "token": job.Token(), "value": job.Value}
			if job.Try > 0 {
				result["try"] = job.Try
			}
			if err = app.Result(result, "%s\n%s", job.Receipt(), job.Value); err != nil {
				h.release(cmd.Context(), job.Lease) // nobody has the receipt
			}
			return err
		},
	}
	h.bind(cmd, recipe.DefaultTTL)
	cmd.Flags().Var(&maxTries, "max-tries", "set a job aside after this many tries (default: never)")
	cmd.Flags().Var(&retryDelay, "retry-delay", "after the command has failed, hand the job out again only after this time")
	return cmd
}

func (h *holder) work(ctx context.Context, job *recipe.Job, retryDelay time.Duration) error {
	env := []string{"WITAN_JOB_ID=" + job.ID}
	if job.Try > 0 {
		env = append(env, fmt.Sprint("WITAN_JOB_TRY=", job.Try))
	}
	// A command that was told to stop may exit with 0 before its job is done.
	if err := cmp.Or(h.run(ctx, job.Lease, strings.NewReader(job.Value), env...), ctx.Err()); err != nil {
		if ctx.Err() != nil { // the worker was stopped, and the job is not to blame
			retryDelay = 0
		}
		h.release(ctx, failingJob{job, h.app, retryDelay})
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), h.ttl.Duration)
	defer cancel()
	return lost(job.Ack(ctx))
}

// failingJob is the lease of a job whose command has failed.
type failingJob struct {
	*recipe.Job
	app   *cli.App
	delay time.Duration
}

// Release gives the job back, or sets it aside after its last try.
func (j failingJob) Release(ctx context.Context) error {
	setAside, err := j.FailAfter(ctx, j.delay)
	if setAside {
		j.app.Warnf("Job %s is set aside after try %d; 'witanctl queue failed' lists it.", cli.Printable(j.ID), j.Try)
	}
	if errors.Is(err, recipe.ErrLost) {
		return nil // the claim is gone already
	}
	return err
}

func ackCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "ack NAME RECEIPT",
		Short:   "Acknowledge a job",
		Long:    "Acknowledge a job, which removes it. If its claim has expired, the job stays and the exit code is 76.",
		Example: `  witanctl queue ack mail "$receipt"`,
		Args:    nameAnd(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return app.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				return lost(newQueue(c, args[0]).Ack(ctx, args[1]))
			})
		},
	}
}
