//go:build e2e && linux

package clienttest

import (
	"os"
	"os/exec"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// These mistakes would lose a job, run without a lock, or freeze the settings if they passed in silence.
func TestE2EMistakesInPython(t *testing.T) {
	t.Parallel()
	for _, l := range drivers.Languages() {
		if l.Name != "python" {
			continue
		}
		s := newSite(t, procs.Config{Members: 1})
		p := connect(t, l, s.urls()...)
		p.do("push", args{"name": "mail", "value": "important"}).ok()
		mistakes := p.do("misuse", args{"name": "mail"})
		mistakes.want([]string{"LeaseLostError", "TypeError", "WaitTimeoutError", "TypeError"})
		s.await(t, "/v2/queues/mail/failed", "important")
		for _, value := range []string{"1", "2"} {
			s.put(t, "/exits/k", value)
			mistakes.want(args{"k": value})
		}
	}
}

// runChecks runs each class of a file of unittest checks in its own process.
func runChecks(t *testing.T, l drivers.Language, file string, classes ...string) {
	t.Helper()
	binaries.Program(t, l.Runtime)
	s := newSite(t, procs.Config{Members: 1})
	startProgram(t, l) // it tells go test that the result depends on the library's files
	for _, class := range classes {
		t.Run(class, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), l.Runtime, "-B", "drivers/"+file, class)
			cmd.Env = append(os.Environ(), "PYTHONPATH="+repository+"/openapi/python", "WITANCTL_ENDPOINTS="+s.last().Client)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%v: %s", err, out)
			}
		})
	}
}

func TestE2EPythonChecks(t *testing.T) {
	t.Parallel()
	runChecks(t, language(t, "python"), "python_checks.py", "Stops", "Signals", "Pauses", "Mistakes")
}

// A signal handler closes the client at each line in turn that a program executes in the library.
func TestE2EPythonClosesAtEveryLine(t *testing.T) {
	t.Parallel()
	runChecks(t, language(t, "python"), "python_checks.py", "EveryLine")
}

// The installed wheel works with eventlet, gevent, and real parsers of YAML and TOML.
func TestE2EPythonEcosystem(t *testing.T) {
	t.Parallel()
	install := installCommand(t, language(t, "python"), "python-ecosystem.sh")
	s := newSite(t, procs.Config{Members: 1})
	install.Env = append(install.Env, "WITANCTL_ENDPOINTS="+s.last().Client)
	if out, err := install.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
