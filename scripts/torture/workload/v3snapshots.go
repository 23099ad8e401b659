package workload

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

const snapshotInterval = 5 * time.Second

// runSnapshots asks one member after another for a snapshot, as a backup job does, until ctx ends. One that
// arrives without an error must end in the SHA-256 of the rest.
func (l *v3Load) runSnapshots(ctx context.Context, c *v3Client) {
	for ; harness.Sleep(ctx, snapshotInterval) == nil; c.moveOn() {
		var file []byte
		err := c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error {
			stream, err := conn.Snapshot(ctx, &pb.SnapshotRequest{})
			for err == nil {
				var part *pb.SnapshotResponse
				part, err = stream.Recv()
				file = append(file, part.GetBlob()...)
			}
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		})
		if err != nil {
			continue
		}
		l.driver.Report.Count("v3 snapshots", 1)
		if sum := sha256.Sum256(file[:max(len(file)-sha256.Size, 0)]); !bytes.HasSuffix(file, sum[:]) {
			l.driver.Report.Violatef("v3-snapshot", "at %v m%d sent a snapshot of %d bytes that does not end in its hash", c.now(), c.member, len(file))
		}
	}
}
