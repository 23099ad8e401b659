//go:build e2e && linux

package clienttest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

func TestE2EManualQuotesTheExamples(t *testing.T) {
	t.Parallel()
	eachLibrary(t, func(t *testing.T, l drivers.Language) {
		page, err := os.ReadFile(filepath.Join(repository, "docs", l.Name+".md"))
		must(t, err)
		pattern := map[string]string{"python": "*.py", "node": "*.mjs", "java": "*.java"}[l.Name]
		files, err := filepath.Glob(filepath.Join(repository, "openapi", l.Name, "examples", pattern))
		must(t, err)
		if len(files) == 0 {
			t.Error("there is no example")
		}
		for _, file := range files {
			source, err := os.ReadFile(file)
			must(t, err)
			if !strings.Contains(string(page), "\n"+string(source)+"```\n") {
				t.Errorf("docs/%s.md does not quote %s", l.Name, file)
			}
		}
	})
}

// All examples do the same: they follow the setting /shop/color, register in the service shop, and post the color to
// each URL in the queue webhooks. install/example-NAME.sh installs one, and writes the script "start".
func TestE2EExamplePrograms(t *testing.T) {
	t.Parallel()
	for _, example := range []struct {
		name, language string
		servesHTTP     bool
	}{{"fastapi", "python", true}, {"flask", "python", true}, {"express", "node", true}, {"java", "java", false}} {
		t.Run(example.name, func(t *testing.T) {
			install := installCommand(t, language(t, example.language), "example-"+example.name+".sh")
			if out, err := install.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			testExample(t, install.Dir, example.servesHTTP)
		})
	}
}

// webhook receives the requests of an example's jobs. It responds to /slow only after proceed is closed.
type webhook struct {
	*httptest.Server
	bodies  chan string
	proceed chan struct{}
}

func newWebhook(t *testing.T) *webhook {
	hook := &webhook{bodies: make(chan string, 16), proceed: make(chan struct{})}
	hook.Server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		hook.bodies <- string(body)
		if r.URL.Path == "/slow" {
			select {
			case <-hook.proceed:
			case <-r.Context().Done():
				t.Error("the example has abandoned its running job")
			}
		}
	}))
	t.Cleanup(hook.Close)
	return hook
}

func testExample(t *testing.T, dir string, servesHTTP bool) {
	s := newSite(t, procs.Config{Members: 1})
	s.put(t, "/shop/color", "green")
	hook := newWebhook(t)
	deliver := func(path string) string {
		s.request(t, "POST", "/v2/queues/webhooks/jobs", hook.URL+path)
		return await(t, hook.bodies)
	}
	front := newProxy(t, s.last().Client)
	var removals atomic.Int64
	for range 2 {
		front.catch("DELETE", "/v2/services/", func(*http.Response) bool {
			removals.Add(1)
			return true
		})
	}

	address := freeport.Address(t)
	_, port, _ := strings.Cut(address, ":")
	cmd := exec.Command("./start")
	cmd.Dir = dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "WITANCTL_ENDPOINTS=" + front.URL, "PORT=" + port}
	example := launch.ForTest(t, cmd)

	s.await(t, "/v2/services/shop?quorum=true", `"address":"`+address+`"`)
	wantText(t, deliver("/"), "green")
	s.put(t, "/shop/color", "red")
	poll.Until(t, "a job uses the new setting", func() bool { return deliver("/") == "red" })
	if servesHTTP {
		poll.Until(t, "the page shows the new setting", func() bool { return strings.Contains(pageAt(address), "red") })
	}

	deliver("/slow")
	if count := removals.Load(); count != 0 {
		t.Errorf("the instance was removed %d times while the example ran", count)
	}
	must(t, example.Signal(syscall.SIGTERM))
	s.outlast(t, 2) // time in which to do the wrong thing
	close(hook.proceed)

	// Uvicorn and the JVM end with the status of the signal, even after a clean stop.
	status := example.AwaitExit(t)
	endedBySignal := status.Signal() == syscall.SIGTERM || status.ExitStatus() == 128+int(syscall.SIGTERM)
	if status.ExitStatus() != 0 && !endedBySignal {
		t.Errorf("the example has ended with %v", cmd.ProcessState)
	}
	s.wantJobs(t, "webhooks", 0, 0)
	if len(hook.bodies) > 0 {
		t.Error("a job has run twice")
	}
	wantText(t, s.request(t, "GET", "/v2/services/shop?quorum=true", ""), `"instances":[]`)
	if count := removals.Load(); count != 1 {
		t.Errorf("the instance was removed %d times", count)
	}
}

// pageAt returns the body of an example's page, or nothing while it does not respond.
func pageAt(address string) string {
	resp, err := httpClient.Get("http://" + address + "/")
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	return string(body)
}
