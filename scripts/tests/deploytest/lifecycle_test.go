//go:build e2e && linux

package deploytest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

var (
	lifeCycleSample = flag.Int("life-cycles", 10, "how many random life cycles each test adds to the fixed ones")
	lifeCyclesOn    = flag.String("life-cycles-on", "", "run TestE2ELifeCycles on the release with this commit")
)

// lifeCycle is one way to create a member's data in the image.
type lifeCycle struct {
	volume   string
	workDir  string
	settings string
	leftover string // a file on the volume
	creator  string // a command before the first start, or ""
}

const (
	byRestore = "restore /pki/saved.db"
	byEtcdutl = "etcdutl snapshot restore /pki/saved.db"
	byInit    = "init --from /pki"

	keyFlags = " --cluster-key /pki/cluster.key --name default --address 127.0.0.1"
)

// lifeCycles returns some common life cycles, and a seeded sample of all combinations.
func lifeCycles() []lifeCycle {
	cycles := []lifeCycle{
		{volume: "/var/lib/etcd", leftover: "old.1/identity.json", creator: byRestore},
		{volume: "/var/lib/etcd", leftover: ".gitkeep"},
		{volume: "/var/lib/etcd", leftover: "notes.txt", creator: byInit},
		{volume: "/var/lib/etcd", workDir: "/var/lib/etcd"},
		{volume: "/var/lib/etcd", creator: byEtcdutl},
		{volume: "/var/lib/etcd", settings: "--data-dir default.etcd"},
		{volume: "/etcd-data", settings: "ETCD_CONFIG_FILE=/etc/kv.yml", creator: byEtcdutl},
		{volume: "/bitnami/etcd", creator: byRestore},
		{volume: "/var/lib/etcd", workDir: "/var/lib/etcd", settings: "ETCD_CONFIG_FILE=/etc/kv.yml", creator: byEtcdutl},
	}
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(values ...string) string { return values[random.IntN(len(values))] }
	for range *lifeCycleSample {
		volume := pick("/var/lib/witan", "/var/lib/etcd", "/default.etcd", "/etcd-data", "/bitnami/etcd", "/bitnami/etcd/data")
		cycles = append(cycles, lifeCycle{
			volume:   volume,
			workDir:  pick("", "", volume),
			settings: pick("", "", "--data-dir data.etcd", "--data-dir=/var/lib/etcd", "ETCD_DATA_DIR="+volume+"/kv", "ETCD_CONFIG_FILE=/etc/kv.yml"),
			leftover: pick("", ".snapshot/hourly", "notes.txt", "old.1/identity.json"),
			creator:  pick("", byRestore, byEtcdutl, byInit),
		})
	}
	return cycles
}

// lifeCycleInputs returns a directory with a cluster key, root's certificate, and a snapshot that has the test's key.
func lifeCycleInputs(t *testing.T) string {
	dir := t.TempDir()
	source := binaries.Start(t)
	run(t, "sh", "-ec", `cd "$0"
		"$1" init --key-only --address 127.0.0.1
		"$1" cert root --cluster-key cluster.key
		mv root.crt kv.crt
		mv root.key kv.key
		curl -fsS --noproxy '*' -X PUT -d saved "$2/v3/keys/k"
		curl -fsS --noproxy '*' -o saved.db "$2/v2/backup"
		chmod 755 .
		chmod 644 *`, dir, binaries.Binary(t, "witan"), source.URL)
	return dir
}

func eachLifeCycle(t *testing.T, test func(*testing.T, lifeCycle, *startMachine)) {
	needPrivilege(t, "root and namespaces", "unshare", "--mount", "--net", "ip", "link")
	inputs := lifeCycleInputs(t)
	for _, c := range lifeCycles() {
		t.Run(strings.ReplaceAll(fmt.Sprint(c), "/", "."), func(t *testing.T) {
			t.Parallel()
			line := startLine{place: inDocker, command: "etcd ", volume: c.volume, workDir: c.workDir, file: "data-dir: /etcd-data"}
			if strings.HasPrefix(c.settings, "-") {
				line.command += c.settings
			} else {
				line.variables = c.settings
			}
			if c.creator == byInit {
				line.command += keyFlags
			}
			m := &startMachine{t: t, line: line, root: t.TempDir(), volume: t.TempDir(), pki: inputs}
			c.leaveFile(t, m.volume)
			test(t, c, m)
		})
	}
}

func (c lifeCycle) leaveFile(t *testing.T, volume string) {
	if c.leftover != "" {
		path := filepath.Join(volume, c.leftover)
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(t, os.WriteFile(path, nil, 0o644))
	}
}

// create runs the first command of a life cycle to its end, and reports whether it has succeeded.
func (m *startMachine) create(p startProgram, creator string) bool {
	if creator == "" {
		return m.startAndPut(p)
	}
	server := m.line.command
	m.line.command = creator + strings.TrimPrefix(server, "etcd")
	m.start(p)
	m.line.command = server
	return m.server.Cmd.ProcessState.Success()
}

func (m *startMachine) startAndPut(p startProgram) bool {
	if !m.start(p) {
		return false
	}
	m.putKey()
	m.server.Kill()
	return true
}

var advisedFlag = regexp.MustCompile(` --data-dir /\S+`)

// The next container serves the key, or a command fails and names a cure that works.
func TestE2ELifeCycles(t *testing.T) {
	t.Parallel()
	program := currentProgram(t)
	if *lifeCyclesOn != "" {
		program = releasedProgram(t, *lifeCyclesOn)
	}
	eachLifeCycle(t, func(t *testing.T, c lifeCycle, m *startMachine) {
		if !m.create(program, c.creator) {
			if strings.Contains(m.server.Log(), "move away") {
				m.volume = t.TempDir()
			}
			m.line.command += advisedFlag.FindString(m.server.Log())
			if !m.create(program, c.creator) {
				t.Fatal("the command fails, and its advice does not help")
			}
		}
		m.root = t.TempDir()
		if c.creator == byInit && (!strings.Contains(run(t, "find", m.volume, "-size", "+0"), "identity.json") || !m.startAndPut(program)) {
			t.Fatal("init succeeds, and the next container has no cluster")
		}
		m.root = t.TempDir()
		if !m.start(program) || !m.hasKey() {
			t.Fatal("every command succeeds, and the next container lacks the key")
		}
	})
}

// A key that a release serves is served after an upgrade too. If it is not on the volume, doctor says so.
func TestE2ELifeCyclesAfterUpgrade(t *testing.T) {
	t.Parallel()
	current := currentProgram(t)
	witanctl := binaries.Binary(t, "witanctl")
	for _, commit := range []string{release07, release08, release09} {
		t.Run(commit, func(t *testing.T) {
			released := releasedProgram(t, commit)
			eachLifeCycle(t, func(t *testing.T, c lifeCycle, m *startMachine) {
				// Releases up to 0.7.0 drop this flag only from the server's line, which then waits for a cluster.
				waits := commit == release07 && c.creator == byInit && c.settings == "--data-dir=/var/lib/etcd"
				if waits || !m.create(released, c.creator) || !m.startAndPut(released) {
					t.Skip("the release does not serve")
				}
				if !m.start(current) {
					wantText(t, m.server.Log(), "two directories")
					if c.creator == "" || c.creator == byInit {
						t.Fatal("the member stops, although the release has not ignored a restore")
					}
					return
				}
				if !m.hasKey() {
					t.Fatal("the key is not served")
				}
				if c.creator != byInit {
					report := run(t, "nsenter", "--net="+m.proc("ns/net"), "sh", "-c", `"$0" doctor || true`, witanctl)
					onVolume := run(t, "find", m.volume, "-name", "raft") != ""
					if strings.Contains(report, "not on its volume at "+c.volume) == onVolume {
						t.Errorf("the data is on the volume: %v, but doctor says:\n%s", onVolume, report)
					}
				}
			})
		})
	}
}
