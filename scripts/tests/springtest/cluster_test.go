//go:build e2e && linux

package springtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// The quotation mark is there because JSON escapes it, and a search for the value would then miss it.
const (
	secret   = "Zq7hunter"
	password = secret + `"x`
)

const shopFile = "/production/shop/application.yaml"

// cluster is three members from witan init, with the user shop of the manual.
type cluster struct {
	dir     string // has cluster.key, ca.crt and root.env
	hosts   []string
	members []*launch.Child
}

var clusters atomic.Int32

func startCluster(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{dir: t.TempDir()}
	number := clusters.Add(1)
	for i := range 3 {
		c.hosts = append(c.hosts, fmt.Sprintf("127.%d.%d.%d", os.Getpid()%250+1, number, i+1))
	}
	initialize := c.witan(t, 0, "init", "--join", strings.Join(c.hosts[1:], ","))
	if out, err := initialize.CombinedOutput(); err != nil {
		t.Fatalf("witan init: %v: %s", err, out)
	}
	for i := range c.hosts {
		c.members = append(c.members, launch.ForTest(t, c.member(t, i)))
		c.awaitReady(t, i, 1)
	}
	poll.UntilNil(t, func() error { // only voters let the cluster survive a killed member
		out, err := c.try(t, "", "witanctl member list")
		if err != nil || strings.Count(out, "\n") != 3 || strings.Contains(strings.ToLower(out), "learner") {
			return fmt.Errorf("the members are %s (%w)", out, err)
		}
		return nil
	})
	c.run(t, password+"\n", read(t, "testdata/user.sh"))
	return c
}

func (c *cluster) witan(t *testing.T, i int, args ...string) *exec.Cmd {
	args = append(args, "--address", c.hosts[i], "--data-dir", c.hosts[i], "--cluster-key", "cluster.key")
	cmd := exec.Command(binaries.Binary(t, "witan"), args...)
	cmd.Dir = c.dir
	return cmd
}

func (c *cluster) member(t *testing.T, i int) *exec.Cmd {
	if i == 0 {
		return c.witan(t, i)
	}
	return c.witan(t, i, "--join", c.hosts[0])
}

func (c *cluster) awaitReady(t *testing.T, i, times int) {
	t.Helper()
	c.members[i].Await(t, "the member is ready", func() bool {
		return strings.Count(c.members[i].Log(), "ready to serve client requests") >= times
	})
}

func (c *cluster) killAll() {
	for _, member := range c.members {
		member.Kill()
	}
}

// restartAll ends the first outage of killAll.
func (c *cluster) restartAll(t *testing.T) {
	t.Helper()
	for i, member := range c.members {
		member.Restart(t, c.member(t, i))
	}
	for i := range c.members {
		c.awaitReady(t, i, 2)
	}
}

func (c *cluster) endpoints() string { return strings.Join(c.hosts, ":2379,") + ":2379" }

func (c *cluster) urls() string {
	return "https://" + strings.ReplaceAll(c.endpoints(), ",", ",https://")
}

// shell returns a command that runs a script with the variables of root.env.
func (c *cluster) shell(t *testing.T, script string) *exec.Cmd {
	cmd := exec.Command("bash", "-ec", `set -a; . "$0"/root.env; set +a`+"\n"+script, c.dir)
	cmd.Dir = c.dir
	path := filepath.Dir(binaries.Binary(t, "witanctl")) + ":" + os.Getenv("PATH")
	cmd.Env = []string{"PATH=" + path, "HOME=" + c.dir, "WITANCTL_TIMEOUT=20s", "WITANCTL_TOTAL_TIMEOUT=60s"}
	return cmd
}

func (c *cluster) try(t *testing.T, input, script string) (string, error) {
	cmd := c.shell(t, script)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c *cluster) run(t *testing.T, input, script string) string {
	t.Helper()
	out, err := c.try(t, input, script)
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return out
}

// set writes a key, and retries through an election.
func (c *cluster) set(t *testing.T, key, value string) {
	t.Helper()
	poll.UntilNil(t, func() error {
		if out, err := c.try(t, value, "witanctl set "+key); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

// undo reverts the last change of the shop's settings.
func (c *cluster) undo(t *testing.T) {
	t.Helper()
	c.run(t, "", `witanctl undo /production/shop "$(witanctl changes /production/shop | awk 'NR == 1 { print $1 }')"`)
}

// awaitInstances waits until a service has exactly these instances that accept traffic.
func (c *cluster) awaitInstances(t *testing.T, service string, addresses ...string) {
	t.Helper()
	poll.UntilNil(t, func() error {
		out, err := c.try(t, "", "witanctl discover "+service+" | sort")
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		var listed []string
		for line := range strings.Lines(out) {
			if !strings.HasPrefix(line, "witanctl:") && !strings.HasPrefix(line, "Error:") { // there is no instance
				listed = append(listed, strings.TrimSpace(line))
			}
		}
		if !slices.Equal(listed, slices.Sorted(slices.Values(addresses))) {
			return fmt.Errorf("%s has the instances %q, want %q", service, listed, addresses)
		}
		return nil
	})
}
