package config

import (
	"slices"
	"strings"
	"testing"
)

func TestEmptyProtectionIsAWarning(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "backup-recipient:")
	const https = "--listen-client-urls=https://h:1 --listen-peer-urls=https://h:2 "
	for _, tt := range []struct{ args, env, want string }{
		{"--backup-dir=b", "WITAN_BACKUP_RECIPIENT=", "environment variable WITAN_BACKUP_RECIPIENT is empty, so backups are not encrypted"},
		{"--backup-dir=b", "WITAN_BACKUP_RECIPIENT=\r", "not encrypted"},
		{"--backup-to=s3://b", `WITAN_BACKUP_RECIPIENTS_FILE=""`, "not encrypted"},
		{"--backup-dir=b --config-file=witan.yml", "", "witan.yml:1: backup-recipient is empty"},
		{https, "ETCD_TRUSTED_CA_FILE=", "clients need no certificate"},
		{https + "--peer-trusted-ca-file=", "", "--peer-trusted-ca-file is empty, so peers need no certificate"},
		{https + "--trusted-ca-file=c", "ETCD_CLIENT_CERT_ALLOWED_CN=", "every name"},
		{"", "WITAN_AUTH_GUEST=", "guests"},
		{"", "WITAN_BACKUP_RECIPIENT=", ""},
		{"--backup-dir=b --backup-recipients-file=f", "WITAN_BACKUP_RECIPIENT=", ""},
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
