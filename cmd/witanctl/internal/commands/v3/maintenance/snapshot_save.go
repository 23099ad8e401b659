package maintenance

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/snapfile"
	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store/backup"
)

const (
	// exitNotSaved is etcdctl's exit code for any failure of save.
	exitNotSaved = 5
	// stallTimeout ends a download from a member that has stopped sending.
	stallTimeout = time.Minute
)

var errNoQuorum = errors.New("no endpoint has a quorum")

func saveCommand(app *cli.App) *cobra.Command {
	var stale bool
	cmd := &cobra.Command{
		Use:   "save FILE",
		Short: "Download a snapshot of the cluster",
		Long: `Download a snapshot that contains the keys, leases and users of both APIs. FILE
appears only after the download is complete and its checksum is verified. The
command also works against etcd, and "witan restore" accepts snapshots from either
server.

If no endpoint has a quorum, the command fails. With --stale, it accepts one
member's local data, which may lack acknowledged writes. Under the name etcdctl,
it needs --stale only to overwrite an existing FILE with such data.`,
		Example: "  witanctl snapshot save snapshot.db",
		PreRunE: cli.V3Args(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			app.WaitForServer(cmd)
			version, err := save(cmd.Context(), app, args[0], stale)
			if err != nil {
				return cli.Failf(exitNotSaved, "%w", err)
			}
			if version != "" {
				version = "Server version " + version + "\n"
			}
			return app.Printf("Snapshot saved at %s\n%s", args[0], version)
		},
	}
	cmd.Flags().BoolVar(&stale, "stale", false, "accept the local data of a member without a quorum")
	return cmd
}

func save(ctx context.Context, app *cli.App, file string, stale bool) (version string, _ error) {
	if err := snapfile.CheckDestination(file); err != nil {
		return "", err
	}
	var noRecipients agefile.Recipients
	if err := noRecipients.CheckName(file, "use witanctl backup with --recipient"); err != nil {
		return "", err
	}
	if stat, err := os.Stat(file); file == "" || err == nil && !stat.Mode().IsRegular() {
		return "", fmt.Errorf("%q is not a regular file; 'witanctl backup -' writes to a pipe", file)
	}
	ctx, stop := cli.UntilHangup(ctx)
	defer stop()
	temp, err := durable.CreateIn(filepath.Dir(file))
	if err != nil {
		return "", err
	}
	defer temp.Discard()
	version, err = downloadFromAny(ctx, app, func(ctx context.Context, c *clientv3.Client) (string, error) {
		return download(ctx, app, c, temp, func() error { return checkStale(app, file, stale) })
	})
	if err != nil {
		return "", err
	}
	return version, temp.Commit(file)
}

// checkStale returns an error unless the copy of a member without a quorum may be saved as file.
func checkStale(app *cli.App, file string, allowed bool) error {
	if allowed {
		return nil
	}
	if !app.IsEtcdctl() {
		return fmt.Errorf("%w, so a snapshot could lack acknowledged writes; add --stale to save one member's local data anyway", errNoQuorum)
	}
	// etcd's runbooks for a lost quorum begin with a snapshot of a survivor.
	if _, err := os.Stat(file); err == nil {
		return fmt.Errorf("%w; %s exists and is kept, because it may be newer; name another file, or add --stale to replace it", errNoQuorum, file)
	}
	return nil
}

// downloadFromAny calls fetch at any endpoint. If that member is cut off, it looks for one with a quorum.
func downloadFromAny(ctx context.Context, app *cli.App, fetch func(context.Context, *clientv3.Client) (string, error)) (version string, _ error) {
	dialer, err := app.Connection.V3Dialer(ctx, app)
	if err != nil {
		return "", err
	}
	try := func(endpoints ...string) (reached bool, _ error) {
		c, err := dialer.Dial(ctx, endpoints...)
		if err != nil {
			return false, err
		}
		defer c.Close()
		ctx, cancel := app.Bounded(ctx)
		defer cancel()
		version, err = fetch(ctx, c)
		return true, err
	}
	_, first := try(dialer.Endpoints...)
	if !errors.Is(first, errNoQuorum) || len(dialer.Endpoints) == 1 {
		return version, first
	}
	for _, endpoint := range dialer.Endpoints {
		if reached, err := try(endpoint); reached && !errors.Is(err, errNoQuorum) {
			return version, err
		}
	}
	return "", first
}

// download copies a snapshot to out. Its last message is the SHA-256 of all the others. If the member has
// no quorum, it fails with the error of onStale before it writes anything.
func download(ctx context.Context, app *cli.App, c *clientv3.Client, out io.Writer, onStale func() error) (version string, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewMaintenanceClient(c.ActiveConnection()).Snapshot(ctx, &pb.SnapshotRequest{})
	if err != nil {
		return "", err
	}
	progress := app.Progress()
	defer progress.Clear()
	hash, size := sha256.New(), uint64(0)
	var last []byte
	for {
		stalled := time.AfterFunc(stallTimeout, cancel)
		chunk, err := stream.Recv()
		switch timely := stalled.Stop(); {
		case errors.Is(err, io.EOF) && bytes.Equal(hash.Sum(nil), last):
			return version, nil
		case errors.Is(err, io.EOF):
			return "", errors.New("the snapshot does not have the checksum that the member sent")
		case !timely:
			return "", errors.New("the member has stopped sending; try another")
		case err != nil:
			return "", err
		}
		if size == 0 && lacksQuorum(stream) {
			if err := onStale(); err != nil {
				return "", err
			}
			app.Warnf("Warning: %s.", backup.NoQuorumWarning)
		}
		if _, err := out.Write(chunk.Blob); err != nil {
			return "", err
		}
		hash.Write(last)
		last, size, version = chunk.Blob, size+uint64(len(chunk.Blob)), cmp.Or(version, chunk.Version)
		progress.Updatef("%s", humanize.Bytes(size))
	}
}

// lacksQuorum reports whether a stream that has delivered a message comes from a member without a quorum.
func lacksQuorum(stream pb.Maintenance_SnapshotClient) bool {
	header, _ := stream.Header() // it has arrived before the message
	return len(header.Get(backup.NoQuorumHeader)) > 0
}
