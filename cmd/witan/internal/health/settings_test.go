package health

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHealthFindsTheMember(t *testing.T) {
	t.Parallel()
	const secure, shell = "#WITAN_ADDRESS=no\r\nWITAN_ADDRESS=\"service\"\r\n", "WITANCTL_ENDPOINTS=https://shell:1"
	for _, tt := range []struct{ file, env, want string }{
		{secure, shell, "https://service:2379"},
		{secure, "ETCD_LISTEN_CLIENT_URLS=http://own:1", "http://own:1"},
		{secure + "WITAN_ADDRESS=", "", "http://localhost:2379"},
		{"ETCD_LISTEN_CLIENT_URLS=http://plain:1", shell, "http://localhost:2379 https://shell:1"},
		{secure, "WITAN_ADDRESS=http://script:1", "https://service:2379"},
		{"", "WITANCTL_ENDPOINTS=http://plain:1", "http://localhost:2379"},
	} {
		file := filepath.Join(t.TempDir(), "witan.conf")
		if err := os.WriteFile(file, []byte(tt.file), 0o600); err != nil {
			t.Fatal(err)
		}
		var o options
		if err := o.complete(strings.Fields(tt.env), []string{file}); err != nil || strings.Join(append(o.endpoints, o.cluster...), " ") != tt.want {
			t.Errorf("%+v: %s, %v", tt, o.endpoints, err)
		}
	}
}
