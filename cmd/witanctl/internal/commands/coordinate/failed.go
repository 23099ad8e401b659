package coordinate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func failCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "fail NAME RECEIPT REASON",
		Short:   "Mark a claimed job as failed (a dead letter)",
		Long:    "Mark a claimed job as failed (a dead letter), even if it has tries left. If the claim has expired, the job stays in the queue and witanctl exits with status 76.",
		Example: `  witanctl queue fail mail "$receipt" 'no such mailbox'`,
		Args:    nameAnd(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return app.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				return lostClaim(newQueue(c, args[0]).SetAside(ctx, args[1], args[2]))
			})
		},
	}
}

func failedCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "failed NAME",
		Short:   "List failed jobs (dead letters)",
		Long:    "Print the ID and value of each job in /queues/NAME/failed, and the reason for the failure if the worker gave one.",
		Example: "  witanctl queue failed mail",
		Args:    nameAnd(0, 0),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := app.BulkClient(cmd.Context())
			if err != nil {
				return err
			}
			table := app.Table("ID", "VALUE", "REASON")
			for job, err := range newQueue(c, args[0]).FailedJobs(cmd.Context()) {
				if err == nil && app.JSON() {
					err = app.PrintJSON(jobJSON(job))
				} else if err == nil {
					row := []any{cli.Printable(job.ID), app.Preview(job.Value)}
					if job.Reason != "" || app.Pretty() { // scripts may take the rest of the line for the value
						row = append(row, cli.Printable(job.Reason))
					}
					table.Row(row...)
				}
				if err != nil {
					return cmp.Or(table.Flush(), err)
				}
			}
			return table.Flush()
		},
	}
}

func retryCommand(app *cli.App) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:   "retry NAME {ID... | --all}",
		Short: "Return failed jobs (dead letters) to the queue",
		Long:  "Return failed jobs to their original positions in the queue, reset their count of tries, and print their IDs.",
		Example: `  witanctl queue retry mail 42
  witanctl queue retry mail --all`,
		Args: nameAnd(0, math.MaxInt),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, ids := cmd.Context(), args[1:]
			if all == (len(ids) > 0) {
				return cli.Usagef("give either the ids of jobs or --all")
			}
			c, err := app.BulkClient(ctx)
			if err != nil {
				return err
			}
			q := newQueue(c, args[0])
			if all {
				for job, err := range q.Failed(ctx) {
					if err != nil {
						return err
					}
					ids = append(ids, job.ID)
				}
			}
			retry := func(ctx context.Context, id string) (string, error) { return "", q.Retry(ctx, id) }
			return eachJob(app, ids, func(id string) error {
				// With --all, somebody else may have put a job back meanwhile.
				if err := changeJob(ctx, app, q, id, retry); err != nil && (!all || !errors.Is(err, recipe.ErrNotFailed)) {
					return err
				}
				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "return all failed jobs to the queue")
	return cmd
}

// eachJob calls f for each id. It reports a missing job and goes on, but fails in the end. Other errors stop it.
func eachJob(app *cli.App, ids []string, f func(id string) error) (failed error) {
	for _, id := range ids {
		if err := f(id); coord.IsMissingJob(err) {
			app.Warnf("Error:  %s", err)
			failed = cli.Exit(cli.ExitFailure)
		} else if err != nil {
			return err
		}
	}
	return failed
}

// changeJob applies change to a job of q, and prints its id. change may return the state that the job had.
func changeJob(ctx context.Context, app *cli.App, q recipe.Queue, id string, change func(context.Context, string) (string, error)) error {
	ctx, cancel := app.Bounded(ctx)
	defer cancel()
	id, was, err := coord.WithJobID(ctx, id, change)
	if err != nil {
		return fmt.Errorf("job %s of %s: %w", cli.Printable(id), cli.Printable(q.Dir), err)
	}
	result := map[string]string{"id": id}
	if was != "" {
		result["was"] = was
	}
	if was == string(coord.Claimed) {
		app.Warnf("Job %s was running, so its work may have happened.", cli.Printable(id))
	}
	return app.Result(result, "%s", cli.Printable(id))
}
