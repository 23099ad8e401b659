package maintenance

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strconv"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
	"github.com/witan-kv/witan/cmd/witanctl/internal/snapfile"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/store/backup"
)

// SnapshotCommands returns the command snapshot. A snapshot of witan is a backup, with the padding
// and the checksum that etcd's clients expect.
func SnapshotCommands(app *cli.App) []*cobra.Command {
	cmd := &cobra.Command{Use: "snapshot", Short: "Save, check and restore snapshots, as etcdctl v3 does"}
	cmd.AddCommand(saveCommand(app), snapshotStatusCommand(app), restoreCommand(app))
	return []*cobra.Command{cmd}
}

// summary has etcdctl's names.
type summary struct {
	Hash     uint32 `json:"hash"`
	Revision int64  `json:"revision"`
	Keys     int    `json:"totalKey"`
	Size     int64  `json:"totalSize"`
	Version  string `json:"version,omitempty"` // of etcd's storage format

	v2Nodes  int
	noQuorum bool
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
		Short: "Verify a snapshot or a backup, and describe it",
		Long: `Verify a snapshot or a backup, and print its hash, revision, number of v3 keys and
size. For a more detailed report, use "witan verify".

For a file in etcd's format, the figures match those of etcdutl 3.7. Reading that
format requires the witan binary, in the same directory as witanctl or on PATH.`,
		Example: "  witanctl snapshot status -w table snapshot.db",
		PreRunE: cli.V3Args(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := output.Reject(app, cli.FormatProtobuf); err != nil {
				return err
			}
			s, err := cli.ParseInput(cmd.Context(), app, args[0], func(file io.Reader) (*summary, error) {
				plain, wasEncrypted, err := agefile.Decrypt(file, identityFiles)
				if err != nil {
					return nil, err
				} else if wasEncrypted {
					return summarize(cmd.Context(), app, "-", plain)
				}
				return summarize(cmd.Context(), app, args[0], plain)
			})
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			if s.noQuorum {
				app.Warnf("Warning: %s.", backup.NoQuorumWarning)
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

// summarize describes the open file name, of either format.
func summarize(ctx context.Context, app *cli.App, name string, file io.Reader) (*summary, error) {
	in := bufio.NewReader(file)
	if !snapfile.IsEtcd(in) {
		return summarizeBackup(in)
	}
	var stdin io.Reader
	if info, err := os.Stat(name); name == "-" || err != nil || !info.Mode().IsRegular() { // it cannot be read again
		name, stdin = "-", in
	}
	var out bytes.Buffer
	if err := snapfile.Witan(ctx, app, stdin, &out, "status", "--write-out=json", "--", name); err != nil {
		return nil, err
	}
	var s summary
	return &s, json.Unmarshal(out.Bytes(), &s)
}

func summarizeBackup(file io.Reader) (*summary, error) {
	var s summary
	in := io.TeeReader(file, &s)
	info, err := treefile.ReadBackup(in, func(treefile.Layout, treefile.Node) {})
	if errors.Is(err, treefile.ErrNoBackup) {
		return nil, errors.New("not a snapshot of witan or of etcd; 'witan verify' may say what it is")
	} else if err != nil {
		return nil, err
	}
	s.Revision, s.Keys, s.v2Nodes, s.noQuorum = info.Revision, info.V3Keys, info.Nodes, info.NoQuorum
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

// restoreCommand has the flags of etcdctl 3.5. witan checks them.
func restoreCommand(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Create a member's data directory from a snapshot or a backup",
		Long: `Restore a witan backup or an etcd snapshot into the data directory for one member
of a new cluster. Run this command for each member, with the same file and the
same --initial-cluster.

The command runs "witan snapshot restore", so the witan binary must be in the same
directory as witanctl or on PATH. It may be named witan, etcd or etcdutl.`,
		Example: "  witanctl snapshot restore snapshot.db --data-dir /var/lib/witan/data",
		PreRunE: cli.V3Args(1, 1),
	}
	flags := pflag.NewFlagSet("restore", pflag.ContinueOnError)
	flags.String("data-dir", "", "data directory to create (default NAME.etcd)")
	flags.String("name", "default", "the member's name")
	flags.String("initial-cluster", "default=http://localhost:2380", "names and peer URLs of all members of the new cluster")
	flags.String("initial-advertise-peer-urls", "http://localhost:2380", "this member's peer URLs")
	flags.String("initial-cluster-token", "etcd-cluster", "name that distinguishes the new cluster from others")
	flags.Uint64("bump-revision", 0, "add this number to the snapshot's revision, unless that would put it ahead of the clock; requires --mark-compacted")
	flags.Bool("mark-compacted", false, "mark older revisions as compacted, which witan does in every restore")
	flags.Bool("skip-hash-check", false, "accept an etcd snapshot whose SHA-256 checksum is missing or wrong")
	flags.String("wal-dir", "", "has no effect")
	flags.Uint64("initial-memory-map-size", 0, "has no effect")
	cmd.Flags().AddFlagSet(flags)
	identityFiles := cmd.Flags().StringArray("identity", nil, "decrypt with the private key in this `file`; may be repeated")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		line := []string{"restore"}
		for _, file := range *identityFiles {
			line = append(line, "--identity="+file)
		}
		flags.VisitAll(func(f *pflag.Flag) {
			if f.Changed {
				line = append(line, "--"+f.Name+"="+f.Value.String())
			}
		})
		return snapfile.Witan(cmd.Context(), app, app.Stdin, app.Stdout, append(line, "--", args[0])...)
	}
	return cmd
}
