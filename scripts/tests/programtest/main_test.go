//go:build e2e

package programtest

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/sandbox"
	"github.com/witan-kv/witan/scripts/internal/testcluster"
)

var (
	patroniVenv   = flag.String("patroni", "", "the `directory` of the virtual environment that has Patroni")
	traefikBinary = flag.String("traefik", "", "Traefik's `binary`")
	weedBinary    = flag.String("weed", "", "SeaweedFS's `binary`")
	rcloneBinary  = flag.String("rclone", "", "rclone's `binary`")
)

// patience limits every wait. It is only reached when a test fails.
const patience = 2 * time.Minute

// requireSetUp skips a test that make programs did not start, because the programs are then not installed.
func requireSetUp(t *testing.T) {
	t.Helper()
	if *weedBinary == "" {
		t.Skip("run it with make programs")
	}
	must(t, sandbox.CheckOnlyLoopback())
}

var must = testcluster.Must

func eventually(t *testing.T, check func() error) {
	t.Helper()
	must(t, poll.For(patience, check))
}

func patientContext(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.WriteFile(path, []byte(text), 0o600))
}

// command returns a command that inherits no variables, and so no proxy settings or credentials.
func command(home, program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir = home
	cmd.Env = []string{"HOME=" + home, "TMPDIR=" + home, "PATH=/usr/bin:/bin", "AWS_EC2_METADATA_DISABLED=true"}
	return cmd
}

// output runs a command, and returns its standard output without the outer white space.
func output(cmd *exec.Cmd) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Start(); err != nil {
		return "", err
	}
	limit := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() })
	defer limit.Stop()
	if err := cmd.Wait(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s%s", cmd, err, &stdout, &stderr)
	}
	return strings.TrimSpace(stdout.String()), nil
}

func mustOutput(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	text, err := output(cmd)
	must(t, err)
	return text
}

// After one slow response, SeaweedFS cancels all later requests on that connection.
var httpClient = &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

// fetch sends a request, and returns the body of the response. Any status but the wanted one is an error.
func fetch(method, url, body string, wantStatus int) (string, error) {
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("Accept", "application/json")
	response, err := httpClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != wantStatus {
		err = fmt.Errorf("%s %s: %s, want %d: %.300s", method, url, response.Status, wantStatus, text)
	}
	return string(text), err
}

// expectBody returns an error unless a GET of url succeeds with this body.
func expectBody(url, want string) error {
	got, err := fetch(http.MethodGet, url, "", http.StatusOK)
	if err == nil && got != want {
		err = fmt.Errorf("GET %s: %.100q, want %.100q", url, got, want)
	}
	return err
}

// expectStatus is fetch for a caller that needs no body.
func expectStatus(method, url, body string, wantStatus int) error {
	_, err := fetch(method, url, body, wantStatus)
	return err
}
