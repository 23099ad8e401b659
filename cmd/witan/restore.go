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
)

const restoreHelp = `witan restore makes the data directory of a member of a new cluster of a backup.
That is witan's own, or a file from "etcdctl snapshot save" of witan or of etcd
3.4 to 3.7.

usage: witan restore --from FILE [--index-bump N] [--name=value …]

  --from                         the backup: a file, s3://BUCKET/NAME[?endpoint=URL], or - for standard input
  --identity                     a file with the private key for a backup that is encrypted with age; may be repeated
  --index-bump                   the least distance of new indexes and revisions from the backup's
                                 (default 1000000000, or none if those came from a clock)

The other settings are those the member will be started with, by flags, variables
or --config-file: --name, --data-dir, --initial-cluster, --initial-cluster-token,
--initial-advertise-peer-urls, --max-cluster-version and --groups (default as in
the backup) count here. Run it for every member of --initial-cluster with the
same file and the same settings, then start all of them.

The old cluster may have gone on after the backup was made, and clients may have
seen higher indexes and revisions than it holds. So at its first start the new
cluster raises both to the time in microseconds. Check the members' clocks.
`

// runRestore is `witan restore`.
func runRestore(ctx context.Context, args, env []string, stdout, stderr io.Writer) int {
	from, bump, identityFiles, rest, err := restoreFlags(args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, restoreHelp)
		return exitOK
	}
	if err != nil {
		return reportError(stderr, err)
	}
	c, warnings, err := config.Parse(rest, env)
	printWarnings(stderr, warnings)
	if err == nil && c.Help {
		fmt.Fprint(stdout, restoreHelp)
		return exitOK
	}
	if err == nil {
		err = c.Validate()
	}
	if err == nil && from == "" {
		err = errors.New("--from: no backup given; write --from FILE")
	}
	if err != nil {
		return reportError(stderr, err)
	}
	memory := memlimit.Find(c.MemoryBytes)
	defer memory.LimitHeap(c.Groups)()
	cfg := nodeConfig(&c, memory, newLogger(stderr, "warn"))
	if !c.IsSet("groups") {
		cfg.Groups = 0
	}
	if err := restoreFrom(ctx, from, bump, cfg.Offline(), stdout, identityFiles...); err != nil {
		return reportError(stderr, err)
	}
	return exitOK
}

func restoreFrom(ctx context.Context, from string, bump uint64, cfg offline.Config, stdout io.Writer, identityFiles ...string) (err error) {
	if info, err := os.Stat(from); err == nil && info.IsDir() && from != "-" {
		return fmt.Errorf("--from: %w", cmp.Or(config.RejectEtcdData(from), fmt.Errorf("%s is a directory; name a backup of witan or a snapshot of etcd", from)))
	}
	in, err := backups.Open(ctx, from, identityFiles...)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // it was only read
	r, err := offline.Restore(ctx, cfg, in, bump)
	if err != nil {
		return err
	}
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
	fmt.Fprintf(stdout, "%s holds member %x of the new cluster %x; groups: %d, indexes above %d\n", cfg.DataDir, r.MemberID, r.ClusterID, r.Groups, r.FirstIndex)
	if len(cfg.InitialCluster) > 1 {
		fmt.Fprintf(stdout, "members to be restored from the same file with the same settings before they start: %s\n", otherMembers(&cfg))
	}
	return nil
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

// restoreFlags separates the flags of `witan restore` from the member's settings in rest.
func restoreFlags(args []string) (from string, bump uint64, identityFiles, rest []string, err error) {
	bump = offline.DefaultIndexBump
	for len(args) > 0 {
		name, value, inline := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(args[0], "-"), "-"), "=")
		own := strings.HasPrefix(args[0], "-") && (name == "from" || name == "index-bump" || name == "identity")
		switch {
		case args[0] == "-h" || args[0] == "--help" || args[0] == "-help":
			return "", 0, nil, nil, flag.ErrHelp
		case !own:
			rest, args = append(rest, args[0]), args[1:]
			continue
		case !inline && len(args) < 2:
			return "", 0, nil, nil, &config.UsageError{Err: fmt.Errorf("flag needs an argument: -%s", name)}
		case !inline:
			value, args = args[1], args[1:]
		}
		args = args[1:]
		if name == "from" {
			from = value
		} else if name == "identity" {
			identityFiles = append(identityFiles, value)
		} else if bump, err = strconv.ParseUint(value, 10, 64); err != nil {
			return "", 0, nil, nil, &config.UsageError{Err: fmt.Errorf("invalid value %q for flag -index-bump: it is not a whole number, 0 or more", value)}
		}
	}
	return from, bump, identityFiles, rest, nil
}
