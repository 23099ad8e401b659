package trees

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

const (
	// resumeWithin is for how long after a rollback's last write the same words are taken for a repetition.
	resumeWithin = time.Hour
	// inFlight allows for a batch that is applied after its sender was killed.
	inFlight = time.Second
)

// rollback is the command rollback.
type rollback struct {
	review
	cmd      *cobra.Command
	expiring bool
	when     string // --at

	root    string
	at      cli.Point[uint64]
	wanted  *treefile.Tree
	prefix  string   // of the journals for this cluster, API and root
	journal *journal // of this rollback, from an earlier run if there was one
	others  []*journal
}

func rollbackCommand(app *cli.App) *cobra.Command {
	r := &rollback{review: review{app: app, prune: true, ownPast: true, renumber: true}}
	cmd := &cobra.Command{
		Use:   "rollback KEY WHEN",
		Short: "Revert a key or a directory to its state at a time or an index",
		Long: `Revert a key, or a directory with everything below it, to its state at a given
time or right after an index. Keys that were added since then are deleted.
In v3, /app means that key and the keys below /app/, but not /apple.
In v2, a rollback of / leaves queues and topics alone; name them to revert them.
It does revert other keys below /queues and /topics.

rollback shows the changes first, and asks for confirmation on a terminal. It
makes them as new writes, so you can revert a rollback too.

` + whenHelp + `

rollback leaves locks and elections alone. A rollback to a time also skips other
expiring keys: those that have or had a TTL, a lease, or a parent directory with a
TTL. --expiring reverts all of these, so it can take a lock from its holder. A key
whose lease has ended then expires again immediately.

An index in the middle of a batch is refused, because that state never existed.

If the old values of some keys are no longer available, rollback lists those keys,
reverts the others, and fails. It only warns about keys that normally have a short
history, such as locks, unless the history of KEY itself is missing.

If a rollback stops partway, it prints the command that finishes it. One that takes
several batches saves the old values in ~/.local/state/witanctl until it is done.`,
		Example:           "  witanctl rollback /app 10m\n  witanctl rollback --dry-run --at 14:02 /app\n  witanctl rollback /app/db/host INDEX",
		Args:              r.checkArgs,
		ValidArgsFunction: app.CompleteKeys(1),
		RunE:              withSpace(app, r.rollBack),
	}
	r.cmd, r.write = cmd, r.writeWithJournal
	r.bind(cmd)
	cmd.Flags().BoolVar(&r.expiring, "expiring", false, "also restore and delete locks and other expiring keys")
	cmd.Flags().StringVar(&r.when, "at", "", "the `time` or index, instead of WHEN")
	return cmd
}

func (r *rollback) checkArgs(cmd *cobra.Command, args []string) error {
	switch {
	case !cmd.Flags().Changed("at"):
		return cobra.ExactArgs(2)(cmd, args)
	case len(args) == 2:
		return cli.Usagef("give either WHEN or --at")
	}
	return cobra.ExactArgs(1)(cmd, args)
}

func (r *rollback) rollBack(ctx context.Context, s kvclient.Client, args []string) (err error) {
	if args[0] == "" { // an unset shell variable must not mean "everything"
		return cli.Usagef("key required")
	}
	if len(args) == 1 {
		args = []string{args[0], r.when}
	}
	if r.at, err = parsePoint(r.app, args[1]); err != nil {
		return err
	}
	r.root, r.leaveExpiring = s.Layout().Key(args[0]), r.at.Time != nil && !r.expiring
	r.touchContenders = r.expiring
	if err := r.checkBatch(ctx, s); err != nil {
		return err
	}
	if s.Layout() == treefile.V2 && r.root == "/" { // otherwise waiting jobs would go, and finished ones come back
		r.spared = []string{coord.QueuesDir, coord.TopicsDir}
	}
	if err := r.chooseJournal(ctx, s, args[1]); err != nil {
		return err
	}
	if err := r.readWanted(ctx, s); err != nil {
		return err
	}
	if r.wanted.Len() == 0 && len(r.wanted.Unknown) == 0 {
		where, index := r.root, args[1]
		if r.at.Time != nil {
			index = strconv.FormatUint(r.at.Number, 10)
		}
		if below := treefile.Below(where); r.app.V3() && below != where { // the user may have meant any prefix
			where += " or below " + below
		}
		return fmt.Errorf("there was nothing at %s at %s %s; see: %s history %s", where, r.app.IndexName(), index, r.app.Program(), cli.ShellQuote(r.root))
	}
	incomplete := failIfUnknown(r.app, "rollback", r.wanted)
	if err := r.run(ctx, s, r.wanted); err != nil || r.dryRun {
		return cmp.Or(err, incomplete)
	}
	for _, j := range r.others {
		if j.hasTargetOf(r.journal) && !j.hasTree() { // superseded; a tree may be the last copy
			err = errors.Join(err, j.remove())
		}
	}
	if err := errors.Join(err, r.journal.remove()); err != nil {
		r.app.Warnf("Warning: %v.", err)
	}
	return incomplete
}

// checkBatch refuses to create a state that never existed. It goes on if the server has no list of changes for this
// user, but not after a failure that may pass.
func (r *rollback) checkBatch(ctx context.Context, s kvclient.Client) error {
	err := kvclient.CheckBatch(ctx, s, r.root, r.at)
	if inside, ok := errors.AsType[*kvclient.InsideBatchError](err); ok {
		return cli.Usagef("nothing was changed, because %v", inside)
	}
	if kvclient.IsTemporary(err) {
		return err
	}
	return nil
}

// chooseJournal finds out whether the command continues an unfinished rollback, and then takes the moment of that one.
//
// An age that is typed again has moved, perhaps past the mistake. As long as it is before the last write of the
// earlier run, going there could undo that run's work, so it is never taken literally. A later moment has all of that work.
func (r *rollback) chooseJournal(ctx context.Context, s kvclient.Client, when string) error {
	id, err := s.ClusterID(ctx)
	if err != nil {
		return err
	}
	r.prefix = fmt.Sprintf("rollback-%.8x-", sha256.Sum256(fmt.Appendf(nil, "%s %t %s", id, r.app.V3(), strings.TrimSuffix(r.root, "/"))))
	endpoints := cmp.Or(r.app.Connection.DiscoverySRV, strings.Join(r.app.Connection.Endpoints, ","))
	r.journal = &journal{Endpoints: endpoints, Root: cli.Printable(r.root), When: when, Time: r.at.Time}
	at := r.at
	for _, j := range findJournals(r.prefix, r.app.Warnf) {
		byTime := at.Time != nil && j.Time != nil
		same := byTime && at.Time.Equal(*j.Time) || at.Number != 0 && at.Number == j.Index
		moved := byTime && when == j.When && timefmt.IsAge(when) && at.Time.Before(j.lastWrite.Add(inFlight))
		switch {
		case same && j.hasTargetOf(r.journal) && !r.journal.hasTree():
			r.others, r.journal = append(r.others, r.journal), j
		case moved && j.hasTargetOf(r.journal) && time.Since(j.lastWrite) < resumeWithin && r.journal.dir == "":
			r.journal, r.at.Time = j, j.Time
			r.app.Warnf("Continuing the unfinished rollback, for which %s meant %s.", when, timefmt.Format(*j.Time, time.Local))
		case moved:
			return cli.Usagef("%s meant %s for an unfinished rollback, and now means %s, which may undo its work; give one of these times",
				when, timefmt.Format(*j.Time, time.Local), timefmt.Format(*at.Time, time.Local))
		default:
			if r.others = append(r.others, j); j.hasTree() {
				r.app.Warnf("Warning: another rollback of %s is unfinished, and its values are in %s. Remove that directory, or finish it with: %s",
					j.Root, j.dir, j.Command)
			}
		}
	}
	return nil
}

// readWanted prefers a complete history to the journal, because the cluster knows which leases have ended since.
func (r *rollback) readWanted(ctx context.Context, s kvclient.Client) (err error) {
	r.wanted, err = readAt(ctx, r.app, s, r.root, &r.at, !r.expiring)
	if worse := err == nil && len(r.wanted.Unknown) > 0 && r.journal.hasTree(); !worse && !kvclient.IsCompacted(err) {
		return err
	}
	if !r.journal.hasTree() {
		return explainCleared(r.app, err)
	}
	r.app.Warnf("The history no longer has that state; reading it from %s.", r.journal.dir)
	if r.wanted, err = r.journal.readTree(s.Layout(), r.root); err != nil {
		return fmt.Errorf("cannot read %s: %w", r.journal.dir, err)
	}
	return nil
}

// writeWithJournal makes the changes. It advises a command with the exact moment, which is safe even without a journal.
func (r *rollback) writeWithJournal(ctx context.Context, s kvclient.Client, changes iter.Seq[undo.Step]) error {
	j, exact := r.journal, strconv.FormatUint(cmp.Or(r.at.Number, r.wanted.Index), 10)
	if r.at.Time != nil { // an index would revert expiring keys too
		exact = timefmt.Format(*r.at.Time, time.Local)
	}
	args := []string{r.root, exact}
	if r.when != "" { // the command line repeats the flags
		r.when, args = exact, args[:1]
	}
	j.Command = r.app.CommandLine(r.cmd, args...)
	first := j.dir == ""
	if first {
		j.Index = r.wanted.Index
		_ = j.save(r.prefix, nil) // saveTree reports a failure where it can lose data
	}
	j.touch()
	done, err := applyAndReport(ctx, r.app, s, changes, kvclient.ApplyOptions{
		MaySkip: anyChange, BeforeSplit: func() error { return r.saveTree(ctx) }, Progress: func(int) { j.touch() },
	})
	j.touch()
	switch _, ended := errors.AsType[*kvclient.SkippedError](err); {
	case err == nil:
		return nil
	case ended:
		hint := "the rest is rolled back, and the skipped keys stay as they were written."
		if j.hasTree() {
			hint += " If that is right, remove " + j.dir + "."
		}
		_ = r.cmd.Flags().Set("yes", "true") // a busy key would change again during the question
		return cli.WithHint(err, hint+" To revert them too, with all that was written since, run: "+r.app.CommandLine(r.cmd, args...))
	case first && done == 0 && !j.hasTree() && !worthRepeating(ctx, err):
		return errors.Join(err, j.remove())
	}
	return cli.WithHint(err, "to finish the rollback, run: "+j.Command)
}

// saveTree adds the wanted tree to the journal. Without a writable disk a script goes on, and a person is asked.
func (r *rollback) saveTree(ctx context.Context) error {
	j := r.journal
	if j.hasTree() {
		return nil
	}
	if err := j.save(r.prefix, r.wanted); err != nil {
		r.app.Warnf("Warning: cannot save the old values (%v). If this rollback stops half way, its writes may have pushed the rest "+
			"out of the history. XDG_STATE_HOME chooses another directory.", err)
		if !r.yes && !r.app.Confirm(ctx, "Go on without a copy?") {
			return err
		}
	} else {
		r.app.Warnf("The old values are in %s until the rollback is finished.", j.dir)
	}
	r.app.Warnf("If it is interrupted, run: %s", j.Command)
	return nil
}
