package config

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestUnknownVariablesAreExplained(t *testing.T) {
	_, warnings := parse(t, nil, []string{"ETCD_LISTEN_CLIENT_URL=x", "WITAN_INITIAL_CLUSTR=x", "ETCD_BACKUP_DIR=x", "WITAN_MAX_WAL=x", "ETCD_VERSION=3"})
	want := []string{
		"environment variable ETCD_BACKUP_DIR is not known and has no effect; did you mean WITAN_BACKUP_DIR?",
		"environment variable ETCD_LISTEN_CLIENT_URL is not known and has no effect; did you mean ETCD_LISTEN_CLIENT_URLS?",
		"environment variable ETCD_VERSION is not known and has no effect",
		"environment variable WITAN_INITIAL_CLUSTR is not known and has no effect; did you mean WITAN_INITIAL_CLUSTER?",
		"environment variable WITAN_MAX_WAL is not known and has no effect",
	}
	if diff := cmp.Diff(want, warnings); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A variable that overrides the file causes a warning, because in etcd the file wins.
func TestVariablesBesideFile(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "name: new\ndata-dir: /new\ncors: [x, y]\nmetrics: extensive\ngroups: 4\n")
	c, warnings := parse(t, []string{"--config-file=witan.yml", "--groups=2"}, []string{
		"ETCD_DATA_DIR=/old", "ETCD_NAME=new", "ETCD_CORS=x,y", "ETCD_METRICS=basic", "WITAN_SNAPSHOT_COUNT=7",
	})
	want := []string{
		`environment variable ETCD_DATA_DIR: "/old" wins over "/new" of witan.yml:2; unset it if the file should decide`,
		`environment variable ETCD_METRICS: "basic" wins over "extensive" of witan.yml:4; unset it if the file should decide`,
	}
	if diff := cmp.Diff(want, warnings); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
	if c.DataDir != "/old" {
		t.Errorf("data directory %q", c.DataDir)
	}
}
