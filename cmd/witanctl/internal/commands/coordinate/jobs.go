package coordinate

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// jobJSON returns a job for JSON, whose strings cannot hold a binary value.
func jobJSON(job recipe.JobInfo) any {
	shown := struct {
		recipe.JobInfo
		Bytes []byte `json:"valueBase64,omitempty"`
	}{JobInfo: job}
	if !utf8.ValidString(job.Value) {
		shown.Bytes = []byte(job.Value)
	}
	return shown
}

func jobsCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "jobs NAME",
		Short:   "List the jobs",
		Long:    "Print the ID, state, number of tries and value of each job. Ready and claimed jobs come first, then delayed jobs, then failed jobs.",
		Example: "  witanctl queue jobs mail",
		Args:    nameAnd(0, 0),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := app.BulkClient(cmd.Context())
			if err != nil {
				return err
			}
			table := app.Table("ID", "STATE", "TRIES", "VALUE")
			for job, err := range newQueue(c, args[0]).Jobs(cmd.Context()) {
				if err == nil && app.JSON() {
					err = app.PrintJSON(jobJSON(job))
				} else if err == nil {
					table.Row(cli.Printable(job.ID), job.State, job.Tries, app.Preview(job.Value))
				}
				if err != nil {
					return cmp.Or(table.Flush(), err)
				}
			}
			return table.Flush()
		},
	}
}

func showJobCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "show NAME ID",
		Short:   "Show a job",
		Long:    "Print a job's state, tries and age, then an empty line and its value.",
		Example: "  witanctl queue show mail 42",
		Args:    nameAnd(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return app.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				_, job, err := coord.WithJobID(ctx, args[1], newQueue(c, args[0]).Job)
				if err != nil {
					return err
				}
				head := fmt.Sprintf("state: %s\ntries: %d\n", job.State, job.Tries)
				if !job.Since.IsZero() {
					head += fmt.Sprintln("age:", max(0, time.Since(job.Since)).Truncate(time.Second))
				}
				if !job.Due.IsZero() {
					head += fmt.Sprintln("due:", job.Due.Format(time.RFC3339))
				}
				if job.Reason != "" {
					head += fmt.Sprintln("reason:", cli.Printable(job.Reason))
				}
				return app.Result(jobJSON(job), "%s\n%s", head, job.Value)
			})
		},
	}
}

func cancelCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "cancel NAME ID...",
		Short:   "Remove jobs in any state",
		Long:    "Remove jobs, including delayed and failed ones. If a job is claimed, its worker loses the claim, and witanctl warns you that the job was running.",
		Example: "  witanctl queue cancel mail 42",
		Args:    nameAnd(1, math.MaxInt),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := app.Client(cmd.Context())
			if err != nil {
				return err
			}
			q := newQueue(c, args[0])
			return eachJob(app, args[1:], func(id string) error { return changeJob(cmd.Context(), app, q, id, q.CancelWithState) })
		},
	}
}

func purgeCommand(app *cli.App) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:     "purge NAME --all",
		Short:   "Remove all jobs",
		Long:    "Remove all jobs at once, whatever their state. Workers lose their claims on running jobs.",
		Example: "  witanctl queue purge mail --all",
		Args:    nameAnd(0, 0),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !all {
				return cli.Usagef("this removes every job of the queue; confirm that with --all")
			}
			return app.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error { return newQueue(c, args[0]).Purge(ctx) })
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "confirm that you want to remove every job")
	return cmd
}
