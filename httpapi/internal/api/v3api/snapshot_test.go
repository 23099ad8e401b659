package v3api_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// snapshotKeys is the number of keys in TestV3Snapshot. Together they exceed what gRPC buffers for a stream.
const snapshotKeys = 4

// filledNode starts a member that has snapshotKeys keys.
func filledNode(t *testing.T) *cluster.Node {
	t.Helper()
	node := apitest.V3Node(t)
	o, random := operate(t, node, httpapi.Config{}), rand.NewChaCha8([32]byte{})
	for i := range snapshotKeys {
		put := &pb.PutRequest{Key: fmt.Append(nil, i), Value: make([]byte, 256<<10)}
		_, _ = random.Read(put.Value)
		poll.Until(t, "a put succeeds", func() bool { _, err := o.kv.Put(t.Context(), put); return err == nil })
	}
	return node
}

func TestV3Snapshot(t *testing.T) {
	t.Parallel()
	apitest.RunParts(t, filledNode, apitest.Parts{
		"over gRPC":                   testSnapshotOverGRPC,
		"over JSON":                   testSnapshotOverJSON,
		"in etcd's format":            testConvertedSnapshot,
		"the limit is shared with v2": testSnapshotLimit,
		"a client that stalls":        testStalledSnapshot,
	})
}

// checkSnapshot checks a file as etcd's tools do, and as witan does.
func checkSnapshot(t *testing.T, file []byte) {
	t.Helper()
	if len(file)%512 != sha256.Size {
		t.Fatalf("it has %d bytes", len(file))
	}
	if sum := sha256.Sum256(file[:len(file)-sha256.Size]); !bytes.HasSuffix(file, sum[:]) {
		t.Error("it does not end with its SHA-256")
	}
	if r, err := offline.VerifyBackup(t.Context(), bytes.NewReader(file)); err != nil || r.FlatKeys != snapshotKeys {
		t.Errorf("%+v, %v", r, err)
	}
}

func testSnapshotOverGRPC(t *testing.T, node *cluster.Node) {
	o := operate(t, node, httpapi.Config{})
	stream := answered(o.Snapshot(t.Context(), &pb.SnapshotRequest{}))(t)
	r := answered(stream.Recv())(t)
	if r.Version != "3.7.0" || r.Header.GetMemberId() != o.id || r.Header.GetRevision() <= snapshotKeys {
		t.Errorf("it begins with the version %q and %v", r.Version, r.Header)
	}
	file := r.Blob
	for r.RemainingBytes > 0 {
		r = answered(stream.Recv())(t)
		file = append(file, r.Blob...)
	}
	if _, err := stream.Recv(); !errors.Is(err, io.EOF) || len(r.Blob) != sha256.Size {
		t.Errorf("it ends with %d bytes and %v", len(r.Blob), err)
	}
	checkSnapshot(t, file)
}

// The stream is not silent while the file is built, and an error of that reaches the client.
func testConvertedSnapshot(t *testing.T, node *cluster.Node) {
	dir, heard := t.TempDir(), make(chan error, 1)
	o := operate(t, node, httpapi.Config{ConvertSnapshot: func(ctx context.Context, r io.Reader) (io.ReadCloser, error) {
		space := <-heard
		return offline.ExportTemp(ctx, r, dir, func() error { return space })
	}})
	save := func(space error) (file []byte, err error) {
		stream := answered(o.Snapshot(t.Context(), &pb.SnapshotRequest{}))(t)
		r := answered(stream.Recv())(t)
		if heard <- space; len(r.Blob) > 0 || r.Version != "3.7.0" {
			t.Errorf("it begins with %v", r)
		}
		for err == nil && r.RemainingBytes > 0 {
			r, err = stream.Recv()
			file = append(file, r.GetBlob()...)
		}
		return file, err
	}
	if _, err := save(errors.New("the disk is full")); err == nil || !strings.Contains(err.Error(), "the disk is full") {
		t.Errorf("without space: %v", err)
	}
	file := answered(save(nil))(t)
	checkSnapshot(t, file)
	if r, _ := offline.VerifyBackup(t.Context(), bytes.NewReader(file)); r.Etcd == nil {
		t.Error("it is not in etcd's format")
	}
}

func testSnapshotOverJSON(t *testing.T, node *cluster.Node) {
	_, body := apitest.Request(t, apitest.Serve(t, node, httpapi.Config{}), http.MethodPost, "/v3/maintenance/snapshot", "")
	var file []byte
	for line := range strings.Lines(body) {
		var m struct{ Result struct{ Blob []byte } }
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			t.Fatal(err)
		}
		file = append(file, m.Result.Blob...)
	}
	checkSnapshot(t, file)
}

// narrowClient returns a client whose streams take in little while they are not read.
func narrowClient(t *testing.T, address string) pb.MaintenanceClient {
	t.Helper()
	return pb.NewMaintenanceClient(apitest.DialGRPC(t, address))
}

func servesBackup(t *testing.T, address string) bool {
	resp, _ := apitest.Request(t, address, http.MethodHead, "/v2/backup", "")
	return resp.StatusCode == http.StatusOK
}

func testSnapshotLimit(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{Limits: httpserver.Limits{WriteTimeout: time.Hour}})
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	c := narrowClient(t, address)
	begin := func() (*pb.SnapshotResponse, error) {
		return answered(c.Snapshot(ctx, &pb.SnapshotRequest{}))(t).Recv()
	}
	for range 2 {
		answered(begin())(t)
	}
	if _, err := begin(); status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), "2 backups") {
		t.Errorf("a third one: %v", err)
	}
	if servesBackup(t, address) {
		t.Error("v2 serves a third one")
	}
	leave()
	poll.Until(t, "there is room again", func() bool { return servesBackup(t, address) })
}

func testStalledSnapshot(t *testing.T, node *cluster.Node) {
	var aborted atomic.Bool
	log := zerolog.New(io.Discard).Hook(zerolog.HookFunc(func(_ *zerolog.Event, _ zerolog.Level, text string) {
		if text == "a backup was aborted" {
			aborted.Store(true)
		}
	}))
	c := narrowClient(t, apitest.Serve(t, node, httpapi.Config{Logger: log, Limits: httpserver.Limits{WriteTimeout: 200 * time.Millisecond}}))
	answered(c.Snapshot(t.Context(), &pb.SnapshotRequest{}))(t)
	time.Sleep(12 * time.Second) // 60 write timeouts
	poll.Until(t, "the member gives up", aborted.Load)
}
