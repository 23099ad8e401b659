//go:build e2e

package mirror_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

func TestE2EMirrorWithEtcd(t *testing.T) {
	for name, fromEtcd := range map[string]bool{"from etcd": true, "to etcd": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := pair{t, connect(t, binaries.Start(t)), connect(t, binaries.StartEtcd(t))}
			if fromEtcd {
				p.from, p.to = p.to, p.from
			}
			testOnce(p)
			testFollow(p)
			testRefresh(p)
		})
	}
}

// TestE2EMigrateUnderLoad moves 10,000 keys from etcd while it takes 200 writes a
// second, and kills the command on the way. Every value is written to etcd once,
// so the history of the destination shows whether one was copied twice.
func TestE2EMigrateUnderLoad(t *testing.T) {
	from, to := connect(t, binaries.StartEtcd(t)), connect(t, binaries.Start(t))
	var writers sync.WaitGroup
	for dir := range 50 {
		writers.Go(func() {
			for i := dir; i < 10_000; i += 50 {
				from.set(loadKey(i), "first", nil)
			}
		})
	}
	writers.Wait()
	args := []string{"migrate", "--from", from.url, "--to", to.url, "--follow", "--state-file", filepath.Join(t.TempDir(), "state")}

	first := startWitanctl(t, args...)
	writeLoad(from, 0, 400)
	first.await(t, "Copied")
	writeLoad(from, 400, 600)
	first.Kill()
	writeLoad(from, 600, 800)
	second := startWitanctl(t, args...)
	writeLoad(from, 800, 1200)
	last, err := from.Get(t.Context(), "/", nil)
	if err != nil {
		t.Fatal(err)
	}
	second.await(t, fmt.Sprintf("Safe to switch at source index %d,", last.Index))
	if second.Stop(t, os.Interrupt).ExitStatus() != 0 {
		t.Errorf("it ended with %v", second.Cmd.ProcessState)
	}
	if want, got := from.tree("/"), to.tree("/"); len(want) != 10_051 || !cmp.Equal(want, got) {
		t.Errorf("the source has %d nodes; differences:\n%s", len(want), cmp.Diff(want, got))
	}
	expectNoRepeats(to)
}

// startWitanctl starts the real command, which a test can kill.
func startWitanctl(t *testing.T, args ...string) command {
	return command{launch.ForTest(t, exec.Command(binaries.Binary(t, "witanctl"), append(args, "--timeout", "1m")...))}
}

type command struct{ *launch.Child }

func (c command) await(t *testing.T, text string) {
	t.Helper()
	c.Await(t, "the command prints "+text, func() bool { return strings.Contains(c.Log(), text) })
}

func loadKey(i int) string { return fmt.Sprintf("/app/%d/%d", i%50, i) }

// writeLoad updates, removes and creates keys in turn, 200 a second.
func writeLoad(s server, from, to int) {
	var writers sync.WaitGroup
	defer writers.Wait()
	start := time.Now()
	for i := from; i < to; i++ {
		time.Sleep(time.Until(start.Add(time.Duration(i-from) * time.Second / 200)))
		writers.Go([]func(){
			func() { s.set(loadKey(i), "second", nil) },
			func() { s.remove(loadKey(i)) },
			func() { s.set(loadKey(10_000+i), "first", nil) },
		}[i%3])
	}
}

func expectNoRepeats(s server) {
	seen := map[string]bool{}
	for since := uint64(1); ; {
		page, err := s.Events(s.t.Context(), "/", since, nil)
		if err != nil {
			s.t.Fatal(err)
		}
		if len(page.Events) == 0 {
			s.t.Logf("the destination has had %d different writes", len(seen))
			return
		}
		for _, e := range page.Events {
			write := e.Action + " " + e.Node.Key + " " + e.Node.Value
			if seen[write] {
				s.t.Errorf("twice: %s", write)
			}
			seen[write] = true
		}
		since = page.Index + 1
	}
}

func TestE2EVerdictWithEtcd(t *testing.T) {
	t.Parallel()
	etcd, witan := binaries.StartEtcd(t), binaries.Start(t)
	p, back := connectV3(t, etcd, witan), connectV3(t, witan, etcd)
	p.from.set("/app/a", "1", nil)
	p.source.put("one", "1", 0)
	p.run("migrate", 0, "Lost: The destination lacks 1 v3 key")
	p.run("migrate --api 3", 0, "Safe to switch")
	p.run("migrate", 0, "Note: etcd does not list hidden v2 keys")

	back.from.set("/app/_lock", "me", nil)
	for _, line := range []string{"migrate", "migrate --api 3"} {
		back.run(line, 0, `Lost: The destination lacks 1 hidden v2 node, such as "/app/_lock".`)
	}
	back.run("migrate /app/_lock", 0, "Safe to switch")
	back.from.set("/binary", "\xff", nil)
	back.run("migrate", 0, `Lost: The values of 1 v2 key, such as "/binary", are not UTF-8`)
	back.from.remove("/binary")
	back.run("migrate --overwrite", 0, "Safe to switch")
}
