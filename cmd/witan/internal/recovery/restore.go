package recovery

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/backups"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/cmd/witan/internal/memlimit"
	"github.com/witan-kv/witan/internal/datafiles"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/internal/util/localpath"
)

// restoration is what `witan restore` and `witan snapshot restore` are asked to do, beside the member's settings.
type restoration struct {
	archiveSource                    // from is a backup unless a moment is given
	moment                           momentFlags
	indexBump, revisionBump          uint64
	exactBump, requireHash, skipHash bool // see offline.Config
}

// Restore is `witan restore`.
func Restore() command.Command {
	return command.Command{
		Name:    "restore",
		Summary: "restore a backup into a data directory for a new cluster",
		Usage:   []string{"BACKUP [SETTINGS]", "ARCHIVE --at TIME [SETTINGS]"},
		Text: `Pass the same settings that you will start the member with. --groups defaults to the number of
Raft groups in the backup. BACKUP can also be a snapshot from etcd 3.4 to 3.7.

With --cluster-key, restore on one machine only, and then start the other members with --join
and empty data directories. Without a cluster key, restore every member of --initial-cluster
before you start any of them.

Check that the members' clocks are correct, because the new cluster derives its first index and
revision from the current time. This keeps the new numbers above any that clients saw after the
backup was made.`,
		Terms:       backupHelp + archiveHelp,
		Source:      true,
		MaxOperands: command.Many, // defineRestore rejects them, with the released exit status
		Settings:    command.AllSettings,
		Define:      defineRestore,
	}
}

// appendTo returns the parser of a flag that may be repeated.
func appendTo(all *[]string) func(string) error {
	return func(value string) error {
		*all = append(*all, value)
		return nil
	}
}

// wholeNumber returns the parser of a flag that is always decimal.
func wholeNumber(n *uint64) func(string) error {
	return func(text string) (err error) {
		if *n, err = strconv.ParseUint(text, 10, 64); err != nil {
			return errors.New("it is not a whole number, 0 or more")
		}
		return nil
	}
}

func defineRestore(flags *flag.FlagSet) command.Run {
	r := restoration{indexBump: offline.DefaultIndexBump}
	r.addFlags(flags)
	r.moment.addFlags(flags)
	flags.Func("index-bump", "add exactly this number to the backup's index and revision instead of using the clock; new fencing tokens may then be lower than old ones", wholeNumber(&r.indexBump))
	flags.Func("bump-revision", "like --index-bump, but the clock is used with 0, and if the bump would put numbers that follow the clock ahead of it", wholeNumber(&r.revisionBump))
	flags.Bool("mark-compacted", false, "has no effect: older revisions always count as compacted")
	flags.BoolVar(&r.skipHash, "skip-hash-check", false, "accept an etcd snapshot whose SHA-256 checksum is wrong")
	return func(ctx context.Context, call *command.Call) error {
		if call.Source == "" {
			return errors.New("no backup given; write witan restore FILE")
		}
		if len(call.Operands) > 0 {
			return fmt.Errorf("restore takes one backup, and got %q too; settings are written --name value, "+
				"and witanctl restore puts keys back into a running cluster", call.Operands)
		}
		flags.Visit(func(f *flag.Flag) {
			if f.Name == "index-bump" {
				r.exactBump = true
			}
		})
		r.from = call.Source
		return r.run(ctx, call.Config, call.Version, call.Stdout, call.Stderr)
	}
}

// run creates the data directory of the member that c describes, and writes what it holds to report.
func (r *restoration) run(ctx context.Context, c *config.Config, version string, report, stderr io.Writer) error {
	if err := localpath.Check(c.DataDir); err != nil {
		return fmt.Errorf("--data-dir: %w", err)
	}
	if err := c.Validate(); err != nil {
		return err
	}
	if err := c.CreateDataDir(stderr, func() error { return r.restore(ctx, c, version, report, stderr) }); err != nil {
		return err
	}
	fmt.Fprintln(stderr, "start the member with that directory;", datafiles.NoMemberFolder)
	return nil
}

func (r *restoration) restore(ctx context.Context, c *config.Config, version string, report, stderr io.Writer) error {
	memory := memlimit.Find(c.MemoryBytes)
	node := c.Node(version, memory.Bytes, command.NewLogger(stderr, "warn"))
	cfg := node.Offline()
	if !c.IsSet("groups") {
		cfg.Groups = 0
	}
	cfg.ExactBump, cfg.RevisionBump = r.exactBump, r.revisionBump
	cfg.RequireHash, cfg.SkipHashCheck = r.requireHash, r.skipHash
	in, err := r.open(ctx, &cfg, report, stderr)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // it was only read
	defer memory.LimitHeap(c.Groups)()
	restored, err := offline.Restore(ctx, cfg, in, r.indexBump)
	if err != nil {
		return err
	}
	if r.skipHash && restored.Etcd != nil && !restored.Etcd.Checksummed {
		command.Warn(stderr, "--skip-hash-check: the file's SHA-256 is missing or wrong, so an altered key or value goes unnoticed")
	}
	if restored.Bumped {
		command.Warn(stderr, "with a bump, indexes, revisions and fencing tokens can fall below those that clients have seen; "+
			"the bump must exceed all that the old cluster has counted since the backup")
	}
	printRestored(report, r.from, &cfg, &restored)
	if r.revisionBump > 0 && !restored.Bumped {
		fmt.Fprintln(report, "the numbers come from the clock, because --bump-revision could put them ahead of it; witan restore --index-bump is always exact")
	}
	if c.ClusterKey != "" && len(cfg.InitialCluster) == 1 {
		fmt.Fprintln(report, "restore no other member: stop the old cluster, start this member, and then start the others with empty data directories")
	}
	if c.ClusterKey != "" && !restored.TreeUsers.Enabled && !restored.FlatUsers.Enabled {
		fmt.Fprintln(report, "the backup has no auth; the start with --cluster-key enables it, and witanctl --cluster-key FILE user passwd root then sets root's password")
	}
	if len(cfg.InitialCluster) > 1 && !restored.Bumped && origin.FromClock(restored.FirstIndex) {
		fmt.Fprintln(report, "the numbers rise with the clock until the members first meet, and their logs name the final number; --index-bump fixes it in advance")
	}
	return nil
}

// isLocalDir reports whether a source names a directory on this machine. A URL does not, whatever folders exist.
func isLocalDir(from string) bool {
	if from == "-" || localpath.Check(from) != nil {
		return false
	}
	info, err := os.Stat(from)
	return err == nil && info.IsDir()
}

// openBackup is backups.Open with advice for a directory.
func openBackup(ctx context.Context, from string, identityFiles ...string) (io.ReadCloser, error) {
	if isLocalDir(from) {
		return nil, cmp.Or(config.RejectEtcdData(from), fmt.Errorf("%s is a directory; name a backup of witan or a snapshot of etcd", from))
	}
	return backups.Open(ctx, from, identityFiles...)
}

func printRestored(stdout io.Writer, from string, cfg *offline.Config, r *offline.Restored) {
	if r.Etcd != nil {
		printEtcdSnapshot(stdout, from, r.Etcd)
	}
	if r.Etcd == nil || r.Etcd.FromWitan {
		fmt.Fprintf(stdout, "nodes restored: %d, of cluster %x as of index %d, %s\n", r.Nodes, r.Backup.ClusterID, r.Backup.Index, r.Backup.Time.Format(time.RFC3339))
	}
	if r.Backup.FlatUsed() {
		fmt.Fprintf(stdout, "v3 keys restored: %d, leases: %d, as of revision %d; new revisions are above %d, older ones count as compacted\n",
			r.FlatKeys, r.Leases, r.Backup.Revision, r.FirstRevision)
	}
	printUsers(stdout, "restored", r.TreeUsers, r.FlatUsers, r.Backup.Unified)
	printDetached(stdout, r.Etcd)
	printNoQuorum(stdout, &r.Backup)
	fmt.Fprintf(stdout, "%s holds member %x of the new cluster %x; groups: %d, indexes above %d\n", cfg.DataDir, r.MemberID, r.ClusterID, r.Groups, r.FirstIndex)
	if len(cfg.InitialCluster) > 1 {
		fmt.Fprintf(stdout, "members to be restored from the same file with the same settings before they start: %s\n", otherMembers(cfg))
	}
}

// otherMembers returns the names of the other members of the new cluster.
func otherMembers(c *offline.Config) string {
	var names []string
	for _, p := range c.InitialCluster {
		if p.Name != c.Name {
			names = append(names, p.Name)
		}
	}
	return strings.Join(names, ", ")
}
