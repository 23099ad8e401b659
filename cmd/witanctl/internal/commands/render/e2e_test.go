//go:build e2e

package render

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/openapi/client"
)

var burst = flag.Int("burst", 20, "changes to make before waiting for the proxy; 1 forces a reload for each")

func TestE2ENginx(t *testing.T) {
	nginx := binaries.Program(t, "nginx") + ` -q -p "$PWD" -e error.log -c {{.src}}`
	// The pid file is written after the first nginx has gone to the background.
	testProxy(t, "nginx.tmpl", nginx+" -t",
		"if [ -s pid ]; then "+nginx+" -s reload; else "+nginx+" && until [ -s pid ]; do sleep 0.1; done; fi")
}

func TestE2EHAProxy(t *testing.T) {
	haproxy := binaries.Program(t, "haproxy") + " -q -f {{.src}}"
	testProxy(t, "haproxy.tmpl", haproxy+" -c", haproxy+" -D -p pid $([ -s pid ] && echo -x sock -sf $(cat pid))")
}

// testProxy adds 200 servers to a proxy under load. Each response says how many it has.
func testProxy(t *testing.T, source, check, reload string) {
	t.Parallel()
	member, listen := binaries.Start(t), binaries.FreeAddr(t)
	backend := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(backend.Close)
	c, _ := client.New(client.Config{Endpoints: []string{member.URL}, Timeout: time.Minute})
	addServer := func() {
		if _, err := c.CreateInOrder(t.Context(), "/servers", backend.Listener.Addr().String(), 0); err != nil {
			t.Fatal(err)
		}
	}
	awaitServers := func(want int) {
		binaries.Eventually(t, fmt.Sprint("the proxy has ", want, " servers"), func() bool {
			got, _ := countServers(listen)
			return got == want
		})
	}
	addServer()
	source, _ = filepath.Abs(filepath.Join("testdata", source))
	startTemplate(t, listen, "--endpoints", member.URL, source, "proxy.conf", "--check", check, "--reload", reload)
	awaitServers(1)

	var load sync.WaitGroup
	var requests atomic.Int64
	ctx, stop := context.WithCancel(t.Context())
	defer load.Wait()
	defer stop()
	pace := time.Tick(2 * time.Millisecond) // each request uses up a local port for a minute
	for range 4 {
		load.Go(func() {
			for ; ctx.Err() == nil; <-pace {
				if _, err := countServers(listen); err != nil {
					t.Error(err)
					return
				}
				requests.Add(1)
			}
		})
	}
	for change := 1; change <= 200; change++ {
		addServer()
		if change%*burst == 0 {
			awaitServers(1 + change)
		}
	}
	t.Logf("%d requests", requests.Load())
}

// countServers uses a new connection, so net/http hides no failure by a retry.
func countServers(address string) (int, error) {
	resp, err := (&http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}).Get("http://" + address)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("status %s", resp.Status)
	}
	return strconv.Atoi(resp.Header.Get("Servers"))
}

// startTemplate runs witanctl template until the test ends, and then stops the proxy that it has started.
func startTemplate(t *testing.T, listen string, args ...string) {
	dir := t.TempDir()
	cmd := exec.Command(binaries.Binary(t, "witanctl"), append([]string{"template", "--delay=0", "--timeout=1m", "--total-timeout=1m"}, args...)...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "LISTEN="+listen)
	p := launch.ForTest(t, cmd)
	t.Cleanup(func() {
		_ = p.Signal(syscall.SIGTERM) // if it has exited, the proxy must still be stopped
		<-p.Done()
		t.Logf("%d updates", strings.Count(p.Log(), "updated"))
		text, _ := os.ReadFile(filepath.Join(dir, "pid"))
		if pid, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil {
			_ = syscall.Kill(pid, syscall.SIGTERM)
		}
	})
	t.Cleanup(func() {
		binaries.Eventually(t, "the last reload is over", func() bool { return !fileExists(reloadMarker(filepath.Join(dir, "proxy.conf"))) })
	})
}
