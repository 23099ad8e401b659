package config

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

func TestFlagsThatEtcdStartsWith(t *testing.T) {
	t.Chdir(t.TempDir())
	touch(t, "old/identity.json")
	const (
		anywhere  = "--listen-peer-urls=http://0.0.0.0:1 --initial-cluster=default=http://10.0.0.1:1 "
		revision  = "--auto-compaction-mode=revision --auto-compaction-retention=5m"
		discovery = "--discovery=http://d:1/x --listen-client-urls=http://h:1"
	)
	for _, tt := range []struct{ args, like, warning string }{
		{"--snapshot-count=0", "", `--snapshot-count: "0" has no effect; 10000 is used`},
		{"--initial-cluster-token=", "", "etcd-cluster is used"},
		{"--max-txn-ops=0", "", "128 is used"},
		{"--watch-progress-notify-interval=-1s", "", "10m0s is used"},
		{"--warning-unary-request-duration=-1s", "", "300ms is used"},
		{"--proxy=false", "", "off is used"},
		{"--proxy=False", "", "off is used"},
		{"--proxy-refresh-interval=0", "", "30000 is used"},
		{"--bcrypt-cost=3", "", "10 is used"},
		{"--bcrypt-cost=32", "", "10 is used"},
		{"--self-signed-cert-validity=0", "", "1 is used"},
		{"--self-signed-cert-validity=1000", "--self-signed-cert-validity=100", "100 is used"},
		{"--log-level=", "", "info is used"},
		{"--log-level=WARNING", "--log-level=warn", ""},
		{revision, revision, "it keeps 300000000000 revisions"},
		{anywhere, anywhere + "--initial-advertise-peer-urls=http://10.0.0.1:1", ""},
		{discovery, discovery, "--advertise-client-urls is not set"},
		{"--data-dir=old --discovery-token=a --discovery-endpoints=h:1", "--data-dir=old", "--discovery-token have no effect"},
		{"--initial-cluster=default=http://localhost:2380 --discovery-token=a", "", "--discovery-token have no effect"},
		{"--cert-file=a", "--cert-file=a", "protect nothing"},
	} {
		t.Run(tt.args, func(t *testing.T) {
			var warnings []string
			if tt.warning != "" {
				warnings = append(warnings, tt.warning)
			}
			startsLike(t, strings.Fields(tt.args), nil, tt.like, warnings...)
		})
	}
}

func TestVariablesOfClients(t *testing.T) {
	t.Chdir(t.TempDir())
	const flags = "--advertise-client-urls=http://h:1 --initial-cluster=default=http://localhost:2380"
	startsLike(t, strings.Fields(flags), []string{"ETCD_PEERS=h:1"}, flags, "ETCD_PEERS has no effect")
	for _, variable := range []string{"ETCD_ADDR", "ETCD_PEER_ADDR", "WITAN_ADDR", "WITAN_PEER_ADDR"} {
		startsLike(t, nil, []string{variable + "=etcd:2379"}, "", variable+" is not known and has no effect")
	}
}

func TestUnusedCertificatesAreNotRead(t *testing.T) {
	t.Chdir(t.TempDir())
	for args, want := range map[string]string{"": "", "--proxy=on": "a", "--discovery=https://d:1/x": "a", "--listen-metrics-urls=https://h:1": "a"} {
		c, _ := parse(t, strings.Fields("--cert-file=a --key-file=b "+args), nil)
		if got := c.ClientTLS(zerolog.Nop()).CertFile; got != want {
			t.Errorf("%s: the certificate is %q, want %q", args, got, want)
		}
	}
}

func TestSpaceInDataDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "data-dir: 'd '")
	for _, tt := range []struct{ arg, variable, dir, warning string }{
		{"--data-dir=d ", "", "d ", `--data-dir: "d " (flag) has a name that ends or begins with a space`},
		{"--data-dir= /d", "", " /d", `--data-dir: " /d" (flag)`},
		{"--data-dir=/d\t/", "", "/d\t/", `--data-dir: "/d\t/" (flag)`},
		{"--debug", "ETCD_DATA_DIR=d \r", "d ", `--data-dir: "d " (ETCD_DATA_DIR)`},
		{"--debug", "ETCD_NAME=a ", "a .etcd", `--name: "a " (ETCD_NAME)`},
		{"--config-file=witan.yml", "", "d ", `--data-dir: "d " (witan.yml:1)`},
		{"--data-dir=/my data", "", "/my data", ""},
	} {
		c, warnings := parse(t, []string{tt.arg}, []string{tt.variable})
		if got := strings.Join(warnings, "\n"); c.DataDir != tt.dir || !strings.HasPrefix(got, tt.warning) || (got == "") != (tt.warning == "") {
			t.Errorf("%q %q: directory %q, warnings %q", tt.arg, tt.variable, c.DataDir, warnings)
		}
	}
}
