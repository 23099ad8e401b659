package trees

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/snapfile"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/store/backup"
)

// stallTimeout ends a download from a member that has stopped sending.
const stallTimeout = time.Minute

var errNoQuorum = errors.New("no endpoint has a quorum, so a backup could lack acknowledged writes; " +
	"add --stale to save one member's local data anyway")

func backupCommand(app *cli.App) *cobra.Command {
	var dir string
	var stale bool
	var keys, keyFiles []string
	cmd := &cobra.Command{
		Use:   "backup [FILE]",
		Short: "Download and verify a backup of the cluster",
		Long: `Download a backup of the whole cluster, including the keys of both APIs. FILE
appears only after the download is complete and its checksum is verified. Use "-"
for standard output. The default file name identifies the cluster, the v2 index
and the v3 revision.

If no endpoint has a quorum, the command fails. With --stale, it then downloads one
member's local data, which may lack acknowledged writes.

With --recipient or --recipients-file, the backup is encrypted with age before it
is written, and the default name ends in .wbk.age. Any recipient's private key can
decrypt it.

Unlike "etcdctl backup", this command needs a running member. It accepts etcdctl's
flags --data-dir, --wal-dir, --backup-wal-dir and --with-v3 with a warning.`,
		Example: "  witanctl backup nightly.wbk\n  witanctl backup --backup-dir /var/backups/witan\n  witanctl backup --recipients-file recipients.txt nightly.wbk.age",
		Args:    cobra.MaximumNArgs(1),
		RunE: withBackupClient(app, func(ctx context.Context, c *client.Client, args []string) error {
			recipients, err := agefile.ReadRecipients(keys, keyFiles)
			if err != nil {
				return err
			}
			file := cli.Arg(args, 0, "")
			if err := snapfile.CheckDestination(cmp.Or(dir, file)); err != nil {
				return err
			}
			if err := recipients.CheckName(file, "add --recipient or --recipients-file"); err != nil {
				return err
			}
			switch stat, err := os.Stat(file); {
			case file != "" && dir != "":
				return errors.New("give either FILE or --backup-dir")
			case file == "-" && cli.IsTerminal(app.Stdout):
				return errors.New("a backup is binary; redirect the output or name a file")
			case file == "-":
				_, err := downloadFor(ctx, app, c, recipients, app.Stdout, stale)
				return err
			case err == nil && !stat.Mode().IsRegular():
				return fmt.Errorf("%s is not a regular file; use --backup-dir for a directory and - for a pipe", file)
			}
			return saveBackup(ctx, app, c, recipients, cmp.Or(dir, filepath.Dir(file)), file, stale)
		}),
	}
	cmd.Flags().BoolVar(&stale, "stale", false, "if no endpoint has a quorum, accept one member's local data")
	cmd.Flags().StringVar(&dir, "backup-dir", "", "write into this `directory`")
	cmd.Flags().StringArrayVar(&keys, "recipient", nil, "encrypt to this age or SSH public `key`; may be repeated")
	cmd.Flags().StringArrayVar(&keyFiles, "recipients-file", nil, "encrypt to the public keys in this `file`; may be repeated")
	cmd.Flags().Bool("with-v3", false, "")
	for _, name := range []string{"data-dir", "wal-dir", "backup-wal-dir"} {
		cmd.Flags().String(name, "", "")
	}
	ignored := []string{"data-dir", "wal-dir", "backup-wal-dir", "with-v3"}
	for _, name := range ignored {
		cmd.Flag(name).Hidden = true
	}
	cmd.PreRun = func(cmd *cobra.Command, _ []string) {
		for _, name := range ignored {
			if cmd.Flag(name).Changed {
				app.Warnf("--%s is ignored: the backup is of the cluster at --endpoints.", name)
			}
		}
	}
	return cmd
}

// withBackupClient is withClient for a command that also works at a member that cannot finish its start. Such a
// member lists no members, so only the given endpoints are used then.
func withBackupClient(app *cli.App, run func(context.Context, *client.Client, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if err := app.AskCredentials(cmd.Context()); err != nil { // once for both attempts
			return err
		}
		c, err := app.BulkClient(cmd.Context())
		if e, ok := errors.AsType[*client.Error](err); ok && e.Status == http.StatusServiceUnavailable {
			app.Connection.NoSync = true
			c, err = app.BulkClient(cmd.Context())
		}
		if err != nil {
			return err
		}
		return run(cmd.Context(), c, args)
	}
}

// saveBackup writes a backup to file, which is in dir, or gets the default name there if it is "".
func saveBackup(ctx context.Context, app *cli.App, c *client.Client, recipients agefile.Recipients, dir, file string, stale bool) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	ctx, stop := cli.UntilHangup(ctx)
	defer stop()
	temp, err := durable.CreateIn(dir)
	if err != nil {
		return err
	}
	defer temp.Discard()
	info, err := downloadFor(ctx, app, c, recipients, temp, stale)
	if err != nil {
		return err
	}
	file = cmp.Or(file, filepath.Join(dir, info.FileName()+recipients.Suffix()))
	if err := temp.Commit(file); err != nil {
		return err
	}
	result := map[string]any{"file": file, "clusterID": strconv.FormatUint(info.ClusterID, 16), "index": info.Index, "nodes": info.Nodes}
	if info.NoQuorum {
		result["noQuorum"] = true
	}
	saved := fmt.Sprintf("%s at index %d", cli.Count(info.Nodes, "node"), info.Index)
	if info.FlatUsed() {
		result["revision"], result["v3Keys"], result["leases"] = info.Revision, info.V3Keys, info.Leases
		saved += fmt.Sprintf(", and %s at revision %d,", describeV3(&info), info.Revision)
	}
	return app.Result(result, "Saved %s to %s", saved, file)
}

func describeV3(info *treefile.BackupInfo) string {
	return cli.Count(info.V3Keys, "v3 key") + " and " + cli.Count(info.Leases, "lease")
}

// arrivals is a writer that only reports each write.
type arrivals func()

func (a arrivals) Write(p []byte) (int, error) {
	a()
	return len(p), nil
}

// downloadFor is download with encryption, if there are recipients.
func downloadFor(ctx context.Context, app *cli.App, c *client.Client, recipients agefile.Recipients, out io.Writer, stale bool) (info treefile.BackupInfo, err error) {
	err = recipients.Encrypt(out, func(w io.Writer) (err error) {
		info, err = download(ctx, app, c, w, stale)
		return err
	})
	return info, err
}

// download copies a backup to out and verifies it on the way. stale allows the copy of a member without a quorum.
func download(ctx context.Context, app *cli.App, c *client.Client, out io.Writer, stale bool) (info treefile.BackupInfo, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	resp, err := requestBackup(ctx, c, "/v2/backup")
	if err != nil && strings.Contains(err.Error(), apierror.PhraseOwnCopy) { // no endpoint has a quorum, and one offers its own copy
		if !stale {
			return info, errNoQuorum
		}
		resp, err = requestBackup(ctx, c, "/v2/backup?stale=true")
	}
	if err != nil {
		return info, err
	}
	defer resp.Body.Close()
	if resp.Header.Get(backup.NoQuorumHeader) != "" {
		app.Warnf("Warning: %s.", backup.NoQuorumWarning)
	}
	stalled := time.AfterFunc(stallTimeout, func() { cancel(errors.New("the member has stopped sending; try another")) })
	defer stalled.Stop()
	progress, nodes := app.Progress(), 0
	defer progress.Clear()
	// The time in which out takes the bytes does not count: the reader of a pipe may pause.
	out = io.MultiWriter(arrivals(func() { stalled.Stop() }), out, arrivals(func() { stalled.Reset(stallTimeout) }))
	return treefile.ReadBackup(io.TeeReader(resp.Body, out), func(treefile.Layout, treefile.Node) {
		nodes++
		progress.Updatef("%d nodes", nodes)
	})
}

// requestBackup returns a response with a backup. The caller closes its body.
func requestBackup(ctx context.Context, c *client.Client, target string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return nil, err
	}
	resp, err := c.Do(req)
	if err != nil {
		return nil, err
	}
	if err := client.CheckResponse(resp); err != nil {
		_ = resp.Body.Close() // it was only read
		if resp.StatusCode == http.StatusUnauthorized {
			err = cli.WithHint(err, "a backup needs the role root; if each API has its own users, log in as v2's root, or run as v3's root: witanctl snapshot save FILE")
		}
		return nil, err
	}
	return resp, nil
}
