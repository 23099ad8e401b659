//go:build e2e && linux

package releasetest

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/scripts/internal/sandbox"
)

// setUp is a way to run the image that people have written for etcd, or for a release.
type setUp struct {
	name    string
	mount   string // a named volume; with files, a bind mount. It may end in ":ro"
	files   string // shell commands that fill the bind mount, as root
	user    string
	workDir string
	env     string
	restore bool // the first command is a restore, and not the server
	args    string

	servesOn string // the releases from 0.8.0 on with which it works
	kept     bool   // with this build, the next container has the data
	message  string // a part of this build's log
	absent   string // a text that must not be in that log
	stops    bool   // this build does not serve, because data could be lost or open
	open     bool   // it would be open, so this build does not serve the data of a release either
}

const (
	backupFile  = "cp $backup saved"
	etcdsFolder = "mkdir -p member/snap member/wal; touch member/snap/db; chmod 700 member"
	notUsed     = "is not used, because the data directory is"

	bitnamiConf = "/opt/bitnami/etcd/conf"
	certAuth    = "printf 'client-transport-security:\\n  client-cert-auth: true\\n' >etcd.yaml"
	confAdvice  = "set ETCD_CONFIG_FILE=" + bitnamiConf + "/etcd.yaml"
)

var setUps = []setUp{
	{name: "Bitnami", mount: "/bitnami/etcd", env: "ALLOW_NONE_AUTHENTICATION=yes", servesOn: "0.8.0", kept: true},
	{name: "Bitnami's data", mount: "/bitnami/etcd/data", env: "ETCD_ROOT_PASSWORD=", servesOn: "0.8.0", kept: true},
	{name: "Bitnami with a restore", mount: "/bitnami/etcd", restore: true, servesOn: "0.8.0", kept: true},
	{name: "Bitnami with a restore into the volume itself", mount: "/bitnami/etcd", user: "0", restore: true, args: "--data-dir /bitnami/etcd", servesOn: "0.8.0 0.9.0", kept: true},
	{name: "Bitnami with a password", mount: "/bitnami/etcd", env: "ETCD_ROOT_PASSWORD=secret", servesOn: "0.8.0", stops: true, open: true, message: "password from ETCD_ROOT_PASSWORD,"},
	{name: "Bitnami with a password file", mount: "/bitnami/etcd/data", env: "ETCD_ROOT_PASSWORD_FILE=/p", servesOn: "0.8.0", stops: true, open: true, message: "ETCD_ROOT_PASSWORD_FILE, so"},
	{name: "Bitnami with etcd's data", mount: "/bitnami/etcd/data", files: "chmod 777 .;" + etcdsFolder, servesOn: "0.8.0", stops: true, message: "holds data of etcd"},
	{name: "Bitnami with an unreadable directory", mount: "/bitnami/etcd", files: "mkdir -m 700 data", servesOn: "0.8.0", stops: true, message: "cannot read /bitnami/etcd/data"},
	{name: "Bitnami, read-only", mount: "/bitnami/etcd/data:ro", files: etcdsFolder, servesOn: "0.8.0 0.9.0"},
	{name: "Bitnami's configuration", mount: bitnamiConf + ":ro", files: certAuth, servesOn: "0.8.0 0.9.0 0.10.0 0.11.0", stops: true, open: true, message: confAdvice},
	{name: "Bitnami's configuration and a data directory", mount: bitnamiConf + ":ro", files: certAuth + "; chmod 600 etcd.yaml",
		args: "--data-dir /var/lib/witan/other", servesOn: "0.8.0 0.9.0 0.10.0 0.11.0", stops: true, open: true, message: confAdvice},
	{name: "Bitnami's configuration beside another", mount: bitnamiConf + ":ro", files: certAuth + "; echo 'name: a' >own.yaml",
		args: "--config-file " + bitnamiConf + "/own.yaml", servesOn: "0.8.0 0.9.0 0.10.0 0.11.0", stops: true, open: true, message: confAdvice},
	{name: "Bitnami's configuration in use", mount: bitnamiConf + ":ro", files: "echo 'name: a' >etcd.yaml",
		env: "ETCD_CONFIG_FILE=" + bitnamiConf + "/../conf/etcd.yaml", servesOn: "0.8.0 0.9.0", absent: confAdvice},
	{name: "Bitnami's configuration is missing", mount: bitnamiConf + ":ro", files: "mkdir etcd.yaml", servesOn: "0.8.0 0.9.0", absent: confAdvice},

	{name: "a project's folder", mount: "/workspace", files: "touch README", user: "0", args: "--data-dir /etcd-data", servesOn: "0.8.0", message: "/workspace " + notUsed},
	{name: "Nomad", mount: "/local", files: "chmod 777 .", servesOn: "0.8.0", message: "/local " + notUsed},
	{name: "a trial restore", mount: "/etcd_backup", files: "chmod 777 .;" + backupFile, restore: true, servesOn: "0.8.0"},
	{name: "a snapshot in etcd's place", mount: "/var/lib/etcd:ro", files: backupFile, restore: true, servesOn: "0.8.0"},
	{name: "the working directory", mount: "/workspace", files: "chmod 777 .", workDir: "/workspace", servesOn: "0.8.0 0.9.0", kept: true},
	{name: "another spelling", mount: "/etcd_data", servesOn: "0.8.0", stops: true, message: "/etcd_data " + notUsed},
	{name: "another spelling with etcd's data", mount: "/etcd_data", files: etcdsFolder, servesOn: "0.8.0 0.9.0", stops: true, message: "/etcd_data " + notUsed},

	{name: "etcd's data is unreadable", mount: "/etcd-data", files: "chmod 777 .;" + etcdsFolder, args: "--data-dir /etcd-data",
		servesOn: "0.8.0 0.9.0", stops: true, message: "is probably data of etcd"},
}

// image is a build with the text of its Dockerfile.
type image struct{ binary, dockerfile string }

func currentImage(t *testing.T) image {
	t.Helper()
	dockerfile, err := os.ReadFile("../../../deployments/Dockerfile.prebuilt")
	must(t, err)
	return image{binaries.Binary(t, "witan"), string(dockerfile)}
}

func (r release) image(t *testing.T) image {
	t.Helper()
	dockerfile, _ := run(t, "git", "show", r.commit+":deployments/Dockerfile.prebuilt")
	return image{filepath.Join(r.build(t), "witan"), dockerfile}
}

// container runs a setUp. Its root and its mount outlast a change of the image, as Compose's anonymous volumes do.
type container struct {
	setUp
	t       *testing.T
	root    string
	mounts  []sandbox.Mount
	process *launch.Child
}

func newContainer(t *testing.T, s setUp) *container {
	t.Helper()
	if err := exec.Command("unshare", "--mount", "--net", "true").Run(); err != nil {
		t.Skipf("SKIPPED, NOT TESTED: this test needs root and namespaces: %v", err)
	}
	backups := t.TempDir()
	run(t, "sh", "-ec", `chmod 755 "$0"; install -m 644 testdata/03b7cfdd/export.db "$0/saved"`, backups)
	target, readOnly := strings.CutSuffix(s.mount, ":ro")
	mount := sandbox.Mount{Source: t.TempDir(), Target: target, Named: s.files == "", ReadOnly: readOnly}
	run(t, "env", "backup="+backups+"/saved", "sh", "-ec", `cd "$0"; chmod 755 .; `+s.files, mount.Source)
	return &container{setUp: s, t: t, root: t.TempDir(), mounts: []sandbox.Mount{mount, {Source: backups, Target: "/backups", ReadOnly: true}}}
}

// launch returns once the command serves or has exited.
func (c *container) launch(i image, command string) {
	box := sandbox.FromDockerfile(i.dockerfile)
	box.Binary = i.binary
	box.Root = c.root
	box.User = cmp.Or(c.user, box.User)
	box.WorkDir = c.workDir
	box.Env = append(box.Env, c.env)
	box.Mounts = c.mounts
	c.process = launch.ForTest(c.t, box.Command(strings.Fields(command+" "+c.args)...))
	c.process.Await(c.t, "the command serves or exits", func() bool { return c.process.Exited() || c.curl("/v2/keys/?quorum=true") })
}

func (c *container) curl(path string, flags ...string) bool {
	enter, ok := sandbox.Enter(c.process.Cmd.Process.Pid)
	words := slices.Concat(enter, []string{"curl", "-fsm10", "--noproxy", "*", "-u", "root:pw", "http://127.0.0.1:2379" + path}, flags)
	return ok && exec.Command(words[0], words[1:]...).Run() == nil
}

// create runs the set-up for the first time, and reports whether the server has accepted a key.
func (c *container) create(i image) bool {
	if c.restore {
		if c.launch(i, "restore /backups/saved"); !c.process.Cmd.ProcessState.Success() {
			return false
		}
	}
	c.launch(i, "etcd")
	defer c.process.Kill()
	return c.curl("/v2/keys/written", "-X", "PUT")
}

func (c *container) hasKey(i image) bool {
	c.launch(i, "etcd")
	defer c.process.Kill()
	return c.curl("/v2/keys/written?quorum=true")
}

func TestE2EContainerSetUps(t *testing.T) {
	t.Parallel()
	current := currentImage(t)
	for _, s := range setUps {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			c := newContainer(t, s)
			if serves := c.create(current); serves == s.stops || !strings.Contains(c.process.Log(), s.message) {
				t.Fatalf("it serves: %v; want %v, and %q in the log", serves, !s.stops, s.message)
			}
			if s.absent != "" && strings.Contains(c.process.Log(), s.absent) {
				t.Errorf("the log has %q", s.absent)
			}
			c.root = t.TempDir()
			if s.kept && !c.hasKey(current) {
				t.Error("the next container lacks the key")
			}
		})
	}
}

// Whatever this build makes of a new container, a member that a release has created keeps its data, and
// serves it unless that ignores a protection.
func TestE2EContainerSetUpsAfterUpgrade(t *testing.T) {
	current := currentImage(t)
	eachRelease(t, "markers", func(t *testing.T, r release) {
		released := r.image(t)
		for _, s := range setUps {
			t.Run(s.name, func(t *testing.T) {
				t.Parallel()
				c := newContainer(t, s)
				want := strings.Contains(s.servesOn, r.name)
				if slices.Compare(numbersOf(r.name), numbersOf("0.9.0")) > 0 {
					want = want || !s.stops
				}
				if serves := c.create(released); serves != want {
					t.Fatalf("the release serves: %v", serves)
				}
				if want && c.hasKey(current) == s.open {
					t.Errorf("want the key to be served: %v", !s.open)
				}
			})
		}
	})
}

// A leftover member/ stops neither an upgrade nor a downgrade, unless something was restored into it.
func TestE2ELeftoverEtcdFolder(t *testing.T) {
	const (
		leftover = "mkdir -p member/snap member/wal; echo old | tee member/snap/db member/wal/0.wal; chmod -R a+rX member; " +
			"touch -t 200101010000 member/*/* member/* member;"
		restored = `rm -r member; "$etcdutl" snapshot restore "$snapshot" --data-dir new; mv new/member .; chmod -R a+rX member`
		copied   = "mv member old; cp -R old member"
	)
	etcdutl, err := filepath.Abs("../../../bin/test/etcdutl-3.7")
	must(t, err)
	current := currentImage(t)
	eachRelease(t, "markers", func(t *testing.T, r release) {
		released := r.image(t)
		for name, tc := range map[string]struct {
			before, change string
			stops          bool
		}{
			"it is copied":            {change: copied},
			"its log is deleted":      {change: "rm -r member/wal"},
			"it is restored":          {change: restored, stops: true},
			"it is unreadable":        {before: "chmod 700 member"},
			"it is replaced by root":  {before: "chmod 700 member", change: restored + "; chmod 700 member", stops: true},
			"only its log is private": {before: "chmod 700 member/wal"},
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				mayDowngrade := fmt.Sprint("WITAN_MAX_CLUSTER_VERSION=", r.clusterVersion())
				c := newContainer(t, setUp{mount: "/etcd-data", env: mayDowngrade, args: "--data-dir /etcd-data"})
				inDataDir := func(script string) {
					run(t, "env", "etcdutl="+etcdutl, "snapshot="+c.mounts[1].Source+"/saved", "sh", "-ec", `cd "$0"; `+script, c.mounts[0].Source)
				}
				if !c.create(released) {
					t.Fatal("the release does not serve")
				}
				inDataDir(leftover + "rm -f etcd-fingerprint;" + tc.before) // as if the folder had always been there
				if !c.hasKey(released) {
					t.Fatal("the release does not accept the folder")
				}
				inDataDir(tc.change)
				if c.hasKey(current) == tc.stops {
					t.Fatalf("want the start to stop: %v", tc.stops)
				}
				if !tc.stops && !c.hasKey(released) {
					t.Fatal("the downgrade does not start")
				}
			})
		}
	})
}
