//go:build e2e && linux

package deploytest

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/launch"
)

// startProgram is a server with the files that deploy it. etcd has neither: its image runs as root and sets nothing.
type startProgram struct {
	binary     string
	dockerfile string
	unit       string
}

// startMachine runs one start line in a root directory and a network of its own. For the image, it follows the
// directories, variables, user and entry point of the Dockerfile, so that the tests need no container engine.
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

func allMatches(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}

// startScript installs the program as the packages and the image do, and then runs its arguments.
const startScript = `cd "$root"
mkdir -p proc pki tmp etc usr/local/bin
chmod 755 . "$pki" "$volume"
chmod 1777 tmp
printf '127.0.0.1 localhost\n' >etc/hosts
printf '%s\n' "$file" >etc/kv.yml
touch usr/local/bin/witan
ln -sf witan usr/local/bin/etcd
ln -sf witan usr/local/bin/etcdutl
mount --bind "$binary" usr/local/bin/witan
mount --bind "$pki" pki
mount --rbind /proc proc
for dir in $owned; do install -d -o "$user" ".$dir"; done
if [ "$target" ]; then
  mkdir -p ".$target"
  chown --reference ".$target" "$volume" # as Docker does for a new volume
  mount --bind "$volume" ".$target"
fi
ip link set lo up
exec env -i PATH=/usr/local/bin $variables "$(command -v unshare)" --root . --wd "${workdir:-/}" --setgid "$user" --setuid "$user" "$@"`

// start reports whether the server serves. Otherwise it has exited.
func (m *startMachine) start(p startProgram) bool {
	user := "0"
	command := strings.Fields(m.line.command)
	var variables, owned []string
	switch {
	case m.line.place == inUnit:
		variables = allMatches(`(?m)^Environment=(.*)`, p.unit)
	case m.line.place != onHost && p.dockerfile != "":
		variables = allMatches(`(?m)^(?:ENV)? +(\w+=\S+)`, p.dockerfile)
		owned = allMatches(`(?m)^COPY --chown=\S+ volume (\S+)`, p.dockerfile)
		user = allMatches(`(?m)^USER (\d+)`, p.dockerfile)[0]
		if m.line.place == inDocker {
			command = append(allMatches(`(?m)^ENTRYPOINT \["(.*)"\]`, p.dockerfile), command...)
		} else {
			owned = append(owned, m.line.volume) // fsGroup
		}
	}
	cmd := exec.Command("unshare", append([]string{"--mount", "--net", "sh", "-ec", startScript, "-"}, command...)...)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH") + ":/usr/sbin", "root=" + m.root, "pki=" + m.pki, "binary=" + p.binary, "file=" + m.line.file,
		"volume=" + m.volume, "target=" + m.line.volume, "user=" + user, "owned=" + strings.Join(owned, " "),
		"workdir=" + m.line.workDir,
		"variables=" + strings.Join(variables, " ") + " " + m.line.variables,
	}
	m.server = launch.ForTest(m.t, cmd)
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
	binary, _ := os.Readlink(m.proc("exe"))
	return filepath.Base(binary) == "witan"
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
		for _, local := range allMatches(`(?m)^ *\d+: (\S+) \S+ 0A `, string(text)) {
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
