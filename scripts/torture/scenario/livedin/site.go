// Package livedin runs the cluster that a user has after a week, and tests the alerts and witanctl doctor on it.
//
// The members come from witan init and have default limits. An application keeps them busy, and Prometheus watches
// them with the shipped rules. [Serve] leaves all that to a person. [Rows] is the table that make drills runs.
package livedin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/witan-kv/witan/internal/util/shell"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
)

const (
	members   = 3
	archivers = 2 // m0 and m1

	// patience bounds a command, and a wait for anything but an alert.
	patience = 2 * time.Minute
)

// site is a cluster with its application and its Prometheus. Its directory has the files of witan init, and for each
// member NAME.key, NAME.data, NAME.log, NAME.pid and NAME.sh.
type site struct {
	*harness.Run
	config   procs.Config
	cluster  *procs.Cluster
	witanctl string
	target   []string // the flags that say where the archive goes
	speed    float64  // divides the durations in Prometheus's files

	app        *application
	prometheus string // URL

	disk   *powerfs.Disk // if the row needs one
	undo   func()        // for endFault
	advice []string      // for followAdvice
}

// Supports returns the reason why these settings give no lived-in cluster, or nil.
func Supports(c harness.Config) error {
	if c.Kind != procs.Witan || c.Members != members || c.Groups != 1 || c.OtherBinary != "" {
		return errors.New("a lived-in cluster has three members of one witan binary, and one key group")
	}
	return nil
}

func newSite(run *harness.Run, witanctl string) (*site, error) {
	if err := Supports(run.Config); err != nil {
		return nil, err
	}
	if _, err := exec.LookPath("prometheus"); err != nil {
		return nil, fmt.Errorf("%w; on Debian: apt-get install prometheus", err)
	}
	s := &site{Run: run, config: run.Config.Cluster(), witanctl: witanctl, speed: 1}
	s.config.HTTPS, s.config.Args, s.target = true, s.args, []string{"--backup-dir", s.file("backups")}
	return s, nil
}

func (s *site) file(name string) string { return filepath.Join(s.Config.Dir, name) }

// place returns the flags that --address stands for on a machine of the member's own.
func place(m *procs.Member) []string {
	return []string{
		"--name", m.Name, "--data-dir", m.DataDir, "--listen-client-urls", m.Client, "--advertise-client-urls", m.Client,
		"--listen-peer-urls", cmp.Or(m.Listen, m.Peer), "--initial-advertise-peer-urls", m.Peer,
	}
}

func (s *site) args(m *procs.Member) []string {
	if m.Name == gatewayName {
		return s.gatewayArgs(m)
	}
	var peers []string
	for _, other := range s.cluster.Members {
		peers = append(peers, procs.Address(other.Peer))
	}
	args := append(place(m), "--cluster-key", s.file(m.Name+".key"), "--join", strings.Join(peers, ","))
	if m.ID < archivers {
		args = append(append(args, "--backup-continuous"), s.target...)
	}
	return slices.Concat(args, s.config.Extra, m.Flags)
}

func (s *site) clientURLs() (urls []string) {
	for _, m := range s.cluster.Members {
		urls = append(urls, m.Client)
	}
	return urls
}

// envFile sets up the shell of an operator.
const envFile = `. %s
export PATH=%s:"$PATH"
export WITANCTL_ENDPOINTS=%s
export ETCDCTL_ENDPOINTS="$WITANCTL_ENDPOINTS"
M0=%s M1=%s M2=%s
`

// initialize runs witan init, and gives each member a copy of the key.
func initialize(ctx context.Context, s *site) (err error) {
	if s.cluster, err = procs.New(s.config); err != nil {
		return err
	}
	s.Defer(s.cluster.Close)
	for name, program := range map[string]string{"bin/witan": s.Config.Binary, "bin/witanctl": s.witanctl} {
		_, missing := os.Stat(program)
		path, err := filepath.Abs(program)
		if err := cmp.Or(missing, err, os.MkdirAll(s.file("bin"), 0o700), os.Symlink(path, s.file(name))); err != nil {
			return err
		}
	}
	urls := s.clientURLs()
	env := fmt.Appendf(nil, envFile, shell.Quote(s.file("root.env")), shell.Quote(s.file("bin")), strings.Join(urls, ","), urls[0], urls[1], urls[2])
	script := "touch root.env"
	if s.config.HTTPS {
		script = "bin/witan init " + words(place(s.cluster.Members[0])) + "; for m in m0 m1 m2; do cp cluster.key $m.key; done"
	}
	_, err = s.bash(ctx, script)
	return cmp.Or(err, os.WriteFile(s.file("env"), env, 0o600))
}

// startScript starts a member by hand.
const startScript = `#!/bin/sh
# Starts %[1]s. Arguments are added to its flags.
cd %[2]s || exit
if grep -qsF %[1]s.key "/proc/$(cat %[1]s.pid)/cmdline"; then echo "%[1]s is still running" >&2; exit 1; fi
echo $$ >%[1]s.pid
exec bin/witan %[3]s "$@" >>%[1]s.log 2>&1
`

// launch starts a member, and leaves the files with which a person kills it and starts it again.
func (s *site) launch(m *procs.Member) error {
	if err := m.Start(); err != nil {
		return err
	}
	return cmp.Or(
		os.WriteFile(s.file(m.Name+".pid"), fmt.Appendln(nil, m.Pid()), 0o600),
		os.WriteFile(s.file(m.Name+".sh"), fmt.Appendf(nil, startScript, m.Name, shell.Quote(s.Config.Dir), words(s.args(m))), 0o700))
}

// start launches members, and waits until they are ready.
func (s *site) start(ctx context.Context, some ...*procs.Member) error {
	for _, m := range some {
		if err := s.launch(m); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, s.Allow(patience))
	defer cancel()
	for _, m := range some {
		if err := m.Await(ctx, 200*time.Millisecond, func(ctx context.Context) error { return s.get(ctx, m.Client+"/readyz", nil) }); err != nil {
			return m.WithLog(err)
		}
	}
	return nil
}

// sh runs a script in the operator's shell, and returns its standard output.
func (s *site) sh(ctx context.Context, script string) (string, error) {
	return s.bash(ctx, ". ./env; "+script)
}

// bash passes on no variable but PATH, so that none sends a command to another cluster or a proxy.
func (s *site) bash(ctx context.Context, script string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Allow(patience))
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "bash", "-e", "-c", `trap 'echo "failed: $BASH_COMMAND" >&2' ERR; `+script)
	cmd.Dir, cmd.Env, cmd.Stderr = s.Config.Dir, []string{"PATH=" + os.Getenv("PATH")}, &stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%w: %s%s", err, out, strings.TrimSpace(stderr.String()))
	}
	return string(out), err
}

// await calls try once a second until it succeeds, and returns its last error if limit passes first.
func (s *site) await(ctx context.Context, limit time.Duration, try func() error) error {
	for end := time.Now().Add(s.Allow(limit)); ; {
		if err := try(); err == nil || time.Now().After(end) || harness.Sleep(ctx, time.Second) != nil {
			return err
		}
	}
}

// words quotes arguments for a shell.
func words(args []string) string {
	quoted := make([]string, len(args))
	for i, arg := range args {
		quoted[i] = shell.Quote(arg)
	}
	return strings.Join(quoted, " ")
}
