package config

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// FuzzConfig checks that no file, flag or variable makes reading, printing or
// validating the settings panic.
func FuzzConfig(f *testing.F) {
	etcd, err := os.ReadFile("testdata/etcd.conf.yml")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(etcd, "--name a --groups=4", "ETCD_CORS=* # all")
	f.Add([]byte("name: &a [*a]\nclient-transport-security: {auto-tls: 3}\n"), "--experimental-x", "WITAN_MEMORY_LIMIT=1GiB")
	f.Add([]byte("initial-cluster: a=http://[::1]:1,b\n"), "-addr :1 --", "ETCD_=")
	f.Add([]byte("experimental-x=1: 2\n-x-timeout: 1\n"), "", "")
	path := filepath.Join(f.TempDir(), "witan.yml")
	f.Fuzz(func(t *testing.T, file []byte, flags, variable string) {
		if strings.Contains(flags, "config-file") {
			t.Skip("it would read any file")
		}
		if err := os.WriteFile(path, file, 0o600); err != nil {
			t.Fatal(err)
		}
		c, _, err := Parse(append([]string{"--config-file", path}, strings.Fields(flags)...), []string{variable})
		if err != nil {
			return
		}
		_ = c.WriteYAML(io.Discard)
		_ = c.Validate()
	})
}
