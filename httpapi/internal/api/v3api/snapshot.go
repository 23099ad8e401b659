package v3api

import (
	"context"
	"crypto/sha256"
	"errors"
	"math"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
)

// snapshotChunk is the size of a message's blob, as in etcd.
const snapshotChunk = 32 << 10

var errSnapshotStalled = status.Error(codes.Unavailable, "the client has not read the snapshot in time")

// Snapshot streams a backup of the whole cluster in the form that etcd's clients save
// (docs/internals/v3-contract.md §12). It needs no v3 key space. As in etcd, it needs no quorum either.
func (s maintenanceService) Snapshot(_ *pb.SnapshotRequest, stream pb.Maintenance_SnapshotServer) error {
	setDeadline, stop := sendDeadline(stream)
	defer stop()
	slot, rejected := s.config.Backups.Open(setDeadline)
	if rejected != nil {
		return rejected
	}
	defer slot.Close()
	ctx, begun := stream.Context(), time.Now()
	b, err := s.openBackup(stream)
	if err != nil {
		return err
	}
	defer b.Close()
	info := b.Info()
	out := &snapshotWriter{stream: stream, slot: slot, header: clusterService{Services: s.Services}.header()}
	out.header.Revision = info.Revision
	if err = out.writeBackup(ctx, b, s.config.Convert); err == nil {
		err = out.finish()
	}
	if errors.Is(err, admission.ErrSlotTaken) || err != nil && errors.Is(context.Cause(ctx), errSnapshotStalled) {
		err = errSnapshotStalled
	}
	switch {
	case err == nil:
		s.config.Logger.Info().Uint64("index", info.Index).Int64("revision", info.Revision).Int64("bytes", out.sent).
			Dur("took", time.Since(begun)).Msg("a backup was served")
	case errors.Is(err, store.ErrStopped): // a disconnect is not worth a log line
		return context.Canceled
	default:
		s.config.Logger.Warn().Err(err).Uint64("index", info.Index).Msg("a backup was aborted")
	}
	return err
}

// openBackup pins a backup. If that is the copy of a member without a quorum, it tells the log and the client.
func (s maintenanceService) openBackup(stream grpc.ServerStream) (*store.Backup, error) {
	ctx := stream.Context()
	if !access.UsesOwnCopy(ctx) {
		return s.member.OpenBackup(ctx)
	}
	b, err := s.member.OpenLocalBackup()
	if err == nil {
		s.config.Logger.Warn().Uint64("index", b.Info().Index).Int64("revision", b.Info().Revision).Str("client", clientOf(ctx)).
			Msg("this member has no quorum, and serves a backup of its own copy")
		_ = stream.SetHeader(metadata.Pairs(backup.NoQuorumHeader, "true")) // the first Send fails too if the client is gone
	}
	return b, err
}

// snapshotWriter sends a file as messages. As in etcd, the last one has the SHA-256 alone.
//
// The file's length is not known in advance, so remaining_bytes counts only what is ready. It is 0 in no
// message but the last, because some clients stop reading there.
type snapshotWriter struct {
	stream  pb.Maintenance_SnapshotServer
	slot    *admission.BackupSlot
	header  *pb.ResponseHeader // nil after the first message
	pending []byte
	sent    int64
}

func (w *snapshotWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		n := min(len(rest), snapshotChunk+sha256.Size-len(w.pending))
		if w.pending, rest = append(w.pending, rest[:n]...), rest[n:]; len(rest) == 0 {
			break
		}
		if err := w.send(snapshotChunk, len(rest)); err != nil {
			return len(p) - len(rest), err
		}
	}
	return len(p), nil
}

// finish sends the rest of a whole file.
func (w *snapshotWriter) finish() error {
	if err := w.send(len(w.pending)-sha256.Size, 0); err != nil {
		return err
	}
	return w.send(sha256.Size, 0)
}

// send sends the first n pending bytes. At least more bytes follow the pending ones.
func (w *snapshotWriter) send(n, more int) error {
	message := &pb.SnapshotResponse{
		Header: w.header, Blob: w.pending[:n], RemainingBytes: uint64(len(w.pending) - n + more),
		Version: cluster.VersionsOf(buildinfo.V3).Storage,
	}
	err := w.slot.Send(func() error { return w.stream.Send(message) })
	w.header, w.sent = nil, w.sent+int64(n)
	w.pending = append(w.pending[:0], w.pending[n:]...) // no encoding keeps a message
	return err
}

// connStream is a stream that has a connection to itself. Only a deadline interrupts its sends.
type connStream interface{ SetWriteDeadline(time.Time) }

// sendDeadline returns a function that sets when the call ends, until stop. A deadline of the connection would not do
// for gRPC, whose client can stall one stream while it keeps reading the others.
func sendDeadline(of pb.Maintenance_SnapshotServer) (set func(time.Time), stop func() bool) {
	stream := of.(*grpc.GenericServerStream[pb.SnapshotRequest, pb.SnapshotResponse]).ServerStream.(*guardedStream)
	timer := time.AfterFunc(math.MaxInt64, func() { stream.call.end(errSnapshotStalled) })
	return func(t time.Time) {
		timer.Reset(time.Until(t))
		if conn, ok := stream.ServerStream.(connStream); ok {
			conn.SetWriteDeadline(t)
		}
	}, timer.Stop
}
