//go:build e2e && linux

package deploytest

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/scripts/internal/sandbox"
)

// startProgram is a server with the files that deploy it. etcd has neither: its image runs as root and sets nothing.
type startProgram struct {
	binary     string
	dockerfile string
	unit       string
}

// startMachine runs one start line in a sandbox.
type startMachine struct {
	t      *testing.T
	line   startLine
	root   string
	volume string
	pki    string
	server *launch.Child
}

func newStartMachine(t *testing.T, line startLine) *startMachine {
	m := &startMachine{t: t, line: line, root: t.TempDir(), volume: t.TempDir(), pki: t.TempDir()}
	// One certificate serves as the CA's, the server's and the client's.
	run(t, "sh", "-ec", `cd "$0"
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout kv.key -out kv.crt -subj /O=kv -addext subjectAltName=IP:127.0.0.1
		cp kv.crt ca.crt
		chmod 644 *`, m.pki)
	return m
}

// box returns the container, or the host, on which the line runs.
func (m *startMachine) box(p startProgram) (box sandbox.Box) {
	switch {
	case m.line.place == inUnit:
		box.Env = sandbox.Matches(`(?m)^Environment=(.*)`, p.unit)
	case m.line.place != onHost && p.dockerfile != "":
		box = sandbox.FromDockerfile(p.dockerfile)
		if m.line.place == inPod {
			box.Entrypoint = nil
			box.ImageDirs = append(box.ImageDirs, m.line.volume) // fsGroup
		}
	}
	box.Binary = p.binary
	box.Root = m.root
	box.WorkDir = m.line.workDir
	box.Env = append(box.Env, m.line.variables)
	box.Mounts = []sandbox.Mount{{Source: m.pki, Target: "/pki"}}
	if m.line.volume != "" {
		box.Mounts = append(box.Mounts, sandbox.Mount{Source: m.volume, Target: m.line.volume, Named: true})
	}
	return box
}

// start reports whether the server serves. Otherwise it has exited.
func (m *startMachine) start(p startProgram) bool {
	must(m.t, os.Chmod(m.pki, 0o755))
	must(m.t, os.MkdirAll(m.root+"/etc", 0o755))
	must(m.t, os.WriteFile(m.root+"/etc/kv.yml", []byte(m.line.file+"\n"), 0o644))
	m.server = launch.ForTest(m.t, m.box(p).Command(strings.Fields(m.line.command)...))
	m.server.Await(m.t, "the server serves or exits", func() bool {
		return m.server.Exited() || m.isolated() && m.access() != ""
	})
	return !m.server.Exited()
}

func (m *startMachine) proc(name string) string {
	return fmt.Sprintf("/proc/%d/%s", m.server.Cmd.Process.Pid, name)
}

// isolated reports whether the server has replaced the script, so that no request can reach the test's own network.
func (m *startMachine) isolated() bool {
	_, ok := sandbox.Enter(m.server.Cmd.Process.Pid)
	return ok
}

// post sends a v3 request for the test's key, with one of the credentials that access lists.
func (m *startMachine) post(access, method string) (string, error) {
	curl := []string{"nsenter", "--net=" + m.proc("ns/net"), "curl", "-fsm10", "--noproxy", "*", "-d", `{"key":"aw=="}`}
	scheme := "https"
	switch access {
	case "plain":
		scheme = "http"
	case "tls":
		curl = append(curl, "--insecure")
	default:
		curl = append(curl, "--insecure", "--cert", m.pki+"/kv.crt", "--key", m.pki+"/kv.key")
	}
	return try(append(curl, scheme+"://127.0.0.1:2379/v3/kv/"+method)...)
}

// access returns the least that a client needs, or "" if the server does not serve.
func (m *startMachine) access() string {
	if !strings.Contains(m.sockets(), ":2379") {
		return ""
	}
	for _, access := range []string{"plain", "tls", "certificate"} {
		if _, err := m.post(access, "range"); err == nil {
			return access
		}
	}
	return ""
}

func (m *startMachine) putKey() {
	_, err := m.post(m.access(), "put")
	must(m.t, err)
}

func (m *startMachine) hasKey() bool {
	response, err := m.post(m.access(), "range")
	must(m.t, err)
	return strings.Contains(response, `"kvs"`)
}

// sockets lists the listening sockets as all:PORT or lo:PORT. The machine has no other addresses.
func (m *startMachine) sockets() string {
	var sockets []string
	for _, table := range []string{"net/tcp", "net/tcp6"} {
		text, _ := os.ReadFile(m.proc(table))
		for _, local := range sandbox.Matches(`(?m)^ *\d+: (\S+) \S+ 0A `, string(text)) {
			address, hexPort, _ := strings.Cut(local, ":")
			port, _ := strconv.ParseUint(hexPort, 16, 16)
			scope := "lo"
			if strings.Trim(address, "0") == "" {
				scope = "all"
			}
			sockets = append(sockets, fmt.Sprint(scope, ":", port))
		}
	}
	slices.Sort(sockets)
	return strings.Join(sockets, " ")
}

// dataDirs lists the directories with a Raft log of witan or etcd, by the paths that the server sees.
func (m *startMachine) dataDirs() string {
	var dirs []string
	for outside, inside := range map[string]string{m.root: "/", m.volume: m.line.volume} {
		must(m.t, fs.WalkDir(os.DirFS(outside), ".", func(path string, _ fs.DirEntry, err error) error {
			if name := filepath.Base(path); name == "raft" || name == "member" {
				dirs = append(dirs, filepath.Join(inside, filepath.Dir(path)))
			}
			return err
		}))
	}
	slices.Sort(dirs)
	return strings.Join(dirs, " ")
}

// effects starts the server, writes a key, kills the server, and describes what it did in the form of startLine.want.
func (m *startMachine) effects(p startProgram) string {
	if !m.start(p) {
		return refused
	}
	m.putKey()
	network := m.sockets() + " " + m.access()
	m.server.Kill()
	effects := m.dataDirs() + " " + network
	if m.line.volume == "" {
		return effects
	}
	next := *m
	next.root = m.t.TempDir() // a new container has only the volume
	kept := next.start(p) && next.hasKey()
	next.server.Kill()
	if kept {
		return effects + " kept"
	}
	return effects + " lost"
}
