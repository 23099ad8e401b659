package livedin

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/witan-kv/witan/internal/util/shell"
	"github.com/witan-kv/witan/scripts/internal/longarchive"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// Options are the settings of Serve.
type Options struct {
	Witanctl string
	Duration time.Duration // from when the cluster is ready
	Week     bool          // see addBucket
}

const welcome = `
The cluster is ready. In another terminal:

  cd %s && . ./env     # witan, witanctl and etcdctl, as root
  witanctl status
  curl --cacert ca.crt -u app:%s $M0/v2/keys/app/status
  witan verify %s
  kill -9 $(cat m1.pid)     # nothing restarts a member for you
  ./m1.sh &                 # starts it as above, with any flags that you add

Both APIs have /app/settings, and /app/status, which changes every second. v2 also has /devices,
the service web and the queue orders. In v3, /app/leader is on a lease.
Alerts: %s/alerts

Everything stops and is deleted at %s, on Ctrl-C, or with: kill %d
`

// Serve starts a lived-in cluster, says how to use it, and keeps it running until ctx or the duration ends.
func Serve(ctx context.Context, run *harness.Run, o Options) error {
	s, err := newSite(run, o.Witanctl)
	if err != nil {
		return err
	}
	var week string
	if o.Week {
		if week, err = s.addBucket(); err != nil {
			return err
		}
	}
	s.Logf("founding the cluster in %s", s.Config.Dir)
	if err := initialize(ctx, s); err != nil {
		return err
	}
	s.Defer(s.killRestarted)
	if err := moveIn(ctx, s); err != nil {
		return err
	}
	if err := s.startPrometheus(); err != nil {
		return err
	}
	if err := age(ctx, s); err != nil {
		return err
	}
	s.Logf("the members:")
	for _, m := range s.cluster.Members {
		fmt.Fprintf(s.Progress, "\n%s  %s  pid %d  log %s\n    witan %s\n", m.Name, m.Client, m.Pid(), m.Log, words(s.args(m)))
	}
	if o.Week {
		fmt.Fprintf(s.Progress, "\nA week of an invented cluster, whose key %s holds the time of its write:\n    witan replay --from %s --at 3d --to then.wbk\n",
			longarchive.StatusKey, shell.Quote(week))
	}
	fmt.Fprintf(s.Progress, welcome, shell.Quote(s.Config.Dir), s.app.password, shell.Quote(s.target[1]), s.prometheus,
		time.Now().Add(o.Duration).Format(time.DateTime), os.Getpid())
	_ = harness.Sleep(ctx, o.Duration) // an interrupt is the usual end
	return nil
}

// addBucket lets the members archive to a distant bucket, and returns the URL of a generated archive on the same server.
func (s *site) addBucket() (string, error) {
	s.Logf("generating a week of archive")
	if err := os.Mkdir(s.file("week"), 0o700); err != nil {
		return "", err
	}
	week, err := longarchive.Generate(s.file("week"), archivers, 7*24*time.Hour)
	if err != nil {
		return "", err
	}
	server, err := longarchive.Serve("127.0.0.1:0", week, 30*time.Millisecond)
	if err != nil {
		return "", err
	}
	s.Defer(func() { server.Close() })
	s.target = []string{"--backup-to", server.Live}
	return server.Generated, os.RemoveAll(s.file("week"))
}

// killRestarted kills the members that NAME.sh has started. The command line tells them from a process that has reused the id.
func (s *site) killRestarted() {
	for _, m := range s.cluster.Members {
		text, _ := os.ReadFile(s.file(m.Name + ".pid")) // any error here leads to an empty command
		pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
		if command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)); bytes.Contains(command, []byte(s.file(m.Name+".key"))) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}
