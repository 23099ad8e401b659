package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

const tutorialPage = "../../docs/tutorial.md"

// TestTutorial types the tutorial into one shell, with free ports in place of those on the page,
// and compares what each command prints.
func TestTutorial(t *testing.T) {
	t.Parallel()
	binaries.Program(t, "curl")
	ports := newTutorialPorts(t)
	// The last command on the page stops the members. That the shell can wait for them proves that it does.
	typeIntoShell(t, tutorialSteps(t), ports.replace, append(ports.environment(), pathWithWitanctl(t)))
}

// pathWithWitanctl returns a setting of PATH under which a shell finds witanctl.
func pathWithWitanctl(t *testing.T) string {
	dir := t.TempDir()
	if err := os.Symlink(binaries.Binary(t, "witanctl"), filepath.Join(dir, "witanctl")); err != nil {
		t.Fatal(err)
	}
	return "PATH=" + dir + ":" + os.Getenv("PATH")
}

// typeIntoShell runs commands in one shell and an empty directory, waits for their background jobs,
// and compares what each prints. replace turns the addresses of the page into those of the test.
func typeIntoShell(t *testing.T, steps []example, replace func(string) string, env []string) {
	t.Helper()
	dir := t.TempDir()
	script := "cd \"$TMPDIR\" || exit\ncurl() { command curl --silent --show-error \"$@\"; }\n"
	for i, step := range steps {
		script += fmt.Sprintf("{ %s\n} >\"$TMPDIR/%d\" 2>&1\n", replace(step.command), i)
	}
	runShell(t, script+"wait\n", append(env, "TMPDIR="+dir))

	jobNotice := regexp.MustCompile(`(?m)^.*\bKilled\b.*\n`)
	for i, step := range steps {
		out, err := os.ReadFile(filepath.Join(dir, strconv.Itoa(i)))
		if err != nil {
			t.Fatalf("%s was not reached: %v", step.command, err)
		}
		got := strings.TrimRight(jobNotice.ReplaceAllString(string(out), ""), "\n")
		if want := replace(step.want); !matches(want, got) {
			t.Errorf("%s\n got %s\nwant %s", step.command, got, want)
		}
	}
}

// tutorialSteps returns the commands of the tutorial in order. An "sh" block is one command that
// prints nothing.
func tutorialSteps(t *testing.T) (steps []example) {
	t.Helper()
	page, err := os.ReadFile(tutorialPage)
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		if block[1] == "sh" {
			steps = append(steps, example{command: block[2]})
		}
		steps = append(steps, parseExamples(block[0])...)
	}
	if len(steps) < 25 {
		t.Fatalf("found only %d commands", len(steps))
	}
	return steps
}

// tutorialRequests returns the tutorial's curl commands, which need only a new member.
func tutorialRequests(t *testing.T) []example {
	t.Helper()
	return slices.DeleteFunc(tutorialSteps(t), func(e example) bool { return !strings.HasPrefix(e.command, "curl ") })
}

// runShell runs a script, and kills what it leaves running.
func runShell(t *testing.T, script string, env []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*testTimeout)
	defer cancel()
	cmd := exec.Command("sh", "-c", script)
	cmd.Env = append(os.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if state, err := launch.ForTest(t, cmd).Wait(ctx); err != nil || !state.Success() {
		t.Errorf("the shell: %v", cmp.Or[any](err, state))
	}
}

// tutorialPorts maps the ports on the page to free ones.
type tutorialPorts map[string]string

func newTutorialPorts(t *testing.T) tutorialPorts {
	t.Helper()
	ports := tutorialPorts{}
	for _, shown := range []string{"2379", "2380", "12379", "12380", "22379", "22380", "32379", "32380"} {
		ports[shown] = strings.TrimPrefix(freeURL(t), "http://127.0.0.1:")
	}
	return ports
}

// replace replaces the ports in text. One that the shell computes, such as ${1}2379, is looked up
// in the environment.
func (p tutorialPorts) replace(text string) string {
	return regexp.MustCompile(`:(\d?|\$\{\w+\})23(79|80)\b`).ReplaceAllStringFunc(text, func(port string) string {
		if free, ok := p[port[1:]]; ok {
			return ":" + free
		}
		return ":$(printenv PORT_" + port[1:] + ")"
	})
}

// environment moves the default addresses to free ports, and gives witanctl time on a busy machine.
func (p tutorialPorts) environment() []string {
	client, peer := "http://127.0.0.1:"+p["2379"], "http://127.0.0.1:"+p["2380"]
	env := []string{
		"WITAN_LISTEN_CLIENT_URLS=" + client, "WITAN_ADVERTISE_CLIENT_URLS=" + client,
		"WITAN_LISTEN_PEER_URLS=" + peer, "WITAN_INITIAL_ADVERTISE_PEER_URLS=" + peer,
		"WITANCTL_ENDPOINTS=" + client, "WITANCTL_TIMEOUT=30s", "WITANCTL_TOTAL_TIMEOUT=1m",
	}
	for shown, free := range p {
		env = append(env, "PORT_"+shown+"="+free)
	}
	return env
}
