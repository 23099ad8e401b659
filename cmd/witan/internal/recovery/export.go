package recovery

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/witan-kv/witan/cluster/backups"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/internal/util/localpath"
)

const (
	// exportMemory sizes the caches of a data directory's stores, which are read once.
	exportMemory = 256 << 20

	// etcd's defaults of --quota-backend-bytes and --max-request-bytes.
	etcdQuotaBytes   = 2 << 30
	etcdRequestBytes = 3 << 19
)

// Export is `witan export`.
func Export() command.Command {
	return command.Command{
		Name:    "export",
		Summary: "write a snapshot that etcd 3.4 to 3.7 can restore",
		Usage:   []string{"BACKUP|DIR --to FILE"},
		Text: `Convert a backup or a data directory into an etcd snapshot, and save the snapshot as FILE.
The command does not modify BACKUP or DIR.

From FILE, etcd restores only the v3 data: keys, revisions, leases, users and roles. You can
also pass FILE to witan restore, which restores all the data, including the v2 keys.

etcd begins at a revision that is derived from the current time, so check that the clock is
correct. The revision has 14 digits, and is above any that clients saw after the backup was made.

The disk that holds FILE needs free space of twice the size of the stored keys and values.
If you export DIR, the same disk also needs space for a temporary copy of DIR.`,
		Terms:  backupHelp + dirHelp,
		Source: true,
		Define: defineExport,
	}
}

func defineExport(flags *flag.FlagSet) command.Run {
	to := flags.String("to", "", "file to create; it appears under this name only when it is complete")
	cfg := offline.Config{MemoryLimit: exportMemory}
	flags.BoolVar(&cfg.Salvage, "salvage", false, "export whatever is readable in a damaged DIR, and report what may be missing")
	flags.BoolVar(&cfg.WithoutUsers, "without-users", false, "continue although FILE may be open to everybody, because only the v2 API has authentication enabled, or a salvage loses the users")
	flags.BoolVar(&cfg.KeepRevision, "keep-revision", false, "let etcd begin at the revision of the data; it then reuses the revisions of any later writes")
	var identityFiles []string
	flags.Func("identity", identityHelp, appendTo(&identityFiles))
	return func(ctx context.Context, call *command.Call) error {
		if call.Source == "" || *to == "" {
			return command.Usagef("export needs a backup or a data directory, and --to")
		}
		return exportTo(*to, call.Stdout, func(f *os.File) (offline.Exported, error) {
			return exportFrom(ctx, call, identityFiles, cfg, f)
		})
	}
}

// writeNewFile lets write fill a temporary file, and gives that the name path. what names the content in an error.
func writeNewFile(path, what string, write func(*os.File) error) error {
	if err := localpath.Check(path); err != nil {
		return fmt.Errorf("--to: %w", err)
	}
	if path == "-" {
		return fmt.Errorf("--to: %q is no file; %s cannot be written as a stream", path, what)
	}
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("--to: %s exists; name a new file", path)
	}
	temp, err := durable.CreateIn(filepath.Dir(path))
	if err != nil {
		return fmt.Errorf("--to: %w", err)
	}
	defer temp.Discard()
	if err := write(temp.File); err != nil {
		return err
	}
	return temp.Commit(path)
}

// exportTo lets write fill the new file path, and reports.
func exportTo(path string, stdout io.Writer, write func(*os.File) (offline.Exported, error)) error {
	var x offline.Exported
	err := writeNewFile(path, "a snapshot for etcd", func(f *os.File) (err error) {
		x, err = write(f)
		return err
	})
	if err != nil {
		return err
	}
	printExported(stdout, &x)
	fmt.Fprintf(stdout, "%s is a snapshot for etcd 3.4 to 3.7, of %s\n", path, humanize.IBytes(uint64(x.Bytes)))
	return nil
}

func exportFrom(ctx context.Context, call *command.Call, identityFiles []string, cfg offline.Config, to *os.File) (offline.Exported, error) {
	from, stderr := call.Source, call.Stderr
	cfg.Logger = command.NewLogger(stderr, "error")
	if isLocalDir(from) {
		if err := config.RejectEtcdData(from); err != nil {
			return offline.Exported{}, err
		}
		program := call.Version
		if cfg.Salvage {
			program = salvagedPrefix + program
		}
		cfg.DataDir = from
		return offline.ExportDir(ctx, cfg, to, program)
	}
	if cfg.Salvage {
		return offline.Exported{}, fmt.Errorf("--salvage: %s is not a data directory", sourceName(from))
	}
	in, err := backups.Open(withRetries(ctx, stderr), from, identityFiles...)
	if err != nil {
		return offline.Exported{}, err
	}
	defer func() { _ = in.Close() }() // it was only read
	return offline.Export(ctx, cfg, in, to)
}

// printExported says what a snapshot has, and what etcd cannot take.
func printExported(w io.Writer, x *offline.Exported) {
	fmt.Fprintf(w, "v3 keys exported: %d, leases: %d, as of revision %d; in etcd all older revisions count as compacted\n",
		x.FlatKeys, x.Leases, max(x.Revision, 1))
	raised := x.EtcdRevision > max(x.Revision, 1)
	if raised {
		fmt.Fprintf(w, "etcd continues at revision %d, so it needs no --bump-revision\n", x.EtcdRevision)
	}
	printUsersOf(w, "v3", "exported", x.FlatUsers)
	printDetached(w, x.Etcd)
	printDamage(w, "", &x.Damage)
	printNoQuorum(w, &x.Info)
	for _, note := range []struct {
		applies bool
		text    string
	}{
		{x.Leases > 0, "etcd cannot take the time that a lease has left: each begins anew"},
		{x.Nodes > 0, fmt.Sprintf("etcd cannot take the keys and directories of v2: %d; witanctl mirror copies them into etcd 3.4 or 3.5", x.Nodes)},
		{x.TreeUsers.Users > 0, fmt.Sprintf("etcd cannot take the users of v2: %d, and their roles: %d", x.TreeUsers.Users, x.TreeUsers.Roles)},
		{raised && !origin.ClockServes(time.Now(), uint64(x.Revision)),
			"the clock is wrong, or the revision is ahead of it, so etcd's revisions may repeat those of an earlier restore"},
		{x.LargestKey >= etcdRequestBytes, fmt.Sprintf("the largest key has %d bytes with its value; to write it again, etcd needs a higher --max-request-bytes", x.LargestKey)},
		{x.Bytes >= etcdQuotaBytes*3/4, "etcd refuses writes once its database has 2 GiB; start it with a higher --quota-backend-bytes"},
	} {
		if note.applies {
			fmt.Fprintln(w, note.text)
		}
	}
}
