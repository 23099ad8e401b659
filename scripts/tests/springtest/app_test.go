//go:build e2e && linux

package springtest

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/sandbox"
)

// startLimit is for a JVM on a busy machine.
const startLimit = 5 * time.Minute

// started is in the line that Spring logs when an application has started.
const started = " seconds (process running for "

const quickJVM = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx256m"

// site is a cluster, and the applications for one version of Spring.
type site struct {
	*cluster
	build string
}

// eachVersion runs a test for each version of Spring, with a cluster of its own.
func eachVersion(t *testing.T, test func(*testing.T, site)) {
	t.Helper()
	t.Parallel()
	must(t, sandbox.CheckOnlyLoopback())
	versions := strings.Fields(os.Getenv("SPRING_VERSIONS"))
	if len(versions) == 0 {
		t.Fatal("run these tests with make spring, which builds the applications")
	}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			build, err := filepath.Abs(repository + "bin/spring/boot-" + version)
			must(t, err)
			test(t, site{startCluster(t), build})
		})
	}
}

func (s site) jar(name string) string { return filepath.Join(s.build, name, "target", name+".jar") }

// app is a running Spring Boot application.
type app struct {
	*launch.Child
	address string
}

// launch starts an application as the limited user, and does not wait. A setting is an --argument,
// "unset VARIABLE" or VARIABLE=VALUE. The application runs in the cluster's directory, where it finds ca.crt.
func (s site) launch(t *testing.T, name string, settings ...string) *app {
	t.Helper()
	address := freeport.Address(t)
	host, port, err := net.SplitHostPort(address)
	must(t, err)
	cmd := exec.Command(binaries.Program(t, "java"), append(strings.Fields(quickJVM), "-jar", s.jar(name))...)
	cmd.Dir = s.dir
	cmd.Env = []string{
		"LC_ALL=C.UTF-8", "SERVER_ADDRESS=" + host, "SERVER_PORT=" + port, "WITAN_ENDPOINTS=" + s.endpoints(),
		"WITAN_CAFILE=ca.crt", "WITAN_USERNAME=shop", "WITAN_PASSWORD=" + password,
	}
	for _, setting := range settings {
		if strings.HasPrefix(setting, "--") {
			cmd.Args = append(cmd.Args, setting)
		} else if variable, isRemoved := strings.CutPrefix(setting, "unset "); isRemoved {
			cmd.Env = slices.DeleteFunc(cmd.Env, func(e string) bool { return strings.HasPrefix(e, variable+"=") })
		} else {
			cmd.Env = append(cmd.Env, setting)
		}
	}
	a := &app{launch.ForTest(t, cmd), address}
	t.Cleanup(func() {
		if strings.Contains(a.Log(), secret) {
			t.Errorf("the log of %s has the password", name)
		}
	})
	return a
}

func (s site) start(t *testing.T, name string, settings ...string) *app {
	t.Helper()
	a := s.launch(t, name, settings...)
	a.awaitLog(t, started)
	return a
}

// wantFailure waits until the application has failed, and checks its log.
func (a *app) wantFailure(t *testing.T, texts ...string) {
	t.Helper()
	must(t, poll.For(startLimit, func() error {
		if a.Exited() || strings.Contains(a.Log(), started) {
			return nil
		}
		return errors.New("the application has neither failed nor started")
	}))
	if !a.Exited() {
		t.Fatal("the application has started")
	}
	if status := a.AwaitExit(t); status.ExitStatus() != 1 {
		t.Errorf("the exit status is %d, want 1", status.ExitStatus())
	}
	wantTexts(t, a.Log(), texts...)
}

func (a *app) awaitLog(t *testing.T, text string) {
	t.Helper()
	must(t, poll.For(startLimit, func() error {
		if a.Exited() || strings.Contains(a.Log(), text) {
			return nil
		}
		return fmt.Errorf("the log lacks %q", text)
	}))
	if !strings.Contains(a.Log(), text) {
		t.Fatalf("the application has exited, and its log lacks %q", text)
	}
}

var httpClient = &http.Client{Timeout: poll.Limit, Transport: &http.Transport{DisableKeepAlives: true}}

func fetch(url string) (string, error) {
	response, err := httpClient.Get(url) //nolint:noctx // the client has a timeout
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("GET %s: %s: %s", url, response.Status, body)
	}
	return string(body), err
}

func (a *app) get(t *testing.T, path string) string {
	t.Helper()
	body, err := fetch("http://" + a.address + path)
	must(t, err)
	return body
}

func (a *app) check(path, want string) error {
	got, err := fetch("http://" + a.address + path)
	if err == nil && got != want {
		return fmt.Errorf("%s is %q, want %q", path, got, want)
	}
	return err
}

func (a *app) want(t *testing.T, path, want string) {
	t.Helper()
	if err := a.check(path, want); err != nil {
		t.Error(err)
	}
}

func (a *app) await(t *testing.T, path, want string) {
	t.Helper()
	poll.UntilNil(t, func() error { return a.check(path, want) })
}

func wantTexts(t *testing.T, all string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(all, text) {
			t.Errorf("%q is missing in:\n%.4000s", text, all)
		}
	}
}
