package config

import (
	"slices"
	"strings"
	"testing"
)

func TestEmptyTLSSettingIsAWarning(t *testing.T) {
	t.Chdir(t.TempDir())
	const https = "--listen-client-urls=https://h:1 --listen-peer-urls=https://h:2 "
	for _, tt := range []struct{ args, env, want string }{
		{https, "ETCD_TRUSTED_CA_FILE=", "clients need no certificate"},
		{https + "--peer-trusted-ca-file=", "", "--peer-trusted-ca-file is empty, so peers need no certificate"},
		{https + "--trusted-ca-file=c", "ETCD_CLIENT_CERT_ALLOWED_CN=", "every name"},
		{"", "ETCD_TRUSTED_CA_FILE=", ""},
		{https + "--ca-file=c", "ETCD_TRUSTED_CA_FILE=", ""},
	} {
		_, warnings := parse(t, strings.Fields(tt.args), []string{tt.env})
		got := strings.Join(slices.DeleteFunc(warnings, func(w string) bool { return !strings.Contains(w, " is empty") }), "\n")
		if !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%q %s: got %q, want %q", tt.env, tt.args, got, tt.want)
		}
	}
}
