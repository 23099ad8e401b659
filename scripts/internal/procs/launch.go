package procs

import (
	"os/exec"
	"runtime"
	"strings"
	"sync"
)

// launcher starts processes from one OS thread that lives until close. Linux sends Pdeathsig when
// the parent thread exits, not the parent process, so that thread must not exit early.
type launcher struct {
	jobs chan job
	once *sync.Once
}

type job struct {
	cmd  *exec.Cmd
	done chan error
}

func newLauncher() launcher {
	l := launcher{jobs: make(chan job), once: new(sync.Once)}
	go func() {
		runtime.LockOSThread() // and never unlocked: the thread ends with this goroutine
		for j := range l.jobs {
			j.cmd.SysProcAttr = childAttributes()
			j.done <- j.cmd.Start()
		}
	}()
	return l
}

func (l launcher) start(cmd *exec.Cmd) error {
	j := job{cmd: cmd, done: make(chan error, 1)}
	l.jobs <- j
	return <-j.done
}

func (l launcher) close() { l.once.Do(func() { close(l.jobs) }) }

// cleanEnvironment removes the variables that would configure a server.
func cleanEnvironment(env []string) []string {
	var clean []string
	for _, v := range env {
		if !strings.HasPrefix(v, "ETCD_") && !strings.HasPrefix(v, "WITAN_") {
			clean = append(clean, v)
		}
	}
	return clean
}
