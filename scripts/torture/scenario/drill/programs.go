package drill

import (
	"context"
	_ "embed" // for the scripts
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"

	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

const (
	inputKey = "/input/token"
	python   = "/usr/bin/python3" // another on PATH may lack the system's packages
	example  = "scripts/examples/locks-queues.sh"
)

var (
	//go:embed watcher.lua
	watcherLua string
	//go:embed poller.py
	pollerPy string

	workerLoop = regexp.MustCompile(`(?s)\nprogram worker <<'END'\n(.*?)\nEND\n`)
)

// program is a client of the cluster that is never restarted. It works if a new token shows in its result.
type program struct {
	name    string
	process *launch.Process // nil for the Go client
	member  *procs.Member   // if it knows only one
	v2      bool            // it needs routes that etcd 3.7 lacks
	mirror  bool

	// give hands the token over. It is nil if result does that, or if the program reads the v3 key inputKey.
	give   func(ctx context.Context, via *procs.Member) error
	result func(ctx context.Context, via *procs.Member) (string, error)
}

// lastWords returns the end of the log, to be appended to a message.
func (p *program) lastWords() string {
	if p.process == nil {
		return ""
	}
	return "; its log ends with: " + lastLine(p.process.Log())
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndex(text, "\n")+1:]
}

// Installed returns an error that names the missing Debian packages.
func Installed(ctx context.Context) error {
	var errs []error
	for _, probe := range [][]string{
		{"patroni", "patroni", "--version"},
		{"postgresql", postgresBin() + "/initdb", "--version"},
		{"luajit lua-cjson lua-socket", "luajit", "-e", `require "cjson" require "socket"`},
		{"python3-grpcio", python, "-c", "import grpc"},
		{"curl", "curl", "--version"},
		{"jq", "jq", "--version"},
	} {
		if _, err := output(ctx, probe[1], probe[2:]...); err != nil {
			errs = append(errs, fmt.Errorf("install %s: %w", probe[0], err))
		}
	}
	return errors.Join(errs...)
}

// launch runs a program until the drill ends.
func (s *site) launch(p *program, cmd *exec.Cmd) (err error) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = new(syscall.SysProcAttr)
	}
	cmd.SysProcAttr.Setpgid = true // so that its children end with it
	if p.process, err = launch.Start(cmd, s.file(p.name+".log")); err != nil {
		return err
	}
	s.Defer(p.process.Kill)
	s.programs = append(s.programs, p)
	return nil
}

// echo returns a program that copies inputKey to the v3 key of its own name.
func echo(name string) *program {
	return &program{name: name, result: func(ctx context.Context, via *procs.Member) (string, error) { return getV3(ctx, via, name) }}
}

func (s *site) startScripts(ctx context.Context) error {
	s.grpcio = echo("grpcio")
	run := func(p *program, interpreter, source string) error {
		cmd := command(ctx, interpreter, "-", s.addresses(), inputKey, p.name)
		cmd.Stdin = strings.NewReader(source)
		return s.launch(p, cmd)
	}
	return errors.Join(run(echo("lua"), "luajit", watcherLua), run(s.grpcio, python, pollerPy))
}

// startWorker runs the queue worker that the guide tells users to copy. Its work is to append the job to a file.
func (s *site) startWorker(ctx context.Context) error {
	script, err := os.ReadFile(example)
	if err := errors.Join(err, os.WriteFile(s.file("work"), []byte("#!/bin/sh\ncat >>jobs\n"), 0o700)); err != nil {
		return err
	}
	loop := workerLoop.FindSubmatch(script)
	if loop == nil {
		return fmt.Errorf("%s has no program that matches %q", example, workerLoop)
	}
	m, cmd := s.Cluster.Members[0], command(ctx, "bash", "-c", string(loop[1]))
	cmd.Dir, cmd.Env = s.Config.Dir, append(cmd.Env, "url="+m.Client)
	return s.launch(&program{
		name: "worker", member: m, v2: true,
		give: func(ctx context.Context, via *procs.Member) error {
			_, err := send(ctx, http.MethodPost, via.Client+"/v2/queues/mail/jobs", s.token())
			return err
		},
		result: func(context.Context, *procs.Member) (string, error) {
			jobs, err := os.ReadFile(s.file("jobs"))
			return string(jobs), err
		},
	}, cmd)
}

// startMirrors starts a standby of one member, and a mirror for each API that the cluster has.
func (s *site) startMirrors(ctx context.Context) error {
	c := s.Config.Cluster()
	c.Members, c.Dir = 1, s.file("standby")
	cluster, err := procs.New(c)
	if err != nil {
		return err
	}
	s.Defer(cluster.Close)
	standby := cluster.Members[0]
	if err := errors.Join(os.Mkdir(c.Dir, 0o700), s.start(ctx, standby)); err != nil {
		return err
	}
	mirror := func(api string) *exec.Cmd {
		return command(ctx, s.tools.Witanctl, "mirror", "--api", api, "--from", s.endpoints(), "--to", standby.Client, "--follow", "/input")
	}
	err = s.launch(&program{
		name: "mirror-v3", mirror: true,
		result: func(ctx context.Context, _ *procs.Member) (string, error) { return getV3(ctx, standby, inputKey) },
	}, mirror("3"))
	if err != nil || s.Cluster.Kind() != procs.Witan {
		return err
	}
	v2 := &program{
		name: "mirror-v2", mirror: true,
		give: func(ctx context.Context, via *procs.Member) error {
			_, err := send(ctx, http.MethodPut, via.Client+"/v2/keys"+inputKey+"?value="+s.token(), "")
			return err
		},
		result: func(ctx context.Context, _ *procs.Member) (string, error) {
			var got struct{ Node struct{ Value string } }
			err := standby.GetJSON(ctx, "/v2/keys"+inputKey, &got)
			return got.Node.Value, err
		},
	}
	return s.launch(v2, mirror("2"))
}
