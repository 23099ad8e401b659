package recovery

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cluster/backups"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// verifyCommand is what `witan verify` is asked to do.
type verifyCommand struct {
	path          string
	identityFiles []string
	maxAge        time.Duration // 0 accepts any age
	started       time.Time     // ages count up to it, because reading may take long
}

var errHasNoAge = errors.New("--max-age needs an archive or a backup of witan")

// Verify is `witan verify`.
func Verify() command.Command {
	return command.Command{
		Name:    "verify",
		Summary: "check a backup, a backup archive or a data directory",
		Usage:   []string{"BACKUP|ARCHIVE|DIR [--max-age AGE]"},
		Text: `Read all the data, and fail if any of it is damaged or missing. To check an etcd snapshot or a
read-only DIR, the command needs disk space in $TMPDIR.

For a backup archive, the command replays the changes and prints the time ranges that you can
restore. The replay needs disk space in $TMPDIR or /var/tmp. The report uses these terms:

- A "founding" is a timeline: the history of a cluster since it was created, restored or recovered.
- A "base" is a base snapshot: a full copy of the data at one point in time.
- A "piece" is a log segment: a file of changes that are replayed on top of a base snapshot.
- A "chain" is an unbroken series of these files from one member. Several chains are normal,
  because every restart begins a new one.

An idle member writes to its archive only once a minute, so set --max-age above one minute.`,
		Terms:  backupHelp + archiveHelp + dirHelp,
		Source: true,
		Define: defineVerify,
	}
}

func defineVerify(flags *flag.FlagSet) command.Run {
	c := verifyCommand{started: time.Now()}
	flags.Func("identity", identityHelp, appendTo(&c.identityFiles))
	flags.Func("max-age", "fail if an archive or a backup is older than this, such as 5m or 2d, or if the backup was made without a quorum", c.setMaxAge)
	return func(ctx context.Context, call *command.Call) error {
		if c.path = call.Source; c.path == "" {
			return command.Usagef("verify needs the path of a backup or of a data directory")
		}
		if err := c.run(withRetries(ctx, call.Stderr), call.Stdout, call.Stderr); err != nil {
			return err
		}
		fmt.Fprintln(call.Stdout, "nothing is wrong with it")
		return nil
	}
}

func (c *verifyCommand) setMaxAge(text string) error {
	c.maxAge, _ = timefmt.ParseDuration(strings.TrimSuffix(strings.TrimSpace(text), " ago"))
	if c.maxAge = c.maxAge.Abs(); c.maxAge == 0 { // an age may be written as -5m
		return errors.New("write an age above zero, such as 5m or 2d")
	}
	return nil
}

// checkAge applies --max-age. A date far in the future fails too, or it would pass until then.
func (c *verifyCommand) checkAge(what string, age time.Duration) error {
	if c.maxAge == 0 || age.Abs() <= c.maxAge {
		return nil
	}
	return fmt.Errorf("%s %s, and --max-age is %v", what, formatAge(age), c.maxAge)
}

func formatAge(age time.Duration) string {
	if age < -archive.MaxLag { // a member goes on saving during the listing
		return fmt.Sprint(-age.Round(time.Second), " ahead of this machine's clock")
	}
	return fmt.Sprint(max(age, 0).Round(time.Second), " ago")
}

func (c *verifyCommand) run(ctx context.Context, stdout, stderr io.Writer) error {
	path, identityFiles := c.path, c.identityFiles
	if isLocalDir(path) {
		if err := config.RejectEtcdData(path); err != nil {
			return err
		}
		if !isDataDir(path) && backups.HasArchive(ctx, path) {
			return c.verifyArchive(ctx, stdout, stderr)
		}
		if c.maxAge > 0 {
			return fmt.Errorf("%w, and %s holds no archive", errHasNoAge, path)
		}
		return verifyDir(path, stdout, stderr)
	}
	f, err := backups.Open(ctx, path, identityFiles...)
	if err != nil && backups.HasArchive(ctx, path) {
		return c.verifyArchive(ctx, stdout, stderr)
	} else if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()                        // it was only read
	if len(identityFiles) > 0 && !backups.WasEncrypted(f) { // or success would seem to prove the key
		command.Warn(stderr, sourceName(path)+" is not encrypted, so --identity is not used")
	}
	return c.verifyBackup(ctx, f, stdout)
}

func (c *verifyCommand) verifyArchive(ctx context.Context, stdout, stderr io.Writer) error {
	source := archiveSource{from: c.path, identityFiles: c.identityFiles}
	return source.read(ctx, scratchDir(), stderr, func(ctx context.Context, r *archive.Reader) error {
		fmt.Fprintf(stdout, "%s: a continuous backup\n", r.Target.Path(""))
		if err := r.Verify(ctx, stdout); err != nil {
			return err
		}
		age, ok := r.Age(c.started)
		if !ok {
			return archive.ErrNoMoment
		}
		if names, _ := r.Target.List(ctx, ""); backups.Count(names) > 0 { // only for a remark
			fmt.Fprintf(stdout, "backups beside the archive, which are not checked: %d\n", backups.Count(names))
		}
		fmt.Fprintln(stdout, "the archive ends", formatAge(age))
		return c.checkAge("the archive ends", age)
	})
}

func (c *verifyCommand) verifyBackup(ctx context.Context, r io.Reader, stdout io.Writer) error {
	found, err := offline.VerifyBackup(ctx, r)
	if found.Etcd != nil {
		printEtcdSnapshot(stdout, c.path, found.Etcd)
	}
	if found.ClusterID != 0 {
		fmt.Fprintf(stdout, "%s: backup of cluster %x at index %d, %s; groups: %d, version: %s\n",
			sourceName(c.path), found.ClusterID, found.Index, found.Time.Format(time.RFC3339), found.Groups, found.Version)
		fmt.Fprintf(stdout, "nodes read: %d\n", found.Nodes)
	}
	if found.FlatUsed() {
		fmt.Fprintf(stdout, "v3 keys read: %d, leases: %d; revision %d\n", found.FlatKeys, found.Leases, found.Revision)
	}
	printUsers(stdout, "read", found.TreeUsers, found.FlatUsers, found.Unified)
	printDetached(stdout, found.Etcd)
	printNoQuorum(stdout, &found.Info)
	switch {
	case err != nil:
		return err
	case found.Etcd != nil && c.maxAge > 0:
		return fmt.Errorf("%w; a snapshot of etcd has no date", errHasNoAge)
	case found.NoQuorum && c.maxAge > 0:
		return errors.New("the backup was made without a quorum, so its data may be older than --max-age; make one at a member that has a quorum")
	}
	return c.checkAge("the backup was made", c.started.Sub(found.Time))
}

func verifyDir(dir string, stdout, stderr io.Writer) error {
	found, err := offline.VerifyDir(offline.Config{DataDir: dir, Logger: command.NewLogger(stderr, "warn")})
	if found.ClusterID != 0 {
		fmt.Fprintf(stdout, "%s: member %x of cluster %x; members: %d, groups: %d\n", dir, found.MemberID, found.ClusterID, found.Members, len(found.Groups))
	}
	for i, g := range found.Groups {
		fmt.Fprintf(stdout, "group %d: nodes: %d (directories: %d, with a TTL: %d), events: %d; index %d; %s; hash %016x\n",
			i, g.Nodes, g.Directories, g.WithTTL, g.Events, g.Index, describeLog(&g), g.Hash)
	}
	for _, g := range found.Added {
		fmt.Fprintf(stdout, "group %s: v3 keys: %d, leases: %d; revision %d; %s; hash %016x\n",
			g.Kind, g.Nodes, g.WithTTL, g.Index, describeLog(&g.GroupReport), g.Hash)
	}
	printUsers(stdout, "read", found.TreeUsers, found.FlatUsers, found.Unified)
	return err
}

func describeLog(g *offline.GroupReport) string {
	if g.LogLast == 0 && g.RaftIndex > 0 {
		return fmt.Sprintf("log: not read, applied: %d", g.RaftIndex)
	}
	if g.LogLast == 0 {
		return "not started yet"
	}
	return fmt.Sprintf("log: %d to %d, applied: %d", g.LogFirst, g.LogLast, g.RaftIndex)
}
