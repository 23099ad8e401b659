//go:build e2e

package programtest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// weed is one process of SeaweedFS with a master, a volume server and a filer.
type weed struct {
	*launch.Child
	dir   string // its data, and the configuration files
	filer string // URL
	args  []string
}

// newWeed chooses a directory and ports, but starts nothing.
func newWeed(t *testing.T) *weed {
	// The paths of its Unix sockets would be too long below t.TempDir.
	dir, err := os.MkdirTemp("", "weed") //nolint:usetesting // see above
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	filer := freeport.Address(t)
	w := &weed{dir: dir, filer: "http://" + filer}
	w.args = []string{
		"server", "-dir=" + dir, "-ip=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=256", "-volume.max=50", "-volume.preStopSeconds=0",
		"-filer", "-filer.port=" + portOf(t, filer), "-filer.localSocket=" + dir + "/filer.sock",
	}
	for _, name := range []string{"master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port.grpc"} {
		w.addPort(t, name)
	}
	return w
}

// addPort sets a flag to a free port.
func (w *weed) addPort(t *testing.T, flag string) {
	port := portOf(t, freeport.Address(t))
	w.args = append(w.args, "-"+flag+"="+port)
	// For each gRPC port, SeaweedFS leaves a socket in /tmp, whatever $TMPDIR says.
	t.Cleanup(func() {
		sockets, _ := filepath.Glob("/tmp/seaweedfs-*-grpc-" + port + ".sock")
		for _, socket := range sockets {
			_ = os.Remove(socket)
		}
	})
}

func (w *weed) command() *exec.Cmd { return command(w.dir, *weedBinary, w.args...) }

func portOf(t *testing.T, address string) string {
	_, port, err := net.SplitHostPort(address)
	must(t, err)
	return port
}
