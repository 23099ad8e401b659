package main

import (
	"crypto/sha256"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// snapshotServer sends its chunks as a snapshot.
type snapshotServer struct {
	pb.UnimplementedMaintenanceServer
	chunks []string
}

func (s *snapshotServer) Snapshot(_ *pb.SnapshotRequest, stream pb.Maintenance_SnapshotServer) error {
	for _, chunk := range s.chunks {
		if err := stream.Send(&pb.SnapshotResponse{Blob: []byte(chunk)}); err != nil {
			return err
		}
	}
	return nil
}

func TestOnlyAnIntactSnapshotReplacesTheFile(t *testing.T) {
	hash := sha256.Sum256([]byte("abcd"))
	sum := string(hash[:])
	for name, tt := range map[string]struct {
		chunks []string
		status int
		want   string
	}{
		"intact":        {[]string{"ab", "cd", sum}, 0, "abcd" + sum},
		"changed byte":  {[]string{"ab", "cx", sum}, 5, "old"},
		"missing chunk": {[]string{"ab", sum}, 5, "old"},
		"no checksum":   {[]string{"ab", "cd"}, 5, "old"},
		"empty":         {nil, 5, "old"},
	} {
		t.Run(name, func(t *testing.T) {
			server := grpc.NewServer()
			defer server.Stop()
			pb.RegisterMaintenanceServer(server, &snapshotServer{chunks: tt.chunks})
			l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			go func() { _ = server.Serve(l) }()
			file := filepath.Join(t.TempDir(), "snapshot.db")
			if err := os.WriteFile(file, []byte("old"), 0o600); err != nil {
				t.Fatal(err)
			}

			var stderr strings.Builder
			app := &cli.App{CalledAs: "witanctl", Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: &stderr}
			status := app.Run(t.Context(), newRoot(app), []string{"v3", "--dial-timeout=1m", "--endpoints", l.Addr().String(), "snapshot", "save", file})
			if status != tt.status || status != 0 && !strings.Contains(stderr.String(), "checksum") {
				t.Errorf("status %d: %s", status, &stderr)
			}
			if got, err := os.ReadFile(file); string(got) != tt.want {
				t.Errorf("the file has %q, want %q: %v", got, tt.want, err)
			}
		})
	}
}
