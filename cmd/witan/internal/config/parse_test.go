package config

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/cluster"
)

// parse reads a command line that must be well formed.
func parse(t *testing.T, args, env []string) (Config, []string) {
	t.Helper()
	c, warnings, err := Parse(args, env)
	if err != nil {
		t.Fatalf("Parse(%q, %q): %v", args, env, err)
	}
	return c, warnings
}

func TestPrecedence(t *testing.T) {
	for _, tt := range []struct {
		name string
		args []string
		env  []string
		want string
	}{
		{"default", nil, nil, "default"},
		{"etcd variable", nil, []string{"ETCD_NAME=etcd"}, "etcd"},
		{"own variable wins", nil, []string{"ETCD_NAME=etcd", "WITAN_NAME=own"}, "own"},
		{"whatever the order", nil, []string{"WITAN_NAME=own", "ETCD_NAME=etcd"}, "own"},
		{"flag wins", []string{"--name", "flag"}, []string{"ETCD_NAME=etcd", "WITAN_NAME=own"}, "flag"},
		{"flag wins though it says the default", []string{"--name=default"}, []string{"ETCD_NAME=etcd"}, "default"},
		{"one dash", []string{"-name", "flag"}, nil, "flag"},
		{"the last one wins", []string{"-name=a", "--name", "b"}, nil, "b"},
		{"empty variable is unset", nil, []string{"ETCD_NAME=etcd", "WITAN_NAME="}, "etcd"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if c, _ := parse(t, tt.args, tt.env); c.Name != tt.want {
				t.Errorf("name = %q, want %q", c.Name, tt.want)
			}
		})
	}
}

func TestDerivedSettings(t *testing.T) {
	c, _ := parse(t, []string{"--debug"}, []string{
		"ETCD_NAME=infra1", "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://10.0.0.1:2380,http://10.0.0.1:7001",
	})
	if err := c.Validate(); err != nil {
		t.Fatal(err)
	}
	want := []cluster.Peer{{Name: "infra1", URLs: []string{"http://10.0.0.1:2380", "http://10.0.0.1:7001"}}}
	if diff := cmp.Diff(want, c.Peers); diff != "" {
		t.Errorf("initial cluster (-want +got):\n%s", diff)
	}
	if c.DataDir != "infra1.etcd" || c.LogLevel != "debug" {
		t.Errorf("data directory %q, level %q", c.DataDir, c.LogLevel)
	}
}

func TestMaxStale(t *testing.T) {
	for args, want := range map[string]string{
		"":                         "15s",
		"--max-stale 0":            "0s",
		"--election-timeout 10000": "50s",
		"--election-timeout 10000 --max-stale 2s": "2s",
		"--max-stale 500ms":                       "the least is 1s",
	} {
		c, _ := parse(t, strings.Fields(args), nil)
		got := c.MaxStale.String()
		if err := c.Validate(); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) || want == "0s" && got != want {
			t.Errorf("%q: got %s, want %s", args, got, want)
		}
	}
}

func TestOwnFlagsHaveNoEtcdVariable(t *testing.T) {
	c, warnings := parse(t, nil, []string{"ETCD_GROUPS=9", "WITAN_GROUPS=4", "WITAN_EVENT_HISTORY=7", "WITAN_MAX_VALUE_BYTES=8"})
	if c.Groups != 4 || c.EventHistory != 7 || c.MaxValueBytes != 8 {
		t.Errorf("groups %d, history %d, value bytes %d", c.Groups, c.EventHistory, c.MaxValueBytes)
	}
	if diff := cmp.Diff([]string{"environment variable ETCD_GROUPS is not known and has no effect; did you mean WITAN_GROUPS?"}, warnings); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
}

func TestUnknownVariablesAreNoted(t *testing.T) {
	_, warnings := parse(t, nil, []string{"ETCD_PORT=2379", "ETCDCTL_API=2", "WITAN_SHARDS=x", "HOME=/", "ETCD_EMPTY="})
	want := []string{
		"environment variable ETCD_PORT is not known and has no effect",
		"environment variable WITAN_SHARDS is not known and has no effect",
	}
	if diff := cmp.Diff(want, warnings); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestBooleansNeedNoValue(t *testing.T) {
	_, warnings := parse(t, []string{"--strict-reconfig-check", "--enable-v2", "-vv", "--name", "a"}, nil)
	if len(warnings) != 1 { // for -vv
		t.Errorf("warnings %q", warnings)
	}
}
