//go:build e2e

package coordinate

import (
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// scenarios runs subtests that mostly wait, more of them at once than t.Parallel would.
type scenarios struct {
	t        *testing.T
	endpoint string
	slots    chan struct{}
	sync.WaitGroup
}

func newScenarios(t *testing.T) *scenarios {
	return &scenarios{t: t, endpoint: binaries.Start(t).URL, slots: make(chan struct{}, 12)}
}

func (all *scenarios) add(name string, scenario func(*session)) {
	all.slots <- struct{}{}
	all.Go(func() {
		defer func() { <-all.slots }()
		all.t.Run(name, func(t *testing.T) { scenario(newSession(t, all.endpoint)) })
	})
}

// startAs runs a line in one of the ways in which people start witanctl. The format has the line as its argument.
func (s *session) startAs(format, line string) {
	if format == "" {
		launch.ForTest(s.T, s.command("sh", "-c", line))
	} else {
		s.shell(fmt.Sprintf(format, line))
	}
}

var ways = map[string]string{
	"terminal": "%s", "pipe": "echo x | %s", "null": "%s </dev/null",
	"background terminal": "%s &", "background pipe": "echo x | %s &", "background null": "%s </dev/null &",
	"no terminal": "",
}

func TestE2ENoProcessOutlivesTheLock(t *testing.T) {
	all := newScenarios(t)
	defer all.Wait()
	for way, format := range ways {
		// These let witanctl release the lock. The TTL is too long to do it for them.
		for _, sig := range []syscall.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGPIPE} {
			all.add(way+" "+unix.SignalName(sig), func(s *session) {
				s.startAs(format, "sh ctl.sh lock $NAME --ttl 1h --kill-timeout 50ms -- sh job.sh")
				pids := s.awaitJob()
				if s.signal(sig); sig == syscall.SIGPIPE { // it has no effect
					s.signal(syscall.SIGTERM)
				}
				if got := s.run(`witanctl lock $NAME --ttl 1h --wait 1m -- sh -c 'for p in $(cat pids); do [ -e /proc/$p ] && echo $p; done; echo held'`); got != "held\n" {
					s.Errorf("of the processes %v, the next holder has found: %s", pids, got)
				}
			})
		}
		all.add(way+" SIGKILL", func(s *session) {
			s.startAs(format, "sh ctl.sh lock $NAME --ttl 1h -- sh job.sh")
			pids := s.awaitJob()
			s.signal(syscall.SIGKILL)
			s.awaitGone(pids)
		})
		for _, sig := range []syscall.Signal{syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU, syscall.SIGSTOP} {
			if format == "" && sig != syscall.SIGSTOP {
				continue // without a shell to continue it, the kernel does not stop a process for these
			}
			all.add(way+" "+unix.SignalName(sig), func(s *session) {
				s.startAs(format, "sh ctl.sh lock $NAME --ttl 5s -- sh job.sh")
				pids := s.awaitJob()
				s.signal(sig)
				s.awaitGone(pids)
				s.awaitStopped("ctl")
			})
		}
	}
}

func TestE2EEveryCommandEndsItsProcesses(t *testing.T) {
	all := newScenarios(t)
	defer all.Wait()
	for name, line := range map[string]string{
		"elect":    "sh ctl.sh elect $NAME me --ttl 1h --kill-timeout 50ms -- sh job.sh",
		"queue":    "witanctl queue push $NAME x; sh ctl.sh queue pop $NAME --ttl 1h --kill-timeout 50ms -- sh job.sh",
		"register": "sh ctl.sh register $NAME a:1 --ttl 1h --kill-timeout 50ms -- sh job.sh",
		"env":      "sh ctl.sh env $NAME --allow-missing --kill-timeout 50ms -- sh job.sh",
		// These may start daemons, so the job does not.
		"health check": "sed -i s/setsid// job.sh; sh ctl.sh register $NAME a:1 --check 'sh job.sh' --check-timeout 1h",
		"reload":       "sed -i s/setsid// job.sh; sh ctl.sh template job.sh out --reload 'sh job.sh'",
		"exec-watch":   "sed -i s/setsid// job.sh; witanctl set $NAME x; sh ctl.sh exec-watch --resync $NAME -- sh job.sh",
	} {
		for _, sig := range []syscall.Signal{syscall.SIGHUP, syscall.SIGTERM, syscall.SIGKILL} {
			all.add(name+" "+unix.SignalName(sig), func(s *session) {
				s.shell(line)
				pids := s.awaitJob()
				s.signal(sig)
				s.awaitGone(append(pids, s.pids("ctl")...))
			})
		}
	}
	all.add("env restarts", func(s *session) {
		s.shell(`witanctl set $NAME/n 1; sh ctl.sh env $NAME --kill-timeout 50ms -- sh -c '[ $N = 1 ] && exec sh job.sh; echo restarted >next'`)
		pids := s.awaitJob()
		s.run("witanctl set $NAME/n 2")
		if s.await("next", "restarted"); s.running(pids) > 0 {
			s.Error("the old processes run beside the new one")
		}
	})
	all.add("the supervisor is killed", func(s *session) {
		s.shell(`sh ctl.sh lock $NAME --ttl 1h -- sh -c 'echo $PPID >supervisor; exec sh job.sh'; echo code $?`)
		pids := s.awaitJob()
		check(s.T, syscall.Kill(s.pids("supervisor")[0], syscall.SIGKILL))
		s.await("screen", "code 137")
		s.awaitGone(pids)
	})
	all.add("a daemon outlives a command that exits", func(s *session) {
		s.shell(`sh ctl.sh lock $NAME --ttl 1h -- sh -c 'sleep 300 & echo $! >>pids; setsid sh -c "echo \$\$ >>pids; exec sleep 300" & until [ $(wc -l <pids) = 2 ]; do sleep 0.05; done'; echo code $?`)
		s.await("screen", `(?s)Stopped the background processes.*code 0`)
		if pids := s.pids("pids"); s.runs(pids[0]) || !s.runs(pids[1]) {
			s.Errorf("want only the second of %v to run", pids)
		}
	})
}

func TestE2EKeyboard(t *testing.T) {
	all := newScenarios(t)
	defer all.Wait()
	const ctrlC, ctrlZ = "\x03", "\x1a"
	const reader = `sh ctl.sh lock $NAME --ttl 1h -- sh -c 'echo $$ >reader; echo up >up; read x </dev/tty; echo "got $x"'`
	for _, way := range []string{"terminal", "pipe", "null"} {
		all.add(way+" reads the terminal after Ctrl-Z and fg", func(s *session) {
			s.startAs(ways[way], reader)
			s.await("up", "up")
			s.press(ctrlZ)
			s.await("screen", "Stopped")
			// The shell waits only for witanctl. A reader that has not run since would take the f of fg.
			s.awaitStopped("reader")
			s.press("fg\nanswer\n")
			s.await("screen", "got answer")
			s.awaitKeys(0)
		})
		all.add("background "+way+" stops to read", func(s *session) {
			s.startAs(ways["background "+way], reader)
			s.await("screen", "Stopped")
			s.press("fg\nanswer\n")
			s.await("screen", "got answer")
		})
		all.add(way+" loses the lock after Ctrl-Z", func(s *session) {
			s.startAs(ways[way], "sh ctl.sh lock $NAME --ttl 5s -- sh job.sh")
			pids := s.awaitJob()
			s.press(ctrlZ)
			s.awaitGone(pids)
			s.press("fg; echo code $?\n")
			s.await("screen", `(?s)the lease is lost.*code 76`)
		})
		all.add(way+" Ctrl-C", func(s *session) {
			s.startAs(ways[way], "sh ctl.sh lock $NAME --ttl 1h --kill-timeout 50ms -- sh job.sh")
			pids := s.awaitJob()
			s.press(ctrlC)
			if s.awaitKeys(0); s.running(pids) > 0 {
				s.Error("processes run after the release")
			}
		})
	}
	all.add("the terminal is closed", func(s *session) {
		s.shell("sh ctl.sh lock $NAME --ttl 1h --kill-timeout 50ms -- sh job.sh")
		pids := s.awaitJob()
		check(s.T, s.keyboard.Close())
		if s.awaitKeys(0); s.running(pids) > 0 {
			s.Error("processes run after the release")
		}
	})
	all.add("the rest of a pipeline keeps the terminal", func(s *session) {
		s.shell(`sh ctl.sh lock $NAME --ttl 1h -- sh -c 'echo up; exec sleep 300' </dev/null | sh -c 'read up; echo $up >up; read x </dev/tty; echo "got $x"'`)
		s.await("up", "up")
		s.press("answer\n")
		s.await("screen", "got answer")
	})
	all.add("Ctrl-Z without a shell is ignored", func(s *session) {
		s.startInTerminal("sh", "-c", "exec "+reader)
		s.await("up", "up")
		s.press(ctrlZ + "answer\n")
		s.await("screen", "got answer")
	})
}

func TestE2EWaiterLeavesTheQueue(t *testing.T) {
	all := newScenarios(t)
	defer all.Wait()
	startWaiter := func(s *session) {
		s.run("witanctl set $NAME/holder x --ttl 3600")
		s.shell("sh ctl.sh lock $NAME --ttl 1h -- echo acquired $((6*7)); echo code $?")
		s.awaitKeys(2)
	}
	for sig, code := range map[syscall.Signal]int{syscall.SIGHUP: 129, syscall.SIGINT: 130, syscall.SIGQUIT: 131, syscall.SIGTERM: 130} {
		all.add(unix.SignalName(sig), func(s *session) {
			startWaiter(s)
			s.signal(sig)
			s.await("screen", fmt.Sprint("code ", code))
			s.awaitKeys(1)
		})
	}
	for _, sig := range []syscall.Signal{syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU} {
		all.add(unix.SignalName(sig), func(s *session) {
			startWaiter(s)
			for round := 1; round <= 2; round++ {
				s.signal(sig)
				s.awaitKeys(1)
				s.await("screen", strings.Repeat("(?s)Stopped.*", round))
				s.press("fg\n")
				s.awaitKeys(2)
			}
			s.run("witanctl rm $NAME/holder")
			s.await("screen", "acquired 42")
		})
	}
	all.add("nobody reads the token", func(s *session) {
		s.run("witanctl set $NAME/holder x --ttl 3600")
		s.shell(`{ sh ctl.sh lock $NAME --ttl 1h; echo code $? >&2; } | { exec <&-; witanctl rm $NAME/holder; }`)
		s.await("screen", "code 141")
		s.awaitKeys(0)
	})
}
