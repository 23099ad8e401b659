package coordinate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func queueCommand(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "queue",
		Short: "Distribute jobs to workers through a queue",
		Long: `A queue in /queues/NAME delivers jobs to workers, oldest first. If a worker does
not acknowledge a job, the queue delivers it again, so each job is processed at
least once.`,
	}
	cmd.AddCommand(pushCommand(app), popCommand(app), ackCommand(app), failCommand(app), failedCommand(app), retryCommand(app),
		jobsCommand(app), showJobCommand(app), cancelCommand(app), purgeCommand(app))
	return cmd
}

func newQueue(c *client.Client, name string) recipe.Queue {
	return recipe.Queue{Client: c, Dir: cli.Directory("/queues", name)}
}

func pushCommand(app *cli.App) *cobra.Command {
	var delay delayFlag
	var maxDepth countFlag
	var lines bool
	cmd := &cobra.Command{
		Use:   "push NAME [VALUE]",
		Short: "Add a job and print its id",
		Example: `  witanctl queue push mail ops@example.com
  witanctl queue push mail < message.json
  witanctl queue push mail --lines --max-depth 10000 < addresses.txt
  witanctl queue push reminders 4711 --delay 10m`,
		Args:        nameAnd(0, 1),
		Annotations: map[string]string{cli.TakesValue: ""},
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := app.Client(cmd.Context())
			if err != nil {
				return err
			}
			q := newQueue(c, args[0])
			if q.MaxDepth = int(maxDepth); lines {
				return pushLines(cmd.Context(), app, q, args[1:], delay.Duration)
			}
			if len(args) == 1 {
				input, err := app.ReadInput(cmd.Context(), "-")
				if err != nil || len(input) == 0 {
					return cmp.Or(err, errNoValue)
				}
				args = append(args, string(input))
			}
			return push(cmd.Context(), app, q, args[1:], delay.Duration, strconv.Itoa)
		},
	}
	cmd.Flags().BoolVar(&lines, "lines", false, "add one job for each non-empty line of standard input or VALUE, as the lines arrive")
	cmd.Flags().Var(&maxDepth, "max-depth", "exit with status 75 if the queue would grow beyond this many jobs")
	cmd.Flags().Var(&delay, "delay", "make the job available to workers only after this delay")
	return cmd
}

// push adds a batch of jobs, and prints their ids. If the queue is full, notAdded turns the size of the batch
// into the number of all jobs that are left.
func push(ctx context.Context, app *cli.App, q recipe.Queue, batch []string, delay time.Duration, notAdded func(int) string) error {
	ctx, cancel := app.Bounded(ctx)
	defer cancel()
	ids, err := q.PushOnce(ctx, batch, delay)
	if errors.Is(err, recipe.ErrFull) {
		return cli.Failf(exitNotAcquired, "%w; jobs not added: %s", err, notAdded(len(batch)))
	}
	for _, id := range ids {
		err = cmp.Or(err, app.Result(map[string]string{"id": id}, "%s", id))
	}
	return err
}

// warnOfList warns of --also mail,bulk. That is a valid name, whose queue may be created later.
func warnOfList(ctx context.Context, app *cli.App, c *client.Client, dir string) {
	if !strings.Contains(dir, ",") {
		return
	}
	ctx, cancel := app.Bounded(ctx)
	defer cancel()
	if _, err := c.Get(ctx, dir, nil); client.IsMissing(err) {
		app.Warnf("There is no queue %q. If that is a list, give --also once for each queue.", dir)
	}
}

func popCommand(app *cli.App) *cobra.Command {
	h := &holder{app: app, awaitsMembers: true}
	var maxTries, count countFlag
	var also []string
	var retryDelay delayFlag
	cmd := &cobra.Command{
		Use:   "pop NAME [-- COMMAND [ARG...]]",
		Short: "Wait for a job and claim it",
		Long: `Wait for a job and claim it. If you give a command, witanctl runs it with the job
on standard input and the queue's name in WITAN_JOB_QUEUE. If the command
succeeds, the job is acknowledged. Otherwise, the job returns to the queue, either
immediately or after --retry-delay.

Without a command, witanctl prints a receipt on the first line, followed by the
job. Pass the receipt to 'queue ack' before --ttl elapses. With --count or --also,
the output is one line of JSON per job instead.

With --max-tries N, a job that has been delivered N times without being
acknowledged is marked as failed; see 'queue failed'. The command receives the
number of the current try, from 1 to N, in WITAN_JOB_TRY.`,
		Example: `  while witanctl queue pop mail -- ./send.sh; do :; done
  witanctl queue pop mail --ttl 5m --wait 0
  witanctl queue pop urgent --also mail -- ./send.sh
  witanctl queue pop mail --max-tries 3 --retry-delay 30s -- ./send.sh`,
		Args: nameAnd(0, 0),
		RunE: func(cmd *cobra.Command, args []string) error {
			if retryDelay.Duration > 0 && !h.command.Given() {
				return cli.Usagef("--retry-delay needs a command, whose failure it delays")
			}
			if count > 0 && h.command.Given() {
				return cli.Usagef("--count cannot be used with a command, which takes one job")
			}
			c, err := connect(cmd, h, app.RetryingClient)
			if err != nil {
				return err
			}
			q := newQueue(c, args[0])
			q.TTL, q.MaxTries = h.ttl.Duration, int(maxTries)
			n, dirs := max(int(count), 1), make([]string, len(also))
			for i, name := range also {
				if client.CleanKey(name) == "/" {
					return cli.Usagef("--also needs the name of a queue")
				}
				dirs[i] = newQueue(c, name).Dir
				warnOfList(cmd.Context(), app, c, dirs[i])
			}
			jobs, err := acquire(cmd, h,
				func(ctx context.Context) ([]*recipe.Job, error) { return q.PopBatch(ctx, n, dirs...) },
				func(ctx context.Context) ([]*recipe.Job, error) { return q.TryPopBatch(ctx, n, dirs...) })
			if err != nil {
				return err
			}
			from := args[0]
			if i := slices.Index(dirs, jobs[0].Dir); i >= 0 {
				from = also[i]
			}
			if h.command.Given() {
				return h.work(cmd.Context(), jobs[0], from, retryDelay.Duration)
			}
			for _, job := range jobs {
				switch job.Detach(); {
				case err != nil:
				case count > 0 || also != nil:
					err = app.PrintJSON(claimJSON(job, from))
				default:
					err = app.Result(claimJSON(job, from), "%s\n%s", job.Receipt(), job.Value)
				}
				if err != nil {
					h.release(cmd.Context(), unusedJob{job}) // nobody has the receipt
				}
			}
			return err
		},
	}
	cmd.Flags().StringArrayVar(&also, "also", nil, "claim from this queue if the queues listed before it are empty; may be repeated")
	cmd.Flags().Var(&count, "count", "claim up to this many jobs, at most 100")
	h.bind(cmd, recipe.DefaultTTL)
	cmd.Flags().Var(&maxTries, "max-tries", "mark a job as failed (a dead letter) after this many tries (default: never)")
	cmd.Flags().Var(&retryDelay, "retry-delay", "if the command fails, wait this long before the job is delivered again")
	return cmd
}

func claimJSON(job *recipe.Job, queue string) map[string]any {
	result := map[string]any{"id": job.ID, "queue": queue, "receipt": job.Receipt(), "token": job.Token(), "value": job.Value}
	if job.Try > 0 {
		result["try"] = job.Try
	}
	if !utf8.ValidString(job.Value) {
		result["valueBase64"] = []byte(job.Value)
	}
	return result
}

func (h *holder) work(ctx context.Context, job *recipe.Job, queue string, retryDelay time.Duration) error {
	if err := ctx.Err(); err != nil {
		h.release(ctx, unusedJob{job})
		return err
	}
	env := []string{"WITAN_JOB_ID=" + job.ID, "WITAN_JOB_QUEUE=" + queue}
	if job.Try > 0 {
		env = append(env, fmt.Sprint("WITAN_JOB_TRY=", job.Try))
	}
	// A command that was told to stop may exit with 0 before its job is done.
	if err := cmp.Or(h.run(ctx, job.Lease, strings.NewReader(job.Value), env...), ctx.Err()); err != nil {
		if ctx.Err() != nil { // the worker was stopped, and the job is not to blame
			retryDelay = 0
		}
		h.release(ctx, failingJob{job, h.app, retryDelay})
		return mentionCancel(err)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), h.ttl.Duration)
	defer cancel()
	return lostClaim(job.Ack(ctx))
}

// lostClaim is lost for the lease of a job.
func lostClaim(err error) error { return mentionCancel(lost(err)) }

// mentionCancel adds the other cause of a lost claim, which a worker cannot tell from an expiry.
func mentionCancel(err error) error {
	if errors.Is(err, recipe.ErrLost) {
		return fmt.Errorf("%w; or the job was cancelled", err)
	}
	return err
}

// unusedJob is the lease of a job that has reached no command and no reader.
type unusedJob struct{ *recipe.Job }

// Release gives the job back without using up a try.
func (j unusedJob) Release(ctx context.Context) error {
	if err := j.HandBack(ctx); !errors.Is(err, recipe.ErrLost) {
		return err
	}
	return nil // the claim is gone already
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
		Use:     "ack NAME RECEIPT...",
		Short:   "Acknowledge jobs",
		Long:    "Acknowledge up to 100 jobs, which removes them from the queue. If a claim has expired, that job stays in the queue and witanctl exits with status 76.",
		Example: `  witanctl queue ack mail "$receipt"`,
		Args:    nameAnd(1, recipe.MaxBatch),
		RunE: func(cmd *cobra.Command, args []string) error {
			return app.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				q := newQueue(c, args[0])
				if len(args) == 2 { // this also works with etcd
					return lostClaim(q.Ack(ctx, args[1]))
				}
				gone, err := q.AckBatch(ctx, args[1:])
				if len(gone) > 0 && err == nil {
					err = fmt.Errorf("%w: %s", recipe.ErrLost, strings.Join(gone, " "))
				}
				return lostClaim(err)
			})
		},
	}
}
