package config

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A member that has data ignores the flags for a first start.
func TestStartWithData(t *testing.T) {
	t.Chdir(t.TempDir())
	touch(t, "default.etcd/identity.json")
	for _, args := range []string{
		"--initial-cluster-state existing",
		"--initial-cluster other=http://h:1",
		"--discovery http://d:1/x",
	} {
		c, _ := parse(t, strings.Fields(args), nil)
		if err := c.Validate(); err != nil {
			t.Errorf("%s: %v", args, err)
		}
		if err := c.ValidateStart(); err != nil {
			t.Errorf("%s: %v", args, err)
		}
	}
}

func TestSingleMemberAdvertisesPortZero(t *testing.T) {
	t.Chdir(t.TempDir())
	c, _ := parse(t, strings.Fields("--advertise-client-urls http://h:0 --initial-advertise-peer-urls http://h:0"), nil)
	if err := errors.Join(c.Validate(), c.ValidateStart()); err != nil {
		t.Error(err)
	}
}

// A gateway needs no advertised client URL and no entry in --initial-cluster.
func TestGatewayNeedsLess(t *testing.T) {
	t.Chdir(t.TempDir())
	c, _ := parse(t, strings.Fields("--proxy on --listen-client-urls http://0.0.0.0:1 --initial-cluster a=http://h:1,b=http://h:2"), nil)
	if err := c.Validate(); err != nil {
		t.Error(err)
	}
	if err := c.ValidateStart(); err != nil {
		t.Error(err)
	}
	touch(t, "default.etcd/proxy/cluster")
	again, _ := parse(t, strings.Fields("--listen-client-urls http://0.0.0.0:1"), nil)
	if err := again.ValidateStart(); err != nil {
		t.Error(err)
	}
	if !again.IsGateway() {
		t.Error("a gateway's directory does not make a gateway")
	}
}

// With discovery, --initial-cluster has no default.
func TestDiscoveryNeedsNoCluster(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, args := range []string{"--discovery http://d:1/x", "--discovery-srv example.com"} {
		c, _ := parse(t, strings.Fields(args), nil)
		if err := c.Validate(); err != nil {
			t.Errorf("%s: %v", args, err)
		}
		if err := c.ValidateStart(); err != nil {
			t.Errorf("%s: %v", args, err)
		}
		if len(c.Peers) > 0 {
			t.Errorf("%s: members %v", args, c.Peers)
		}
	}
}

func TestStartBesideEtcdData(t *testing.T) {
	t.Chdir(t.TempDir())
	touch(t, "default.etcd/member/wal/0.wal")
	const want = "--data-dir: default.etcd/member/wal is data of etcd, which witan cannot read; choose another directory"
	for _, args := range [][]string{nil, {"--proxy=on"}} {
		c, _ := parse(t, args, nil)
		if err := c.ValidateStart(); err == nil || !strings.HasPrefix(err.Error(), want) || !strings.Contains(err.Error(), "witan restore --from") {
			t.Errorf("%q: %v, want %s", args, err, want)
		}
	}
}

// touch makes an empty file and the directories it is in.
func touch(t *testing.T, path string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
}
