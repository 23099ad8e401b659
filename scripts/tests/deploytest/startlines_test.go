//go:build e2e && linux

package deploytest

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

type startPlace int

const (
	onHost   startPlace = iota // a shell or the operator's own unit, as root in /
	inUnit                     // the same, with the variables of our systemd unit
	inDocker                   // the image, with the command behind its entry point
	inPod                      // the image, with the command in place of its entry point
)

// startLine is one way in which people start a server.
type startLine struct {
	name      string
	place     startPlace
	command   string
	variables string
	file      string // the text of /etc/kv.yml
	volume    string // where a volume is mounted
	workDir   string // if it is not /

	// want has the data directory, the listening sockets, what a client needs, and, with a volume, whether the
	// next container has the key.
	want     string
	message  string // a part of the log
	etcd     string // the effects on etcd 3.7 if they differ, which docs/differences.md must explain
	released string // the effects on release 0.7.0 if they differ
}

const (
	refused = "refused"

	onLoopback = " lo:2379 lo:2380 plain"
	onAll      = " all:2379 lo:2380 plain"
	protected  = " all:2379 lo:2380 certificate"
	ownDataDir = "/var/lib/witan/data"

	plainFlags = " --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://kv:2379"
	httpsFlags = " --listen-client-urls=https://0.0.0.0:2379 --advertise-client-urls=https://kv:2379"
	certFlags  = " --cert-file=/pki/kv.crt --key-file=/pki/kv.key --client-cert-auth --trusted-ca-file=/pki/ca.crt"
	plainVars  = " ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 ETCD_ADVERTISE_CLIENT_URLS=http://kv:2379"
	plainFile  = "listen-client-urls: http://0.0.0.0:2379\nadvertise-client-urls: http://kv:2379\n"
	httpsFile  = "listen-client-urls: https://0.0.0.0:2379\nadvertise-client-urls: https://kv:2379\n"
	certFile   = "client-transport-security: {cert-file: /pki/kv.crt, key-file: /pki/kv.key, trusted-ca-file: /pki/ca.crt, client-cert-auth: true}\n"
)

var startLines = []startLine{
	{name: "no settings", command: "etcd", want: "/default.etcd" + onLoopback, message: `"status":"SERVING"`},
	{name: "first flag ends in witan", command: "witan --data-dir=/var/lib/witan --name=a",
		want: "/var/lib/witan" + onLoopback, released: "/a.etcd" + onLoopback},
	{name: "first flag ends in etcd and a slash", command: "/usr/local/bin/etcd -data-dir=/var/lib/etcd/" + plainFlags,
		want: "/var/lib/etcd" + onAll, released: "/default.etcd" + onAll},
	{name: "two flags end in etcd", command: "etcd --initial-cluster-token=prod/etcd --data-dir=/srv/etcd",
		want: "/srv/etcd" + onLoopback, released: "/default.etcd" + onLoopback},
	{name: "values after spaces", command: "etcd --data-dir /var/lib/etcd --name etcd", want: "/var/lib/etcd" + onLoopback},
	{name: "directory last, with certificates", command: "etcd --name a" + certFlags + httpsFlags + " --data-dir=/var/lib/etcd",
		want: "/var/lib/etcd" + protected},
	{name: "self-signed certificate", command: "etcd --auto-tls" + httpsFlags, want: "/default.etcd all:2379 lo:2380 tls"},
	{name: "directory without a flag", command: "etcd /srv/etcd", volume: "/srv/etcd",
		want: refused, message: "/srv/etcd", released: "/default.etcd" + onLoopback + " lost"},
	{name: "repeated ignored flag", command: "etcd --pre-vote=true --pre-vote --data-dir=/srv/kv",
		want: "/srv/kv" + onLoopback, released: "/default.etcd" + onLoopback},
	{name: "empty shell variable", command: "etcd --initial-cluster-token --data-dir=/srv/kv",
		want: "/default.etcd" + onLoopback, message: "--data-dir has no effect"},
	{name: "word after a boolean", command: "etcd --client-cert-auth true", want: refused, message: "--client-cert-auth=true"},
	{name: "address of another machine", command: "etcd --listen-peer-urls http://192.0.2.1:2380", want: refused, message: "on 0.0.0.0"},
	{name: "environment file", command: "etcd", variables: "ETCD_NAME=a ETCD_DATA_DIR=/var/lib/etcd/a" + plainVars, want: "/var/lib/etcd/a" + onAll},
	{name: "flag and variable", command: "etcd --data-dir /srv/flag", variables: "ETCD_DATA_DIR=/srv/variable",
		want: "/srv/flag" + onLoopback, message: "ETCD_DATA_DIR has no effect", etcd: refused},
	{name: "flag and file", command: "etcd --config-file /etc/kv.yml --data-dir /srv/flag", file: "data-dir: /srv/file",
		want: "/srv/flag" + onLoopback, message: "data-dir has no effect", etcd: "/srv/file" + onLoopback},
	{name: "a client's loopback variable", command: "etcd", variables: "ETCD_ADDR=127.0.0.1:2379",
		want: "/default.etcd" + onLoopback, message: "ETCD_ADDR", released: "/default.etcd" + onAll},
	{name: "old peer variable", command: "etcd", variables: "ETCD_PEER_ADDR=localhost:2380",
		want: "/default.etcd" + onLoopback, message: "ETCD_PEER_ADDR", released: "/default.etcd all:2380 lo:2379 plain"},
	{name: "old variable with a host", command: "etcd", variables: "ETCD_ADDR=kv:2379",
		want: "/default.etcd" + onLoopback, message: "ETCD_ADDR", released: "/default.etcd" + onAll},
	{name: "v2 off in a quiet log", command: "etcd --enable-v2=false --log-level=fatal",
		want: "/default.etcd" + onLoopback, message: "--enable-v2=false", etcd: refused},

	{name: "unit", place: inUnit, command: "etcd", want: ownDataDir + onLoopback, etcd: "/default.etcd" + onLoopback},
	{name: "unit with a file", place: inUnit, command: "etcd", variables: "ETCD_CONFIG_FILE=/etc/kv.yml", file: "data-dir: /var/lib/etcd",
		want: "/var/lib/etcd" + onLoopback, released: ownDataDir + onLoopback},

	{name: "image", place: inDocker, command: "etcd", volume: "/var/lib/witan",
		want: ownDataDir + onAll + " kept", etcd: "/default.etcd" + onLoopback + " lost"},
	{name: "image with a shared environment", place: inDocker, command: "etcd --data-dir /etcd-data", variables: "ETCD_ADDR=127.0.0.1:2379",
		want: "/etcd-data" + onAll, message: "ETCD_ADDR is not known", etcd: "/etcd-data" + onLoopback},
	{name: "image with a cleared variable", place: inDocker, command: "etcd --data-dir /etcd-data", variables: "ETCD_LISTEN_CLIENT_URLS=",
		want: "/etcd-data" + onLoopback},
	{name: "image with a path", place: inDocker, command: "/usr/local/bin/etcd --name s1 --data-dir /etcd-data" + plainFlags, volume: "/etcd-data",
		want: "/etcd-data" + onAll + " kept"},
	{name: "Milvus", place: inDocker, command: "etcd" + plainFlags + " --data-dir /etcd", volume: "/etcd", want: "/etcd" + onAll + " kept", released: refused},
	{name: "volume at default.etcd", place: inDocker, command: "etcd", variables: plainVars, volume: "/default.etcd",
		want: "/default.etcd" + onAll + " kept", released: ownDataDir + onAll + " lost"},
	{name: "root's volume at NAME.etcd", place: inDocker, command: "etcd --name s1" + plainFlags, volume: "/s1.etcd",
		want: refused, message: "chown", etcd: "/s1.etcd" + onAll + " kept", released: ownDataDir + onAll + " lost"},
	{name: "volume at etcd's working directory", place: inDocker, command: "etcd" + plainFlags, volume: "/var/lib/etcd",
		want: "/var/lib/etcd/default.etcd" + onAll + " kept", etcd: "/default.etcd" + onAll + " lost", released: ownDataDir + onAll + " lost"},
	{name: "Bitnami", place: inDocker, command: "etcd", variables: "ETCD_ROOT_PASSWORD=secret ETCD_LOG_LEVEL=error" + plainVars, volume: "/bitnami/etcd",
		want: refused, message: "authentication is off", etcd: "/default.etcd" + onAll + " lost", released: ownDataDir + onAll + " lost"},
	{name: "file with certificates", place: inDocker, command: "etcd --config-file /etc/kv.yml", file: httpsFile + certFile + "data-dir: /etcd-data", volume: "/etcd-data",
		want: "/etcd-data" + protected + " kept", released: ownDataDir + onAll + " lost"},
	{name: "file with certificates and no URL", place: inDocker, command: "etcd --config-file=/etc/kv.yml", file: certFile + "data-dir: /etcd-data",
		want: refused, message: "no https URL", etcd: "/etcd-data" + onLoopback, released: ownDataDir + onAll},
	{name: "file with loopback", place: inDocker, command: "etcd", variables: "ETCD_CONFIG_FILE=/etc/kv.yml", file: "listen-client-urls: http://127.0.0.1:2379\ndata-dir: /etcd-data",
		want: "/etcd-data" + onLoopback, released: ownDataDir + onAll},

	{name: "pod with the directory first", place: inPod, command: "etcd --data-dir=/var/lib/etcd" + plainFlags, volume: "/var/lib/etcd",
		want: "/var/lib/etcd" + onAll + " kept", released: ownDataDir + onAll + " lost"},
	{name: "pod of a control plane", place: inPod, command: "etcd" + httpsFlags + certFlags + " --data-dir=/var/lib/etcd --listen-metrics-urls=http://127.0.0.1:2381", volume: "/var/lib/etcd",
		want: "/var/lib/etcd all:2379 lo:2380 lo:2381 certificate kept"},
	{name: "pod with a volume at NAME.etcd", place: inPod, command: "/usr/local/bin/etcd --config-file /etc/kv.yml", file: plainFile + "name: s1", volume: "/s1.etcd",
		want: "/s1.etcd" + onAll + " kept", released: ownDataDir + onAll + " lost"},
}

func currentProgram(t *testing.T) startProgram {
	return startProgram{
		binary:     binaries.Binary(t, "witan"),
		dockerfile: run(t, "cat", "deployments/Dockerfile.prebuilt"),
		unit:       run(t, "cat", "deployments/packages/witan.service"),
	}
}

// The commits of the releases that choose data directories by other rules.
const (
	release07 = "0a1e57f2"
	release08 = "03b7cfdd"
	release09 = "e5b33601"
)

func releasedProgram(t *testing.T, commit string) startProgram {
	source := run(t, "scripts/release-source.sh", commit)
	binary := filepath.Join(t.TempDir(), "witan")
	run(t, "env", "CGO_ENABLED=0", "go", "-C", source, "build", "-buildvcs=false", "-pgo=off", launch.QuickFlag, launch.QuickStdFlag, "-o", binary, "./cmd/witan")
	return startProgram{
		binary:     binary,
		dockerfile: run(t, "cat", source+"/deployments/Dockerfile.prebuilt"),
		unit:       run(t, "cat", source+"/deployments/packages/witan.service"),
	}
}

func eachStartLine(t *testing.T, test func(*testing.T, *startMachine)) {
	needPrivilege(t, "root and namespaces", "unshare", "--mount", "--net", "ip", "link")
	for _, line := range startLines {
		t.Run(line.name, func(t *testing.T) {
			t.Parallel()
			test(t, newStartMachine(t, line))
		})
	}
}

func (m *startMachine) wantEffects(p startProgram, want string) {
	m.t.Helper()
	if got := m.effects(p); got != want {
		m.t.Fatalf("got %q, want %q", got, want)
	}
}

func TestE2EStartLines(t *testing.T) {
	t.Parallel()
	current := currentProgram(t)
	eachStartLine(t, func(t *testing.T, m *startMachine) {
		m.wantEffects(current, m.line.want)
		wantText(t, m.server.Log(), m.line.message)
	})
}

func TestE2EStartLinesOnEtcd(t *testing.T) {
	t.Parallel()
	binary, err := filepath.Abs(repository + "/bin/test/etcd-3.7")
	must(t, err)
	need(t, "make bin/test/etcd-3.7", binary, "--version")
	eachStartLine(t, func(_ *testing.T, m *startMachine) {
		m.line.file += "\nenable-grpc-gateway: true" // with a file, etcd's JSON API is off by default
		m.wantEffects(startProgram{binary: binary}, cmp.Or(m.line.etcd, m.line.want))
	})
}

// Wherever the release has stored a key, the same line must serve it after an upgrade.
func TestE2EStartLinesAfterUpgrade(t *testing.T) {
	t.Parallel()
	released := releasedProgram(t, release07)
	current := currentProgram(t)
	eachStartLine(t, func(t *testing.T, m *startMachine) {
		before := cmp.Or(m.line.released, m.line.want)
		m.wantEffects(released, before)
		if before == refused || m.line.want == refused {
			return
		}
		if !m.start(current) || !m.hasKey() {
			t.Fatal("the key is not served")
		}
		oldDir := strings.Fields(before)[0]
		newDir := strings.Fields(m.line.want)[0]
		if oldDir == newDir {
			return
		}
		wantText(t, m.server.Log(), newDir+" is not used", "data is in "+oldDir)
		m.server.Kill()

		// With a copy in each place the member stops, until the operator follows its advice.
		target := filepath.Join(m.root, newDir)
		if m.line.volume != "" {
			target = filepath.Join(m.volume, strings.TrimPrefix(newDir, m.line.volume))
		}
		must(t, os.MkdirAll(target, 0o700))
		run(t, "cp", "-aT", filepath.Join(m.root, oldDir), target)
		if m.start(current) {
			t.Fatal("the member has chosen one of two copies")
		}
		wantText(t, m.server.Log(), "--data-dir "+oldDir, "--data-dir "+newDir)
		m.line.command += " --data-dir " + newDir
		if !m.start(current) || !m.hasKey() {
			t.Fatal("the chosen copy is not served")
		}
	})
}

// A first trial with the defaults must not decide where a configured member stores its data.
func TestE2EStartAfterATrial(t *testing.T) {
	t.Parallel()
	needPrivilege(t, "root and namespaces", "unshare", "--mount", "--net", "ip", "link")
	current := currentProgram(t)
	m := newStartMachine(t, startLine{command: "witan"})
	m.wantEffects(current, "/default.etcd"+onLoopback)
	m.line.command = "witan --data-dir=/srv/witan"
	for range 2 {
		m.wantEffects(current, "/default.etcd /srv/witan"+onLoopback)
	}
}
