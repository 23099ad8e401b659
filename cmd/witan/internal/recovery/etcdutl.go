package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/buildinfo"
)

// Snapshot is `witan snapshot`.
func Snapshot() command.Command {
	return command.Command{
		Name:    "snapshot",
		Summary: "restore or describe a backup, as etcdutl does",
		Usage:   []string{"restore BACKUP [FLAGS]", "status BACKUP [-w simple|json|table|fields]"},
		Text: `Both subcommands have the same syntax, defaults, output and exit statuses as in etcdutl. They
do not read settings from environment variables. In witan's container image, however, restore
chooses the same data directory as the server. Both are also available when you run witan
under the name etcdutl, for example through a symbolic link.`,
		Terms: backupHelp,
		Raw:   true,
		Define: command.NoFlags(func(ctx context.Context, call *command.Call) error {
			args := append([]string{"snapshot"}, call.Operands...)
			return command.StatusError(Etcdutl(ctx, "witan", call.Version, args, call.Stdout, call.Stderr))
		}),
		OtherFlags: []command.Flag{
			{Name: "data-dir", Help: "data directory to create (default NAME.etcd)"},
			{Name: "name", Help: "the member's name (default \"default\")"},
			{Name: "initial-cluster", Help: "names and peer URLs of all members (default default=http://localhost:2380)"},
			{Name: "initial-advertise-peer-urls", Help: "this member's peer URLs (default http://localhost:2380)"},
			{Name: "initial-cluster-token", Help: "name that distinguishes the new cluster from others (default etcd-cluster)"},
			{Name: "bump-revision", Help: "add this number to the backup's revision; if that would put a revision that follows the clock ahead of it, the clock is used"},
			{Name: "mark-compacted", Help: "required with --bump-revision"},
			{Name: "skip-hash-check", Help: "accept an etcd snapshot whose SHA-256 checksum is missing or wrong"},
			{Name: "wal-dir", Help: "has no effect"},
			{Name: "initial-memory-map-size", Help: "has no effect"},
			{Name: "write-out", Help: "output format of snapshot status; also -w"},
			{Name: "identity", Help: identityHelp},
		},
	}
}

// The exit statuses that etcdutl has beside command.ExitOK and command.ExitFailed.
const (
	exitBadFormat = 4
	exitBadArgs   = 128
)

// exitError is an error with one of those statuses.
type exitError struct {
	error
	status int
}

// Etcdutl is the program when it is called etcdutl, and `witan snapshot`. It parses with cobra, as etcdutl
// does, because Kubernetes' manual puts a command's flags before the command.
func Etcdutl(ctx context.Context, name, version string, args []string, stdout, stderr io.Writer) int {
	root := &cobra.Command{Use: name, SilenceErrors: true, SilenceUsage: true}
	format := root.PersistentFlags().StringP("write-out", "w", "simple", "the format of snapshot status")
	root.PersistentFlags().Duration("timeout", 0, "has no effect")
	snapshot := &cobra.Command{Use: "snapshot", RunE: func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return fmt.Errorf("snapshot has the commands restore and status, not %q; etcdctl saves a snapshot, and so does witanctl snapshot save", args[0])
		}
		return cmd.Help()
	}}
	identityFiles := snapshot.PersistentFlags().StringArray("identity", nil, "")
	snapshot.AddCommand(snapshotRestoreCommand(version, identityFiles), &cobra.Command{Use: "status", Args: oneFile, RunE: func(_ *cobra.Command, args []string) error {
		return printSnapshotStatus(ctx, args[0], *identityFiles, *format, stdout)
	}})
	snapshot.AddCommand(snapshotConvertCommand(identityFiles))
	root.AddCommand(snapshot, &cobra.Command{Use: "version", Run: func(*cobra.Command, []string) {
		fmt.Fprintf(stdout, "etcdutl version: %s\nAPI version: %s\nWitan version: %s\n", buildinfo.V3, buildinfo.Series(buildinfo.V3), version)
	}})
	root.AddCommand(missingCommands()...)
	root.SetHelpFunc(func(*cobra.Command, []string) { new(Snapshot()).WriteHelp(stdout) })
	root.SetOut(stdout)
	root.SetErr(stderr)
	root.SetArgs(append([]string{}, args...)) // with nil, cobra reads os.Args
	err := root.ExecuteContext(ctx)
	if err == nil {
		return command.ExitOK
	}
	fmt.Fprintln(stderr, "Error:", err)
	if exit, ok := errors.AsType[exitError](err); ok {
		return exit.status
	}
	return command.ExitFailed
}

func oneFile(cmd *cobra.Command, args []string) error {
	if len(args) != 1 {
		return exitError{fmt.Errorf("snapshot %s needs the name of one file, and got %d arguments", cmd.Name(), len(args)), exitBadArgs}
	}
	return nil
}

// snapshotRestoreCommand reads no variables: a script for etcdutl must not restore into $ETCD_DATA_DIR. The
// image is the exception, because etcdutl's default would disappear with the container. The report goes to standard error, where etcdutl logs.
func snapshotRestoreCommand(version string, identityFiles *[]string) *cobra.Command {
	const peerURL = "http://localhost:2380"
	member := pflag.NewFlagSet("member", pflag.ContinueOnError)
	for name, value := range map[string]string{
		"data-dir": "", "wal-dir": "", "name": "default",
		"initial-cluster": "default=" + peerURL, "initial-advertise-peer-urls": peerURL, "initial-cluster-token": "etcd-cluster",
	} {
		member.String(name, value, "")
	}
	r := restoration{indexBump: offline.DefaultIndexBump, requireHash: true}
	cmd := &cobra.Command{Use: "restore", Args: oneFile}
	cmd.Flags().AddFlagSet(member)
	cmd.Flags().Uint64Var(&r.revisionBump, "bump-revision", 0, "")
	cmd.Flags().BoolVar(&r.skipHash, "skip-hash-check", false, "")
	cmd.Flags().Uint64("initial-memory-map-size", 0, "")
	compacted := cmd.Flags().Bool("mark-compacted", false, "")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *compacted != (r.revisionBump > 0) {
			return exitError{errors.New("--bump-revision and --mark-compacted go together; give both or neither"), exitBadArgs}
		}
		var settings []string
		member.VisitAll(func(f *pflag.Flag) {
			if f.Value.String() != "" {
				settings = append(settings, "--"+f.Name+"="+f.Value.String())
			}
		})
		stderr := cmd.ErrOrStderr()
		c, warnings, err := config.Parse(settings, nil)
		if command.Warn(stderr, warnings...); err != nil {
			return err
		}
		if env := os.Environ(); config.InImage(env) {
			if err := c.UseServersDataDir(directoryFlags(member), env); err != nil {
				return err
			}
		}
		r.from, r.identityFiles = args[0], *identityFiles
		return r.run(cmd.Context(), &c, version, stderr, stderr)
	}
	return cmd
}

// directoryFlags returns the given flags that take part in the choice of the data directory.
func directoryFlags(member *pflag.FlagSet) (args []string) {
	for _, name := range []string{"name", "initial-advertise-peer-urls", "data-dir"} {
		if f := member.Lookup(name); f.Changed && f.Value.String() != "" {
			args = append(args, "--"+name+"="+f.Value.String())
		}
	}
	return args
}

// snapshotConvertCommand writes a snapshot of etcd to standard output as a backup. It is for `witanctl restore`.
func snapshotConvertCommand(identityFiles *[]string) *cobra.Command {
	return &cobra.Command{Use: "convert", Hidden: true, Args: oneFile, RunE: func(cmd *cobra.Command, args []string) error {
		in, err := openBackup(cmd.Context(), args[0], *identityFiles...)
		if err != nil {
			return err
		}
		defer func() { _ = in.Close() }() // it was only read
		return offline.ConvertSnapshot(cmd.Context(), in, cmd.OutOrStdout())
	}}
}

// missingCommands returns the commands of etcdutl 3.5 to 3.7 that work on etcd's data directory. Each fails with
// what does its work for witan.
func missingCommands() (commands []*cobra.Command) {
	for name, instead := range map[string]string{
		"backup":  `"etcdctl snapshot save FILE" copies the data of a running member`,
		"defrag":  "witan frees disk space by itself",
		"hashkv":  `"etcdctl endpoint hashkv" asks running members, and "witan verify DIR" prints the hashes of a stopped member`,
		"migrate": "witan upgrades its data by itself, and --max-cluster-version keeps the way back open",
	} {
		commands = append(commands, &cobra.Command{Use: name, DisableFlagParsing: true, RunE: func(*cobra.Command, []string) error {
			return fmt.Errorf("this etcdutl is witan, which has no command %s: %s", name, instead)
		}})
	}
	return commands
}
