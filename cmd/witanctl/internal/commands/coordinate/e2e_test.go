//go:build e2e

package coordinate

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/openapi/client"
)

// candidate is a process of witanctl elect, whose command prints its token and key.
type candidate struct {
	*launch.Child
	out   *bufio.Reader
	token uint64
	key   string
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func campaign(t *testing.T, endpoint, ttl string) *candidate {
	cmd := exec.Command(binaries.Binary(t, "witanctl"), "--endpoints", endpoint, "--timeout", "1m", "--total-timeout", "1m",
		"elect", "/"+t.Name(), "value", "--ttl", ttl, "--", "sh", "-c", "echo $WITAN_FENCING_TOKEN $WITAN_LEASE_KEY; exec sleep 120")
	child, out := launch.Piped(t, cmd)
	return &candidate{Child: child, out: bufio.NewReader(out)}
}

func (c *candidate) awaitLeading() error {
	_, err := fmt.Fscanln(c.out, &c.token, &c.key)
	return err
}

// The times are logged and not checked. The test also passes if a short TTL expires early.
func TestE2ETakeOverAndFencing(t *testing.T) {
	endpoint := binaries.Start(t).URL
	c, err := client.New(client.Config{Endpoints: []string{endpoint}, Timeout: time.Minute})
	check(t, err)
	for signal, ttl := range map[syscall.Signal]string{syscall.SIGTERM: "1h", syscall.SIGKILL: "2s", syscall.SIGSTOP: "2s"} {
		t.Run(signal.String(), func(t *testing.T) {
			t.Parallel()
			var old *candidate
			binaries.Eventually(t, "the first one leads", func() bool {
				old = campaign(t, endpoint, ttl)
				return old.awaitLeading() == nil
			})
			next := campaign(t, endpoint, "1h")
			binaries.Eventually(t, "the second one has a key", func() bool {
				for n, err := range c.List(t.Context(), t.Name(), nil) {
					if err == nil && n.CreatedIndex > old.token {
						return true
					}
				}
				return false
			})
			start := time.Now()
			check(t, old.Signal(signal))
			check(t, next.awaitLeading())
			t.Logf("--ttl %s: taken over after %s, token %d follows %d", ttl, time.Since(start).Round(time.Millisecond), next.token, old.token)

			write := func(as *candidate) error {
				_, err := c.Batch(t.Context(), client.Op{Op: client.OpCheck, Key: as.key, PrevExist: new(true)}, client.Op{Op: client.OpSet, Key: "/data"})
				return err
			}
			check(t, write(next))
			if err := write(old); !errors.Is(err, client.ErrKeyNotFound) || next.token <= old.token {
				t.Errorf("the old leader is not fenced: its write returned %v", err)
			}
			if signal == syscall.SIGSTOP {
				check(t, old.Signal(syscall.SIGCONT))
				_, err := io.Copy(io.Discard, old.out) // until its command has ended too
				check(t, err)
				if old.AwaitExit(t).ExitStatus() != exitLost {
					t.Errorf("the old leader ended with %v, want exit code %d", old.Cmd.ProcessState, exitLost)
				}
			}
		})
	}
}
