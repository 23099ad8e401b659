package main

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

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/backups"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/cmd/witan/internal/memlimit"
	"github.com/witan-kv/witan/internal/moment"
	"github.com/witan-kv/witan/internal/startindex"
)

const restoreHelp = `witan restore makes the data directory of a member of a new cluster of a backup.
That is witan's own, or a file from "etcdctl snapshot save" of witan or of etcd
3.4 to 3.7.

usage: witan restore FILE [--name=value …]
       witan restore --from ARCHIVE --at TIME [--name=value …]

FILE can also be s3://BUCKET/NAME[?endpoint=URL], or - for standard input.
ARCHIVE is the --backup-dir or --backup-to of a member with --backup-continuous.

  --from                         another way to give FILE, or ARCHIVE
  --at                           latest, or a time such as ` + moment.Forms + `
  --before                       in place of --at: just before a time that witan changes has printed
  --founding                     which history to take if the archive has several; witan verify lists them
  --identity                     a file with the private key for a backup that is encrypted with age; may be repeated
  --index-bump                   begin exactly so far above the backup's index and revision
                                 (default: begin at a number of 14 digits from the clock)
  --bump-revision                the same in etcd's words; 0 means the default
  --mark-compacted               has no effect: older revisions always count as compacted
  --skip-hash-check              take a snapshot of etcd whose SHA-256 is wrong

The other settings are those the member will be started with, by flags, variables
or --config-file: --name, --data-dir, --initial-cluster, --initial-cluster-token,
--initial-advertise-peer-urls, --max-cluster-version and --groups (default as in
the backup) count here. Run it for every member of --initial-cluster with the
same file and the same settings, then start all of them. With --cluster-key and
--address, run it on one machine; the others start empty, with --join.

The old cluster may have gone on after the backup was made, and clients may have
seen higher indexes and revisions than it holds. So the new cluster takes both
from the clock, unless you give a bump. Check the members' clocks.
`

// restoration is what `witan restore` and `witan snapshot restore` are asked to do, beside the member's settings.
type restoration struct {
	archiveSource           // from is a backup unless a moment is given
	moment                  momentFlags
	indexBump, revisionBump uint64
	requireHash, skipHash   bool // see offline.Config
}

// flags returns those of `witan restore`. restoreHelp describes them.
func (r *restoration) flags() *flag.FlagSet {
	set := flag.NewFlagSet("restore", flag.ContinueOnError)
	r.addFlags(set)
	r.moment.addFlags(set)
	set.Func("index-bump", "", wholeNumber(&r.indexBump))
	set.Func("bump-revision", "", wholeNumber(&r.revisionBump))
	set.Bool("mark-compacted", false, "") // every restore does that
	set.BoolVar(&r.skipHash, "skip-hash-check", false, "")
	return set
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

// runRestore is `witan restore`.
func runRestore(ctx context.Context, args, env []string, stdout, stderr io.Writer) int {
	r := restoration{indexBump: offline.DefaultIndexBump}
	flags := r.flags()
	settings, files, err := config.SplitArgs(flags, args)
	if err != nil {
		return reportError(stderr, err)
	}
	flags.Visit(func(f *flag.Flag) {
		if f.Name == "index-bump" { // it is exact even if it equals the default
			r.revisionBump = max(r.revisionBump, r.indexBump)
		}
	})
	if r.from != "" {
		files = append(files, r.from)
	}
	c, warnings, err := config.Parse(settings, env)
	printWarnings(stderr, warnings)
	switch {
	case err != nil:
	case c.Help:
		fmt.Fprint(stdout, restoreHelp)
	case len(files) == 0:
		err = errors.New("no backup given; write witan restore FILE")
	case len(files) > 1:
		err = fmt.Errorf("restore takes one backup, and got %q; settings are written --name=value or --name value", files)
	default:
		r.from = files[0]
		err = r.run(ctx, &c, stdout, stderr)
	}
	if err != nil {
		return reportError(stderr, err)
	}
	return exitOK
}

// run creates the data directory of the member that c describes, and writes what it holds to report.
func (r *restoration) run(ctx context.Context, c *config.Config, report, stderr io.Writer) error {
	if err := c.Validate(); err != nil {
		return err
	}
	memory := memlimit.Find(c.MemoryBytes)
	node := nodeConfig(c, memory, newLogger(stderr, "warn"))
	cfg := node.Offline()
	if !c.IsSet("groups") {
		cfg.Groups = 0
	}
	cfg.RevisionBump, cfg.RequireHash, cfg.SkipHashCheck = r.revisionBump, r.requireHash, r.skipHash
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
		printWarnings(stderr, []string{"--skip-hash-check: the file's SHA-256 is missing or wrong, so an altered key or value goes unnoticed"})
	}
	printRestored(report, r.from, &cfg, &restored)
	if c.ClusterKey != "" && !restored.TreeUsers.Enabled && !restored.FlatUsers.Enabled {
		fmt.Fprintln(report, "the backup has no auth; the start with --cluster-key enables it, and witanctl --cluster-key FILE user passwd root then sets root's password")
	}
	if len(cfg.InitialCluster) > 1 && r.indexBump == offline.DefaultIndexBump && r.revisionBump == 0 && startindex.FromClock(restored.FirstIndex) {
		fmt.Fprintln(report, "the numbers rise with the clock until the members first meet, and their logs name the final number; --index-bump fixes it in advance")
	}
	return nil
}

// openBackup is backups.Open with advice for a directory.
func openBackup(ctx context.Context, from string, identityFiles ...string) (io.ReadCloser, error) {
	if info, err := os.Stat(from); err == nil && info.IsDir() && from != "-" {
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
	if r.Backup.FlatUsed() && r.FirstRevision > 0 {
		fmt.Fprintf(stdout, "v3 keys restored: %d, leases: %d, as of revision %d; new revisions are above %d, older ones count as compacted\n",
			r.FlatKeys, r.Leases, r.Backup.Revision, r.FirstRevision)
	}
	printUsers(stdout, "restored", r.TreeUsers, r.FlatUsers, r.Unified)
	if r.Backup.Unified && !r.Unified {
		fmt.Fprintln(stdout, "the backup's cluster was unified, which needs cluster version 3; after the rise, run witanctl unify")
	}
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
