// Package status has the commands that query every member: status shows the results, and doctor
// diagnoses problems. Package doctor has the survey and the checks.
package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// Commands returns the commands of this package.
func Commands(app *cli.App) []*cobra.Command {
	return []*cobra.Command{cli.BothAPIs(statusCommand(app)), cli.BothAPIs(doctorCommand(app))}
}

func statusCommand(app *cli.App) *cobra.Command {
	var watch bool
	var interval time.Duration
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show members, leaders, lag, size and memory",
		Long: `Show one line per member, with its name, ID, endpoint, state, version, the Raft
groups that it leads, its v2 index, its lag in log entries, and its disk and
memory usage. A learner shows "(learner)" instead of groups. On a terminal, the
line also shows the newest cluster version that the member supports.

Below the table are the state of both APIs, the cluster version, and any members
that prevent that version from increasing. For each member with
--backup-continuous, a line shows the age of its backup archive.

With --api 3, the columns after the groups describe the v3 data:

- the current revision, and the oldest revision that you can read
- the number of keys and leases
- the size of the keys, of their history and of the quota
- active alarms
- whether the data's hash matches that of other members at the same log entry

The command exits with status 5 if any member is not ready, or if the endpoints
belong to different clusters.`,
		Example: "  witanctl status\n  witanctl status --watch\n  witanctl v3 status\n  witanctl status -o json    # also term, index and voters of each group",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := app.Cluster(cmd.Context())
			if err != nil {
				return err
			}
			if watch {
				return watchStatus(cmd.Context(), app, c, interval)
			}
			members, err := queryMembers(cmd.Context(), c)
			if err == nil {
				err = printStatus(app, members)
			}
			if err != nil {
				return err
			}
			if err := compareEndpoints(cmd.Context(), c, members).Err(); err != nil {
				return cli.Failf(cli.ExitUnhealthy, "%w", err)
			}
			if slices.ContainsFunc(members, func(m *doctor.Member) bool { return m.State != doctor.StateReady }) {
				err = cli.Failf(cli.ExitUnhealthy, "not all members are ready; 'witanctl doctor' says why")
			}
			if err != nil && !anyReady(members) {
				return cli.WithHint(err, cli.QuorumHint)
			}
			return err
		},
	}
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "refresh the status until interrupted")
	cmd.Flags().DurationVar(&interval, "interval", 2*time.Second, "time between refreshes with --watch")
	return cmd
}

func watchStatus(ctx context.Context, app *cli.App, c *cli.Cluster, interval time.Duration) error {
	if interval <= 0 {
		return errors.New("--interval must be positive")
	}
	for ; ; ctxtime.Sleep(ctx, interval) {
		members, err := queryMembers(ctx, c)
		if ctx.Err() != nil {
			return nil
		}
		app.ClearScreen()
		if err != nil {
			app.Warnf("Error:  %v", err)
		} else if err := printStatus(app, members); err != nil {
			return err
		} else if err := compareEndpoints(ctx, c, members).Err(); err != nil {
			app.Warnf("Error:  %v", err)
		}
		// Go on through the others when the given member stops.
		for _, m := range members {
			if m.State == doctor.StateReady && !slices.Contains(c.Endpoints(), m.Endpoint) {
				_ = c.SetEndpoints(append(c.Endpoints(), m.Endpoint)) // it has just responded, so it is valid
			}
		}
	}
}

func printStatus(app *cli.App, members []*doctor.Member) error {
	if !doctor.AddV3Status(members) && app.V3() && slices.ContainsFunc(members, func(m *doctor.Member) bool { return m.State == doctor.StateReady }) {
		app.Warnf("The cluster does not serve the v3 API yet; docs/upgrade.md says how to upgrade it.")
	}
	if app.JSON() {
		return app.PrintJSON(map[string]any{"members": members})
	}
	size := func(bytes uint64) any {
		if app.Pretty() {
			return humanize.IBytes(bytes)
		}
		return bytes
	}
	columns := []string{"INDEX", "LAG", "SIZE", "MEMORY"}
	if app.V3() {
		columns = v3Columns
	} else if app.Pretty() { // programs rely on the columns of a pipe
		columns = append(columns, "SUPPORTS")
	}
	table := app.Table(slices.Concat([]string{"NAME", "ID", "ENDPOINT", "STATE", "VERSION", "LEADS"}, columns)...)
	for _, m := range members {
		color, figures := cli.Red, []any{"-", "-", "-", "-", "-", "-"}
		if m.State == doctor.StateReady {
			color = cli.Green
		}
		if m.Responded() {
			figures = []any{cmp.Or(m.Version, "-"), ledGroups(m), m.Index, m.Lag, size(m.SizeBytes), size(m.MemoryBytes)}
		}
		if m.IsLearner { // it leads nothing
			figures[1] = "(learner)"
		}
		if app.V3() {
			figures = append(figures[:2], v3Figures(m.V3, size)...)
		} else if app.Pretty() {
			figures = append(figures, supports(m))
		}
		table.Row(append([]any{cli.Printable(cmp.Or(m.Name, "-")), m.ID, cmp.Or(m.Endpoint, "-"), app.Paint(color, m.State)}, figures...)...)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	for _, m := range members {
		if summary := m.CatchUpSummary(); summary != "" && app.Pretty() {
			fmt.Fprintln(app.Stdout, summary+".")
		} else if summary != "" {
			app.Warnf("%s.", summary)
		}
	}
	printArchives(app, members)
	printBothAPIs(app, members)
	switch u := doctor.BestView(members); {
	case u != nil && app.Pretty():
		fmt.Fprintln(app.Stdout, u.Summary())
	case u != nil && len(u.WaitsFor) > 0:
		app.Warnf("%s", u.Summary())
	}
	return nil
}

// printArchives gives the age of each archive. Programs parse the lines of a pipe, so there it goes to standard error.
func printArchives(app *cli.App, members []*doctor.Member) {
	for _, m := range members {
		switch {
		case m.Archive == nil:
		case !app.Pretty():
			app.Warnf("%s.", m.ArchiveSummary())
		case m.Archive.Late:
			fmt.Fprintln(app.Stdout, app.Paint(cli.Red, m.ArchiveSummary()+"; 'witanctl doctor' says why."))
		default:
			fmt.Fprintln(app.Stdout, m.ArchiveSummary()+".")
		}
	}
}

// printBothAPIs says how far each API is, since the table has the figures of only one. The columns of a
// pipe are fixed, so there it is a hint, and only given if the table hides keys of v3.
func printBothAPIs(app *cli.App, members []*doctor.Member) {
	var index uint64
	var v3 *doctor.V3Space
	for _, m := range members {
		if index = max(index, m.Index); m.V3 != nil && (v3 == nil || m.V3.Revision > v3.Revision) {
			v3 = m.V3
		}
	}
	if v3 == nil {
		return
	}
	content := cli.Count(int(v3.Keys), "key") + " and " + cli.Count(int(v3.Leases), "lease")
	if app.Pretty() {
		fmt.Fprintf(app.Stdout, "v2 is at index %d. v3 is at revision %d, with %s.\n", index, v3.Revision, content)
	} else if !app.V3() && v3.Keys+v3.Leases > 0 {
		app.Hint(fmt.Sprintf("the index is that of v2; v3 has %s; try: witanctl v3 status", content))
	}
}

// supports returns the newest cluster version of the member's binary.
func supports(m *doctor.Member) string {
	if m.Upgrade == nil {
		return "-"
	}
	return strconv.Itoa(m.Upgrade.Supported)
}

func ledGroups(m *doctor.Member) string {
	var groups []string
	for _, r := range m.Replicas() {
		if r.Leader == m.ID {
			groups = append(groups, cmp.Or(cli.Printable(r.Kind), "g"+strconv.Itoa(r.Group)))
		}
	}
	return cmp.Or(strings.Join(groups, ","), "-")
}

var v3Columns = []string{"REVISION", "COMPACTED", "KEYS", "LEASES", "SIZE", "HISTORY", "QUOTA", "ALARMS", "HASH"}

// v3Figures returns the cells of v3Columns.
func v3Figures(s *doctor.V3Space, size func(uint64) any) []any {
	if s == nil {
		return slices.Repeat([]any{"-"}, len(v3Columns))
	}
	return []any{
		s.Revision, s.Compacted, s.Keys, s.Leases, size(s.LiveBytes), size(s.HistoryBytes), size(s.QuotaBytes),
		cmp.Or(strings.Join(s.Alarms, ","), "-"), cmp.Or(s.Hash, "-"),
	}
}
