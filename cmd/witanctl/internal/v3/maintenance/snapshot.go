package maintenance

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strconv"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/output"
	"github.com/witan-kv/witan/internal/agefile"
)

// SnapshotCommands returns the command snapshot. A snapshot of witan is a backup, with the padding
// and the checksum that etcd's clients expect.
func SnapshotCommands(app *cli.App) []*cobra.Command {
	cmd := &cobra.Command{Use: "snapshot", Short: "Save and check snapshots, as etcdctl v3 does"}
	cmd.AddCommand(saveCommand(app), snapshotStatusCommand(app), restoreCommand())
	return []*cobra.Command{cmd}
}

// summary has etcdctl's names.
type summary struct {
	Hash     uint32 `json:"hash"`
	Revision int64  `json:"revision"`
	Keys     int    `json:"totalKey"`
	Size     int64  `json:"totalSize"`

	v2Nodes int
}

// Write counts the bytes of the file, and adds them to the hash.
func (s *summary) Write(p []byte) (int, error) {
	s.Hash = crc32.Update(s.Hash, crc32.MakeTable(crc32.Castagnoli), p)
	s.Size += int64(len(p))
	return len(p), nil
}

func snapshotStatusCommand(app *cli.App) *cobra.Command {
	var identityFiles []string
	cmd := &cobra.Command{
		Use:   "status FILE",
		Short: "Verify a snapshot or a backup of witan, and describe it",
		Long: `Verify a snapshot or a backup of witan, and print the CRC-32C of the file, the
revision, the number of v3's keys and the size. "witan verify" says more, and
also reads snapshots of etcd.`,
		Example: "  witanctl snapshot status -w table snapshot.db",
		PreRunE: cli.V3Args(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := output.Reject(app, cli.FormatProtobuf); err != nil {
				return err
			}
			s, err := cli.ParseInput(cmd.Context(), app, args[0], func(file io.Reader) (*summary, error) { return summarize(file, identityFiles) })
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			if s.v2Nodes > 0 {
				app.Hint(fmt.Sprintf("only the keys of v3 are counted; the file also has %s of v2", cli.Count(s.v2Nodes, "node")))
			}
			return output.Print(cmd.Context(), app, s.result())
		},
	}
	cmd.Flags().StringArrayVar(&identityFiles, "identity", nil, "decrypt with the private key in this `file`; may be repeated")
	return cmd
}

func summarize(file io.Reader, identityFiles []string) (*summary, error) {
	file, _, err := agefile.Decrypt(file, identityFiles)
	if err != nil {
		return nil, err
	}
	var s summary
	in := io.TeeReader(file, &s)
	info, err := treefile.ReadBackup(in, func(treefile.Layout, treefile.Node) {})
	if errors.Is(err, treefile.ErrNoBackup) {
		return nil, errors.New("not a snapshot of witan; 'witan verify' also reads those of etcd")
	} else if err != nil {
		return nil, err
	}
	s.Revision, s.Keys, s.v2Nodes = info.Revision, info.V3Keys, info.Nodes
	_, err = io.Copy(io.Discard, in)
	return &s, err
}

func (s *summary) result() output.Result {
	return output.Result{
		JSON:    s,
		Heading: []string{"HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE"},
		Rows:    [][]string{{fmt.Sprintf("%x", s.Hash), strconv.FormatInt(s.Revision, 10), strconv.Itoa(s.Keys), humanize.Bytes(uint64(s.Size))}},
		Fields: func(p *output.Printer) {
			p.Field("Hash", s.Hash)
			p.Field("Revision", s.Revision)
			p.Field("Keys", s.Keys)
			p.Field("Size", s.Size)
		},
	}
}

func restoreCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "restore FILE",
		Short:   `Say how to restore a snapshot with "witan restore"`,
		Long:    `A data directory is written by the server's program: run "witan restore" on each member, with the same flags.`,
		Example: "  witan restore --from snapshot.db --data-dir /var/lib/witan",
		RunE: func(_ *cobra.Command, args []string) error {
			return cli.Usagef("the server's program restores a snapshot; run on each member, with its --name, --data-dir and --initial-* flags: witan restore --from %s",
				cli.ShellQuote(cli.Arg(args, 0, "FILE")))
		},
	}
	cmd.FParseErrWhitelist.UnknownFlags = true
	return cmd
}
