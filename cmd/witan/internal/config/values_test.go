package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestSizes(t *testing.T) {
	t.Parallel()
	for s, want := range map[string]int64{
		"1": 1, "536870912": 512 << 20, "512MiB": 512 << 20, "512M": 512 << 20, "512m": 512 << 20, "512 MB": 512 << 20,
		"3KiB": 3 << 10, "2g": 2 << 30, "1TiB": 1 << 40, "7B": 7,
		"": 0, "0": 0, "-1": 0, "1.5GiB": 0, "5i": 0, "MiB": 0, "1KMiB": 0, "8388608TiB": 0, "9223372036854775808": 0, "max": 0,
	} {
		got, err := parseSize(s)
		if got != want || (err == nil) != (want != 0) {
			t.Errorf("%q: got %d, %v; want %d", s, got, err, want)
		}
	}
}

func TestListFlagReplacesItself(t *testing.T) {
	c, _ := parse(t, []string{
		"--listen-peer-urls=http://a:1", "--listen-peer-urls", " http://b:2, http://c:3,",
	}, []string{"ETCD_LISTEN_PEER_URLS=http://d:4"})
	if diff := cmp.Diff(List{"http://b:2", "http://c:3"}, c.ListenPeer); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestOwnListsAddUp(t *testing.T) {
	c, warnings := parse(t, strings.Fields("--tls-san a --tls-san b,c --join old --join= --join d --join e "+
		"--backup-dir b --backup-recipients-file f --backup-recipients-file=g"), []string{"WITAN_TLS_SAN=x"})
	if got := fmt.Sprint(c.TLSSAN, c.Join, warnings); !strings.HasPrefix(got, "[a b c] [d e] [--backup-recipients-file is repeated") {
		t.Error(got)
	}
}

func TestDurationsFromAllSources(t *testing.T) {
	file := filepath.Join(t.TempDir(), "witan.yml")
	if err := os.WriteFile(file, []byte("shutdown-delay: 2 minutes"), 0o600); err != nil {
		t.Fatal(err)
	}
	c, _ := parse(t, []string{"--backup-interval", "1d12h", "--config-file", file}, []string{"WITAN_IDLE_TIMEOUT=1w"})
	if got := fmt.Sprint(c.BackupInterval, c.Limits.IdleTimeout, c.ShutdownDelay); got != "36h0m0s 168h0m0s 2m0s" {
		t.Error(got)
	}
	if _, _, err := Parse([]string{"--backup-interval", "24"}, nil); !strings.Contains(fmt.Sprint(err), "with a unit") {
		t.Errorf("a bare number: %v", err)
	}
}
