// Package witantest runs witan inside a Go test, for programs that use it as their store. It needs no binary and
// no container, but links the server, which does not run on Windows. docs/testing.md has an example.
//
// The package of the same name below openapi/client runs processes, for witan's own tests.
package witantest

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/internal/testseam"
	"github.com/witan-kv/witan/internal/testutil/freeport"
)

const (
	// memoryLimit sizes the caches of a member, of which a test binary may run many at once.
	memoryLimit = 512 << 20
	startLimit  = time.Minute
	// reserveBytes is large enough to occupy a disk block, without which the member would not accept the file.
	reserveBytes = 4096
	// drainTime is for the requests that a test has left running.
	drainTime = 100 * time.Millisecond
)

var keepStandardLog = sync.OnceFunc(func() { testseam.KeepStandardLog = true })

// Start starts an empty cluster of one member, and returns its client URL, such as http://127.0.0.1:40123. The URL
// serves both APIs, gRPC included. The member and its data are gone when the test ends. Tests may call Start in parallel.
func Start(t testing.TB) (url string) {
	t.Helper()
	keepStandardLog()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatalf("witantest: %v", err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	url = "http://" + listener.Addr().String()
	server := httpapi.NewServer(openNode(t, url), httpapi.Config{Logger: zerolog.Nop(), MemoryLimit: memoryLimit})
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // the test's requests show a failure
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), drainTime)
		defer cancel()
		_ = server.Close(ctx) // a request that is cut off is no failure of the test
		_ = listener.Close()
		serving.Wait()
	})
	return url
}

func openNode(t testing.TB, clientURL string) *cluster.Node {
	t.Helper()
	peerURLs := []string{"http://" + freeport.Address(t)}
	c := cluster.DefaultConfig()
	c.DataDir, c.MemoryLimit = t.TempDir(), memoryLimit
	// A member reserves 96 MiB to survive a full disk, unless it finds a reserve file. Test data is not worth that.
	if err := os.WriteFile(filepath.Join(c.DataDir, "reserve"), make([]byte, reserveBytes), 0o600); err != nil {
		t.Fatalf("witantest: %v", err)
	}
	c.ListenPeerURLs, c.AdvertisePeerURLs, c.AdvertiseClientURLs = peerURLs, peerURLs, []string{clientURL}
	c.InitialCluster = []cluster.Peer{{Name: c.Name, URLs: peerURLs}}
	c.Version, c.ProgramVersion = "", buildinfo.Version
	ctx, cancel := context.WithTimeout(t.Context(), startLimit)
	defer cancel()
	node, err := cluster.Open(ctx, c)
	if err != nil {
		t.Fatalf("witantest: the member does not start: %v", err)
	}
	t.Cleanup(func() {
		if err := node.Close(); err != nil {
			t.Errorf("witantest: closing the member: %v", err)
		}
	})
	return node
}
