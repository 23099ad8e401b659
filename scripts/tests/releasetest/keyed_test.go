package releasetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// keyed is the member of a cluster that witan init has founded. Its directory has the files of init, a user's
// certificate, and the folders data and backups. The key protects nothing but the sample.
type keyed struct {
	*procs.Member // Client is plain HTTP, as in the other samples

	dir, https string
	settings   []string // for init, restore and the server
}

func newKeyed(t *testing.T, witan string) *keyed {
	t.Helper()
	k := &keyed{dir: t.TempDir(), https: "https://" + freeport.Address(t)}
	args := func(m *procs.Member) []string { return slices.Concat(k.settings, m.Flags) }
	k.Member = newCluster(t, procs.Config{Binary: witan, Members: 1, Args: args}).Members[0]
	k.settings = []string{
		"--name", "m0", "--cluster-key", k.path("cluster.key"), "--data-dir", k.path("data"), "--address", "127.0.0.1",
		"--listen-client-urls", k.https + "," + k.Client, "--advertise-client-urls", k.https,
		"--listen-peer-urls", "https://" + procs.Address(k.Peer), "--initial-advertise-peer-urls", "https://sample.invalid:2380",
	}
	return k
}

func (k *keyed) path(name string) string { return filepath.Join(k.dir, name) }

// start waits for /health, because a guest may read no key.
func (k *keyed) start(t *testing.T) {
	t.Helper()
	k.Flags = []string{"--backup-dir", k.path("backups"), "--backup-continuous"}
	must(t, k.Start())
	if err := poll.For(poll.Limit, func() error { return k.GetJSON(t.Context(), "/health", new(any)) }); err != nil {
		t.Fatal(k.WithLog(err))
	}
}

// awaitBase waits until a chain of the archive has its base. Later changes go into pieces.
func (k *keyed) awaitBase(t *testing.T, chain string) {
	t.Helper()
	poll.Until(t, "the archive has a base", func() bool {
		bases, err := filepath.Glob(k.path("backups/archive/*/" + chain + "-*/*.base"))
		must(t, err)
		return len(bases) > 0
	})
}

// shell runs a script in the directory.
func (k *keyed) shell(t *testing.T, script string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-ec", script, "sh"}, args...)...)
	cmd.Dir = k.dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// advice is the part of a cause that later builds may word differently.
var advice = regexp.MustCompile(`: auth is enabled[^"]*`)

// answers returns all keys and users, and what the release's certificates give access to.
func (k *keyed) answers(t *testing.T, r release, witanctl string) string {
	t.Helper()
	return advice.ReplaceAllString(answers(t, r, restored, k.Member), "") +
		k.shell(t, `"$1" v3 get app/host --endpoints "$2" --cacert ca.crt --cert app.crt --key app.key`, witanctl, k.https)
}

// recordKeyed saves a keyed member with its archive, in which the pieces hold all keys.
func recordKeyed(t *testing.T, r release, bin string) {
	t.Helper()
	witan, witanctl := filepath.Join(bin, "witan"), filepath.Join(bin, "witanctl")
	k := newKeyed(t, witan)
	run(t, witan, append([]string{"init"}, k.settings...)...)
	k.shell(t, `"$1" cert app --cluster-key cluster.key --days 36500`, witan)
	k.start(t)
	k.awaitBase(t, "000001")
	k.shell(t, `. ./root.env; echo pw | "$1" v3 user passwd root --interactive=false`, witanctl)
	fillTree(t, r, k.Member)
	call(t, k.Member, "auth/role/add", `{"name":"app"}`)
	call(t, k.Member, "auth/role/grant", `{"name":"app","perm":{"permType":"READWRITE","key":<app/>,"range_end":<app0>}}`)
	call(t, k.Member, "auth/user/add", `{"name":"app","password":"pw"}`)
	call(t, k.Member, "auth/user/grant", `{"user":"app","role":"app"}`)
	fillV3Keys(t, k.Member)
	fillUses(t, k.Member)
	save(t, r.file("keyed.txt"), k.answers(t, r, witanctl))
	must(t, k.Stop())
	save(t, r.file("keyed-changes.txt"), k.changes(t, witan))
	pack(t, k.dir, r.file("keyed.tar.zst"))
}

// changes lists what the archive holds, with times and users.
func (k *keyed) changes(t *testing.T, witan string) string {
	t.Helper()
	return k.shell(t, `TZ=UTC "$1" changes --from backups`, witan)
}

func unpackKeyed(t *testing.T, r release, witan string) *keyed {
	t.Helper()
	k := newKeyed(t, witan)
	unpack(t, r.file("keyed.tar.zst"), k.dir)
	must(t, os.Chmod(k.path("cluster.key"), 0o600))
	return k
}

// The member also continues its archive.
func TestKeyedCluster(t *testing.T) {
	eachRelease(t, "keyed", func(t *testing.T, r release) {
		witan := binaries.Binary(t, "witan")
		k := unpackKeyed(t, r, witan)
		k.start(t)
		expect(t, r.file("keyed.txt"), k.answers(t, r, binaries.Binary(t, "witanctl")))
		expectUnified(t, r, k.Member)
		expectUses(t, r, k.Member)
		k.awaitBase(t, "000002")
		succeed(t, k.Member, "PUT", "/v2/keys/later", "value=1")
		must(t, k.Stop())
		run(t, witan, "verify", k.path("data"))
		run(t, witan, "verify", k.path("backups"))
		if changes := k.changes(t, witan); !strings.Contains(changes, " /later ") {
			t.Errorf("the archive lacks the new key:\n%s", changes)
		}
	})
}

func TestKeyedArchive(t *testing.T) {
	eachRelease(t, "keyed", func(t *testing.T, r release) {
		witan := binaries.Binary(t, "witan")
		k := unpackKeyed(t, r, witan)
		must(t, os.RemoveAll(k.path("data")))
		run(t, witan, "verify", k.path("backups"))
		expect(t, r.file("keyed-changes.txt"), k.changes(t, witan))
		run(t, witan, append([]string{"restore", "--from", k.path("backups"), "--at", "latest"}, k.settings...)...)
		k.start(t)
		expect(t, r.file("keyed.txt"), k.answers(t, r, binaries.Binary(t, "witanctl")))
		expectUses(t, r, k.Member)
	})
}
