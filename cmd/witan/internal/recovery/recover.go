package recovery

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/internal/util/localpath"
	"github.com/witan-kv/witan/internal/util/shell"
	"github.com/witan-kv/witan/internal/util/writable"
)

// Recover is `witan recover`.
func Recover() command.Command {
	return command.Command{
		Name:    "recover",
		Summary: "rebuild a cluster that has permanently lost its quorum",
		Usage:   []string{"DIR...", "DIR --apply"},
		Text: `Turn one surviving member into a single-member cluster. You can also use this command when
the only remaining data directory is damaged.

1. Stop all members.
2. Run witan recover with the data directories of all surviving members. This is a dry run,
   which changes nothing and works on copies in $TMPDIR. It reports which data directory to
   keep, and what would be lost.
3. Run witan recover DIR --apply, where DIR is the data directory to keep. Run this step as
   root, or as the system user that runs the member.`,
		Terms:       dirHelp,
		MaxOperands: command.Many,
		Define:      defineRecover,
	}
}

func defineRecover(flags *flag.FlagSet) command.Run {
	var dirs []string // not a Source, of which only the last --from counts
	flags.Func("from", "another way to give a DIR; may be repeated", appendTo(&dirs))
	flags.Func("data-dir", "the same as --from", appendTo(&dirs))
	apply := flags.Bool("apply", false, "make the member that owns DIR the only member of the cluster; this cannot be undone")
	keep := flags.Bool("keep-uncommitted", false, "has no effect: a recovery keeps all writes in the member's Raft log")
	salvage := flags.Bool("salvage", false, "with --apply: recover whatever is readable in a damaged DIR")
	withoutUsers := flags.Bool("without-users", false, "with --apply --salvage: continue although the users may be lost; without a cluster key, the member may then start with authentication disabled")
	return func(ctx context.Context, call *command.Call) error {
		dirs = append(dirs, call.Operands...)
		for _, dir := range dirs {
			if err := localpath.Check(dir); err != nil {
				return err
			}
		}
		switch {
		case len(dirs) == 0, *keep && !*apply, *apply && len(dirs) > 1:
			return command.Usagef("write witan recover DIR... for a dry run, or witan recover --apply DIR")
		case *apply: // warnings now concern the real directory
			cfg := offline.Config{DataDir: dirs[0], Salvage: *salvage, WithoutUsers: *withoutUsers, Logger: command.NewLogger(call.Stderr, "warn")}
			return applyRecovery(ctx, cfg, call.Stdout)
		}
		return planRecovery(ctx, offline.Config{Salvage: true, WithoutUsers: true, Logger: command.NewLogger(call.Stderr, "error")}, dirs, call.Stdout)
	}
}

func applyRecovery(ctx context.Context, cfg offline.Config, stdout io.Writer) error {
	r, err := offline.Recover(ctx, cfg)
	if err != nil {
		return err
	}
	fmt.Fprintf(stdout, "%s now holds the only member of its cluster; removed for good: %x\n", cfg.DataDir, r.Removed)
	fmt.Fprintf(stdout, "new indexes are above %d; a watch from an older one gets error 401\n", r.FirstIndex)
	if r.FlatKeys+r.Leases > 0 {
		fmt.Fprintf(stdout, "v3 keys: %d, leases: %d; new revisions are above %d, older ones count as compacted\n", r.FlatKeys, r.Leases, r.Revision)
	}
	printUsers(stdout, "kept", r.TreeUsers, r.FlatUsers, r.Unified)
	if printDamage(stdout, "", &r.Damage); len(r.Damage.Faults) > 0 {
		fmt.Fprintln(stdout, "Damaged files are kept in the directory, in folders that end in .damaged.")
	}
	fmt.Fprintln(stdout, "Start it as usual. Then add members, each with an empty data directory.")
	fmt.Fprintln(stdout, "With --cluster-key they add themselves, if their --join names this member.")
	fmt.Fprintln(stdout, "Without a cluster key, add one at a time with witanctl member add NAME PEER-URL, and start it with the variables that this prints.")
	fmt.Fprintln(stdout, "Move the old directories of the other members aside and keep them: they may hold keys that this member lacks.")
	return nil
}

// planRecovery is the dry run.
func planRecovery(ctx context.Context, cfg offline.Config, dirs []string, stdout io.Writer) error {
	all, err := offline.Survey(ctx, cfg, dirs)
	if err != nil {
		return err
	}
	var best *offline.Survivor
	for i := range all {
		s := &all[i]
		if s.Err != nil {
			fmt.Fprintf(stdout, "%s: cannot be used: %v\n", s.Dir, s.Err)
			continue
		}
		describeSurvivor(stdout, s)
		if best == nil || cmp.Or(len(s.Damage.Missing)-len(best.Damage.Missing), cmp.Compare(s.Missing.Count, best.Missing.Count), lag(s)-lag(best)) < 0 {
			best = s
		}
	}
	if best == nil && slices.ContainsFunc(all, func(s offline.Survivor) bool { return errors.Is(s.Err, durable.ErrLocked) }) {
		return errors.New("stop all members, and run witan recover again")
	}
	if best == nil {
		return errors.New("no directory can be used; if that cannot be mended, restore a backup with witan restore")
	}
	adviseRecovery(stdout, best, all)
	return nil
}

// lag ranks directories that lack equally many changes of keys. Members and users count for more than leases.
func lag(s *offline.Survivor) int {
	n := min(len(s.AddedBehind), 1)
	if s.MetaBehind {
		n += 2
	}
	return n
}

func describeSurvivor(w io.Writer, s *offline.Survivor) {
	members := fmt.Sprint(len(s.Members))
	if s.Damage.UsersLost {
		members = "unknown"
	}
	fmt.Fprintf(w, "%s: member %s (%x) of cluster %x; members: %s\n", s.Dir, cmp.Or(s.Self.Name, "?"), s.Self.ID, s.ClusterID, members)
	if s.Self.IsLearner {
		fmt.Fprintln(w, "  it is a learner; a recovery makes it a voter")
	}
	if s.Founding != 0 {
		fmt.Fprintf(w, "  founding: %x\n", s.Founding)
	}
	fmt.Fprintf(w, "  index of each group: %d\n", s.Indexes)
	if s.Revision > 1 || s.Leases > 0 {
		fmt.Fprintf(w, "  v3 keys: %d, leases: %d; revision %d\n", s.FlatKeys, s.Leases, s.Revision)
	}
	fmt.Fprintf(w, "  last write: %s\n", cmp.Or(lastWrite(s), "none in its history"))
	fmt.Fprintf(w, "  changes that only the other directories have: %s\n", describeChanges(s.Missing))
	fmt.Fprintf(w, "  writes in its log that are not known to be committed: %s\n", describeChanges(s.Undecided))
	if hasOtherPast(*s) {
		fmt.Fprintf(w, "  it has another past than %s, whose changes are not counted here\n", strings.Join(s.OtherPasts, ", "))
	}
	if s.MetaBehind {
		fmt.Fprintln(w, "  another directory has newer records of members or users")
	}
	for _, group := range s.AddedBehind {
		fmt.Fprintf(w, "  another directory has newer changes in group %s\n", group)
	}
	if len(s.Advertised) > 0 {
		fmt.Fprintf(w, "  the cluster knows it at %s, but it was last started with %s\n", strings.Join(s.Self.PeerURLs, ","), strings.Join(s.Advertised, ","))
	}
	if cause, _, _ := strings.Cut(s.Rejected, ";"); cause != "" {
		fmt.Fprintf(w, "  it does not start: %s\n", shell.Printable(cause))
	}
	printDamage(w, "  ", &s.Damage)
}

// lastWrite returns the time of s's last write in a form that --since takes, or "".
func lastWrite(s *offline.Survivor) string {
	if s.LastWrite.IsZero() {
		return ""
	}
	return s.LastWrite.Local().Format("2006-01-02T15:04:05.000Z07:00")
}

// adviseArchive sends the operator to the backups, which the lost members may have written after s had stopped.
func adviseArchive(w io.Writer, s *offline.Survivor) {
	list := "witan changes ARCHIVE"
	if since := lastWrite(s); since != "" {
		list += " --since " + since
	}
	fmt.Fprintf(w, "An archive or a backup may be newer. Compare first: %s, or witan verify BACKUP\n", list)
	fmt.Fprintf(w, "If that shows a v2 index above %d or a v3 revision above %d, a recovery drops those writes, and witan restore keeps them.\n",
		slices.Max(append([]uint64{0}, s.Indexes...)), s.Revision)
}

func describeChanges(c offline.Changes) string {
	text := fmt.Sprint(c.Count)
	if c.Estimate {
		text = "up to " + text
	}
	if len(c.Keys) > 0 {
		text += fmt.Sprintf(", first of %q", c.Keys)
	}
	return text
}

func isDamaged(s offline.Survivor) bool { return s.Err != nil || len(s.Damage.Faults) > 0 }

func isRejected(s offline.Survivor) bool { return s.Rejected != "" }

func hasOtherPast(s offline.Survivor) bool { return len(s.OtherPasts) > 0 }

// adviseRecovery prints the next steps. best is the directory that lacks the least.
func adviseRecovery(w io.Writer, best *offline.Survivor, all []offline.Survivor) {
	var absent []string // without best
	intact, voters := 0, 0
	for _, m := range best.Members {
		switch {
		case m.IsLearner: // it does not count for the quorum
			continue
		case slices.ContainsFunc(all, func(s offline.Survivor) bool { return !isDamaged(s) && s.Rejected == "" && s.Self.ID == m.ID }):
			intact++
		case m.Name == "": // nor does a member that has never started
			continue
		case m.ID != best.Self.ID:
			absent = append(absent, m.Name)
		}
		voters++
	}
	fmt.Fprintln(w, "This was a dry run; nothing was changed.")
	if slices.ContainsFunc(all, hasOtherPast) {
		adviseChoice(w, all)
		return
	}
	if len(all) > 1 && slices.ContainsFunc(all, isRejected) {
		fmt.Fprintln(w, "These directories may have different pasts. The counts above are then wrong, and any directory may hold writes that the others have lost.")
		fmt.Fprintln(w, "Keep copies of all, and see WitanDataDiffers in docs/alerts.md. To go on with a machine that was not set back: witan recover --apply DIR")
		if 2*intact <= voters {
			return // no directory can be recommended
		}
	}
	if 2*intact > voters {
		adviseStart(w, best, all, intact, voters)
		return
	}
	lost := "what is listed under it"
	if slices.Sort(absent); len(absent) > 0 {
		lost += ", and whatever only " + strings.Join(absent, ", ") + " had"
	}
	alone := len(best.Members) == 1
	if isDamaged(*best) && (!alone || best.Damage.UsersLost) {
		fmt.Fprintln(w, "If other members are a quorum, replace the damaged member instead, and nothing is lost.")
	}
	fmt.Fprintf(w, "Keep %s. Lost with it: %s.\n", best.Dir, lost)
	if best.Undecided.Count > 0 {
		fmt.Fprintln(w, "The writes in its log are kept, because clients may have been told that they were done.")
	}
	if best.Damage.UsersLost {
		fmt.Fprintf(w, "Warning: %s.\n", usersLostWarning)
	}
	adviseArchive(w, best)
	fmt.Fprintf(w, "Make sure that no other member runs, then: witan recover --apply %s\n", applyArgs(best))
}

// adviseChoice is adviseRecovery for directories with different pasts. Only the operator knows whose writes matter.
func adviseChoice(w io.Writer, all []offline.Survivor) {
	fmt.Fprintln(w, "These directories have different pasts, as after a majority was set back to old disks. Each side may hold writes that the others have lost.")
	fmt.Fprintln(w, "Keep copies of all, and see WitanDataDiffers in docs/alerts.md. Choose a side, and keep the other members stopped until you have replaced them.")
	var sides []string
	for _, s := range all {
		var dirs []string
		for _, other := range all {
			if other.Err == nil && !slices.Contains(s.OtherPasts, other.Dir) {
				dirs = append(dirs, shell.Quote(other.Dir))
			}
		}
		if side := strings.Join(dirs, " "); hasOtherPast(s) && !slices.Contains(sides, side) {
			sides = append(sides, side)
			fmt.Fprintf(w, "  For the steps to go on with the data of %s: witan recover %s\n", s.Dir, side)
		}
	}
}

// adviseStart is adviseRecovery for directories that are a quorum.
func adviseStart(w io.Writer, best *offline.Survivor, all []offline.Survivor, intact, voters int) {
	moved := voters > 1 && slices.ContainsFunc(all, func(s offline.Survivor) bool { return len(s.Advertised) > 0 })
	switch {
	case slices.ContainsFunc(all, isRejected):
		fmt.Fprintf(w, "%d of %d members are a quorum. To go on with their data, start them, and replace each member that does not start.\n", intact, voters)
	case moved:
		fmt.Fprintf(w, "%d of %d members are a quorum, if they reach each other at the URLs that the cluster knows. Start them there, and nothing is lost.\n", intact, voters)
		fmt.Fprintf(w, "If those addresses are gone for good, go on with %s:\n", best.Dir)
		fmt.Fprintf(w, "  1. witan recover --apply %s\n", applyArgs(best))
		fmt.Fprintf(w, "  2. Start that member, and run: witanctl member update %x NEW-PEER-URL\n", best.Self.ID)
		fmt.Fprintln(w, "  3. Add the other members again, each with an empty data directory.")
	case slices.ContainsFunc(all, isDamaged):
		fmt.Fprintf(w, "%d of %d members are intact, and a quorum. Start them, and nothing is lost. Then replace each member that does not start.\n", intact, voters)
	case slices.ContainsFunc(all, func(s offline.Survivor) bool { return errors.Is(writable.Dir(s.Dir), syscall.EROFS) }):
		fmt.Fprintf(w, "%d of %d members are intact, and a quorum. Copy each read-only directory to a writable disk, start them, and nothing is lost.\n", intact, voters)
	default:
		fmt.Fprintf(w, "No recovery is needed: %d of %d members are a quorum. Start them, and nothing is lost.\n", intact, voters)
	}
}

// applyArgs returns the end of the command line that recovers s.
func applyArgs(s *offline.Survivor) string {
	if s.Damage.UsersLost {
		return "--salvage --without-users " + shell.Quote(s.Dir)
	}
	if isDamaged(*s) {
		return "--salvage " + shell.Quote(s.Dir)
	}
	return shell.Quote(s.Dir)
}
