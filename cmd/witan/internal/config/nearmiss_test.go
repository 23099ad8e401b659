package config

import (
	"strings"
	"testing"
)

func TestNearMissIsAnError(t *testing.T) {
	t.Chdir(t.TempDir())
	for content, meant := range map[string]string{
		"data_dir: d":               "data-dir",
		"dataDir: d":                "data-dir",
		"ETCD_DATA_DIR: d":          "data-dir",
		"--data-dir: d":             "data-dir",
		"data–dir: d":               "data-dir",
		"date-dir: d":               "data-dir",
		"data-directory: d":         "data-dir",
		"cluster_key: k":            "cluster-key",
		"naem: a":                   "name",
		"TrustedCAFile: c":          "trusted-ca-file",
		"trustd-ca-fiel: c":         "trusted-ca-file",
		"trusted-ca: c":             "trusted-ca-file",
		"client-trusted-ca-file: c": "trusted-ca-file",
		"peer_trusted_ca_file: c":   "peer-trusted-ca-file",
		"allowed-cn: a":             "client-cert-allowed-cn",
		"HostWhitelist: h":          "host-whitelist",
		"auth_guest: none":          "auth-guest",
		"backup-recipients: [k]":    "backup-recipient",
		"listen-client-url: u":      "listen-client-urls",
		"initial_cluster_state: x":  "initial-cluster-state",

		"peer-transport-security.trusted-ca-file: c":    "peer-trusted-ca-file",
		"peer-transport-security: {trusted_ca_file: c}": "trusted-ca-file",
		"peer-transport-security: {cert-allowed-cn: a}": "allowed-cn",
		"client-transport-security: {data-dir: d}":      "data-dir at the top level",
		"socket-options: {name: a}":                     "name at the top level",
		"client-transport-securty: {auto-tls: true}":    "client-transport-security",
		"data: {dir: d}":                    "data-dir at the top level",
		"backup: {recipient: k}":            "backup-recipient at the top level",
		"etcd: {tls: {trusted-ca-file: c}}": "trusted-ca-file at the top level",

		"backup: {encryption: {recipient: k}}": "backup-recipient at the top level",
	} {
		writeFile(t, content)
		_, _, err := Parse([]string{"--config-file=witan.yml"}, nil)
		if err == nil || !strings.HasPrefix(err.Error(), "witan.yml:1: ") || !strings.HasSuffix(err.Error(), "did you mean "+meant+"?") {
			t.Errorf("%s: %v", content, err)
		}
	}
}

func TestHarmlessKeyIsAWarning(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, content := range []string{
		"log_level: warn", "snapshot_count: 5", "wal_dir: w", "log-dir: l", "pid-file: p", "cores: 4", "group: etcd", "names: [a]", "key: k", "'': 1",
		"metadata: {name: a, labels: {discovery: dns}}", "x-notes: {data-dir: d}", "loop: &a {again: *a}",
		"tls: &tls {allowed-cn: [a]}\npeer-transport-security: *tls", "peer-transport-security: {comment: a}",
		// etcd has these keys.
		"ClientAutoTLS: false", "PeerAutoTLS: false", "HostWhitelist: {'*': {}}", "HostWhitelist: null",
		"ClientTLSInfo: {TrustedCAFile: ''}", "PeerTLSInfo: {AllowedCNs: null}", "client-transport-security: {skip-client-san-verification: true}",
	} {
		writeFile(t, content)
		if _, warnings, err := Parse([]string{"--config-file=witan.yml"}, nil); err != nil || len(warnings) != 1 {
			t.Errorf("%s: warnings %q, error %v", content, warnings, err)
		}
	}
}
