package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/datafiles"
)

func TestMisplacedData(t *testing.T) {
	const deployed = "ETCD_DEFAULT_DATA_DIR=deployed"
	for _, tt := range []struct {
		name, args, env string
		dropped         int
		files           string
		want, message   string // want is "" if the start is refused
	}{
		{"no data", "--data-dir=a/witan", "", 1, "", "a/witan", ""},
		{"data where it belongs", "--data-dir=a/witan", "", 1, "a/witan/raft", "a/witan", ""},
		{"misplaced", "--data-dir=a/witan", "", 1, "default.etcd/raft", "default.etcd", "is not used"},
		{"both", "--data-dir=a/witan", "", 1, "default.etcd/raft a/witan/raft", "", "two directories"},
		{"both, and a choice", "--data-dir=a/witan --data-dir a/witan", "", 1, "default.etcd/raft a/witan/raft", "a/witan", ""},
		{"the flag was never dropped", "--data-dir a/witan", "", 0, "default.etcd/raft", "a/witan", ""},
		{"another member's data", "--data-dir=a/witan --name b", "", 1, "default.etcd/raft", "a/witan", ""},
		{"etcd's data", "--data-dir=a/witan", "", 1, "default.etcd/member/wal", "a/witan", ""},
		{"created on purpose", "--data-dir=a/witan", "", 1, "default.etcd/raft default.etcd/" + datafiles.Intended, "a/witan", "is empty"},
		{"swallowed name", "--pre-vote=true --pre-vote --name=b", "", 0, "default.etcd/raft", "default.etcd", "b.etcd is not used"},
		{"file", "--config-file kv.yml", deployed, 0, "", "configured", ""},
		{"overridden file", "--config-file kv.yml", deployed, 0, "deployed/raft", "deployed", "configured is not used"},
		{"the unit's copy", "--config-file kv.yml", deployed + " ETCD_DATA_DIR=/var/lib/witan/./data", 0, "", "configured", ""},
		{"the unit's copy, with data", "--config-file kv.yml", deployed + " ETCD_DATA_DIR=/var/lib/witan/./data", 0, "deployed/raft", "deployed", "configured is not used"},
		{"the operator repeats the default", "--config-file kv.yml", deployed + " ETCD_DATA_DIR=deployed", 0, "", "deployed", "ETCD_DATA_DIR"},
		{"a drop-in changes only the default", "", deployed + " ETCD_DATA_DIR=/var/lib/witan/./data", 0, "", "deployed", ""},
		{"a second instance", "--config-file kv.yml --name b --initial-advertise-peer-urls http://localhost:2381", deployed, 0, "deployed/raft", "configured", "is empty"},
		{"perhaps a second instance", "--config-file kv.yml --name b", deployed, 0, "deployed/raft", "", "this member's or another's"},
		{"empty flag", "--data-dir=", deployed, 0, "default.etcd/raft", "default.etcd", "deployed is not used"},
		{"empty flag and variable", "--data-dir=", deployed + " ETCD_DATA_DIR=x", 0, "", "deployed", "ETCD_DATA_DIR has no effect"},
		{"new container, old data", "--data-dir=a/etcd", deployed, 1, "a/etcd/raft", "a/etcd", "may be outdated"},
		{"new container, new data", "--data-dir=a/etcd", deployed, 1, "a/etcd/raft a/etcd/" + datafiles.Intended, "a/etcd", ""},
		{"a restore inside", "--data-dir a", "", 0, "a/new/group-0 a/new/" + datafiles.Intended, "", "no member has served"},
		{"old data inside", "--data-dir a", "", 0, "a/old/raft a/old/" + datafiles.Intended, "a", ""},
		{"a restore under another name", "", deployed, 0, "b.etcd/group-0 b.etcd/" + datafiles.Intended, "", "no member has served"},
		{"another member's restore", "--name a", "", 0, "b.etcd/group-0 b.etcd/" + datafiles.Intended, "a.etcd", ""},
		{"the default is inside a member", "", deployed + "/data", 0, "deployed/raft", "", "inside that of an existing member"},
		{"gateway", "--data-dir=a/witan --proxy on", "", 1, "default.etcd/raft", "a/witan", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, path := range append(strings.Fields(tt.files), "kv.yml") {
				if filepath.Base(path) == "raft" {
					createUnmarkedMember(t, filepath.Dir(path))
				}
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte("data-dir: configured"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			c, messages, err := ParseStart(strings.Fields(tt.args), strings.Fields(tt.env), tt.dropped)
			if err != nil {
				c.DataDir = ""
				messages = append(messages, err.Error())
			}
			if c.DataDir != tt.want {
				t.Errorf("got the directory %q, want %q", c.DataDir, tt.want)
			}
			wantMessage(t, messages, tt.message)
		})
	}
}

// createUnmarkedMember creates the directory of a member with the default settings, as release 0.7.0 does.
func createUnmarkedMember(t *testing.T, dir string) {
	t.Helper()
	if err := offline.Found(offline.Config{DataDir: dir, Name: "default", PeerURLs: defaults().AdvertisePeer, Groups: 1}, "hash"); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, datafiles.Intended)); err != nil {
		t.Fatal(err)
	}
}

func TestEtcdutlDoesNotLeaveAChosenWorkingDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	c := Config{DataDir: "default.etcd"}
	if err := c.UseServersDataDir(nil, []string{"ETCD_DATA_DIR=other"}); err == nil || !strings.Contains(err.Error(), "pass --data-dir") {
		t.Errorf("got %s: %v", c.DataDir, err)
	}
}

func TestDataInEtcdsFolderIsNotIgnored(t *testing.T) {
	dir := t.TempDir()
	createUnmarkedMember(t, dir+"/member")
	if err := RejectEtcdData(dir); err == nil || !strings.Contains(err.Error(), "move its contents to "+dir) {
		t.Errorf("got %v", err)
	}
}

// This is not a row of TestMisplacedData, because ParseStart would inspect the machine's own /var/lib/witan.
func TestCopyOfDefaultAppliesWithoutADefault(t *testing.T) {
	variables := ownVariables([]string{"ETCD_DATA_DIR=" + copyOfDefault})
	if got := variables["ETCD_DATA_DIR"]; got != copyOfDefault {
		t.Errorf("got the directory %q, want %q", got, copyOfDefault)
	}
}

// wantMessage wants a message with the text, or no message at all for "".
func wantMessage(t *testing.T, messages []string, text string) {
	t.Helper()
	if all := strings.Join(messages, "\n"); !strings.Contains(all, text) || text == "" && all != "" {
		t.Errorf("got the messages %q, want %q", messages, text)
	}
}

func TestSettingsWithoutEffectAreNamed(t *testing.T) {
	for _, tt := range []struct{ args, env, message string }{
		{"--name a --name b", "", "--name is repeated"},
		{"--name a --name a", "ETCD_NAME=a", ""},
		{"--tls-san a --tls-san b", "", ""},
		{"--debug", "ETCD_DEBUG=1", ""},
		{"--pre-vote --pre-vote true", "", ""},
		{"--pre-vote=false", "", "--pre-vote"},
		{"--backup-interval 1h", "", "no backups are made"},
		{"--name -a", "", ""},
		{"", "ETCD_NAME=a WITAN_NAME=b", "ETCD_NAME has no effect, because WITAN_NAME"},
		{"", "ETCD_ENABLE_V2=false", "ETCD_ENABLE_V2"},
		{"", "ETCD_ROOT_PASSWORD=secret", "starts only if authentication is enabled"},
		{"--addr [::1]:4001", "", "--listen-client-urls to http://:4001 (all interfaces)"},
		{"", "ETCD_BIND_ADDR=127.0.0.1:4001 ETCD_DEFAULT_LISTEN_CLIENT_URLS=http://0.0.0.0:2379", "to http://127.0.0.1:4001"},
	} {
		t.Run(tt.args+tt.env, func(t *testing.T) {
			_, messages, err := ParseStart(strings.Fields(tt.args), strings.Fields(tt.env), 0)
			if err != nil {
				t.Fatal(err)
			}
			wantMessage(t, messages, tt.message)
		})
	}
}
