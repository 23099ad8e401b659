package livedin

import (
	"cmp"
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/testutil/agedtest"
	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
)

// prelude lets curl act as root, and makes witanctl wait for a busy machine.
const prelude = `curl() { command curl -qfsS --cacert ca.crt -u "root:$WITANCTL_PASSWORD" "$@"; }
export WITANCTL_TIMEOUT=15s WITANCTL_TOTAL_TIMEOUT=1m
`

// sh runs lines in the operator's shell, and fails with the first that fails.
func sh(lines ...string) step {
	return func(ctx context.Context, s *site) error {
		for _, line := range lines {
			s.Logf("$ %s", line)
		}
		_, err := s.sh(ctx, prelude+strings.Join(lines, "\n"))
		return err
	}
}

// eventually repeats a line until it succeeds.
func eventually(line string) step {
	return func(ctx context.Context, s *site) error {
		s.Logf("$ %s", line)
		return s.await(ctx, patience, func() error {
			_, err := s.sh(ctx, prelude+line)
			return err
		})
	}
}

// each applies f to the members with these numbers.
func each(verb string, numbers []int, f func(*site, *procs.Member) error) step {
	return func(_ context.Context, s *site) error {
		for _, i := range numbers {
			s.Logf("%s m%d", verb, i)
			if err := f(s, s.cluster.Members[i]); err != nil {
				return err
			}
		}
		return nil
	}
}

func kill(numbers ...int) step {
	return each("kill", numbers, func(_ *site, m *procs.Member) error { return m.Kill() })
}

func stop(numbers ...int) step {
	return each("stop", numbers, func(_ *site, m *procs.Member) error { return m.Stop() })
}

// spawn starts members that may never become ready.
func spawn(numbers ...int) step { return each("start", numbers, (*site).launch) }

func start(numbers ...int) step {
	return func(ctx context.Context, s *site) error {
		var some []*procs.Member
		for _, i := range numbers {
			s.Logf("start m%d", i)
			some = append(some, s.cluster.Members[i])
		}
		return s.start(ctx, some...)
	}
}

// configure replaces the extra flags of a member's next start.
func configure(i int, flags ...string) step {
	return each("set the extra flags ["+strings.Join(flags, " ")+"] of", []int{i}, func(_ *site, m *procs.Member) error {
		m.Flags = flags
		return nil
	})
}

func restart(i int) step { return all(stop(i), start(i)) }

func useOwnCertificate(i int) step {
	return func(ctx context.Context, s *site) error {
		return all(configure(i, "--cert-file", s.file("own.crt"), "--key-file", s.file("own.key")), restart(i))(ctx, s)
	}
}

// exits waits until a member ends by itself.
func exits(i int) step {
	return func(ctx context.Context, s *site) error {
		ctx, cancel := context.WithTimeout(ctx, s.Allow(patience))
		defer cancel()
		_, err := s.cluster.Members[i].WaitExit(ctx)
		return err
	}
}

func pause(i int, d time.Duration) step {
	return func(ctx context.Context, s *site) error {
		m := s.cluster.Members[i]
		s.Logf("pause %s for %v", m.Name, d)
		return cmp.Or(m.Pause(), harness.Sleep(ctx, d), m.Resume())
	}
}

// endFault ends the last of the faults below.
func endFault(_ context.Context, s *site) error {
	s.Logf("end the fault")
	s.undo()
	return nil
}

// starveLeaders keeps pausing the leader of the v2 keys for longer than an election timeout, as a CPU limit may.
func starveLeaders(ctx context.Context, s *site) error {
	s.undo = s.background(ctx, func(ctx context.Context) {
		for i := 0; harness.Sleep(ctx, 100*time.Millisecond) == nil; i = (i + 1) % members {
			var self struct{ State string }
			if s.get(ctx, s.clientURLs()[i]+"/v2/stats/self", &self) == nil && self.State == "StateLeader" {
				_ = pause(i, 2500*time.Millisecond)(ctx, s) // if it fails, the alert is missing
			}
		}
	})
	return nil
}

// linksOfM2 applies a rule to all that m2 exchanges with its peers.
func linksOfM2(r links.Rule) step {
	return func(_ context.Context, s *site) error {
		s.Logf("the links of m2 get %+v", r)
		s.undo = s.config.Links.AddLayer(links.Layer{
			{From: "m0", To: "m2"}: r, {From: "m2", To: "m0"}: r, {From: "m1", To: "m2"}: r, {From: "m2", To: "m1"}: r,
		})
		return nil
	}
}

func slowDisk(sync time.Duration) step {
	return func(_ context.Context, s *site) error {
		s.Logf("each fsync takes %v", sync)
		s.disk.Set(powerfs.Faults{SyncDelay: sync})
		s.undo = func() { s.disk.Set(powerfs.Faults{}) }
		return nil
	}
}

func fillDisk(freeMiB int64) step {
	return func(_ context.Context, s *site) error {
		s.Logf("other files leave %d MiB of the disk", freeMiB)
		s.disk.Occupy(freeMiB << 20)
		s.undo = func() { s.disk.Occupy(-1) }
		return nil
	}
}

// protectBackups makes the first scheduled backups impossible to delete, by mounting each on itself.
func protectBackups(ctx context.Context, s *site) error {
	var files []string
	s.undo = func() {
		for _, file := range files {
			_ = exec.Command("umount", "--lazy", file).Run() // fails the second time
		}
	}
	s.Defer(s.undo)
	return s.await(ctx, patience, func() error {
		found, _ := filepath.Glob(s.file("backups/*.wbk"))
		err := os.ErrNotExist
		for _, file := range found {
			if _, err = s.bash(ctx, "mount --bind "+words([]string{file, file})); err == nil {
				s.Logf("%s cannot be deleted", filepath.Base(file))
				files = append(files, file)
			}
		}
		return err
	})
}

// leakConnections gives m2 the customary limit of 1,024 descriptors, and leaves 800 connections to it open.
func leakConnections(ctx context.Context, s *site) error {
	m := s.cluster.Members[2]
	s.Logf("a client leaks connections to m2")
	_, err := m.LimitDescriptors(1024)
	for i := 0; i < 800 && err == nil; i++ {
		c := s.client()
		s.Defer(c.CloseIdleConnections)
		err = agedtest.Send(ctx, c, http.MethodGet, m.Client+"/livez", "", nil)
	}
	return err
}
