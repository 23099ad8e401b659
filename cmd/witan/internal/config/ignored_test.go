package config

import (
	"os"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestEtcdFlags sets every flag of etcd 2.3 to 3.6 to its default, as a flag, as a variable and in
// a file, and expects no warning. With another value, an ignored flag causes exactly one, with a reason.
func TestEtcdFlags(t *testing.T) {
	simtest.Long(t)
	list, err := os.ReadFile("testdata/etcd-flags.txt")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	release, seen := "", map[string]bool{}
	for line := range strings.Lines(string(list)) {
		name, value, hasValue := strings.Cut(strings.TrimSpace(line), "=")
		switch {
		case name == "" || name[0] == '#' || seen[line]:
			continue
		case name[0] == '[':
			release = name
			continue
		case !hasValue:
			value = "0"
		}
		seen[line] = true // most flags are the same in several releases
		variable := "ETCD_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
		if name != "config-file" {
			writeFile(t, name+": '"+value+"'\n")
		}
		for _, in := range [][2][]string{
			{{"--" + name + "=" + value}, nil},
			{{"-" + name, value}, nil},
			{nil, {variable + "=" + value}},
			{{"--config-file=witan.yml"}, nil},
		} {
			if value == "false" || value == "true" {
				in[0] = strings.Fields(strings.Join(in[0], "="))
			}
			if _, warnings, err := Parse(in[0], in[1]); err != nil || len(warnings) > 0 {
				t.Errorf("%s %q: warnings %q, error %v", release, in, warnings, err)
			}
		}
		if _, ours := newParser(new(Config)).lookup(name); ours {
			continue
		}
		for _, in := range [][2][]string{{{"--" + name + "=77"}, nil}, {nil, {variable + "=77"}}} {
			if _, warnings := parse(t, in[0], in[1]); len(warnings) != 1 || !strings.HasPrefix(strings.ToLower(warnings[0]), "flag --"+strings.ToLower(name)+" is accepted but has no effect: ") {
				t.Errorf("%s %q: warnings %q", release, in, warnings)
			}
		}
	}
}

// A misspelled flag gets a suggestion, even if it matches a pattern of ignored flags.
func TestTyposAreNotIgnored(t *testing.T) {
	for name, want := range map[string]string{
		"max-value-byte": "--max-value-bytes", "log-levl": "--log-level", "discovery-srvname": "--discovery-srv-name",
		"initial-clsuter": "--initial-cluster", "snapshot-counts": "--snapshot-count", "backup-dri": "--backup-dir",
	} {
		_, _, err := Parse([]string{"--" + name + "=1"}, nil)
		if err == nil || !strings.HasSuffix(err.Error(), "did you mean "+want+"?") {
			t.Errorf("--%s: %v", name, err)
		}
	}
}

// Every flag that kubeadm gives its static pod, in any of its releases, works or has a reason not to.
func TestKubeadmFlags(t *testing.T) {
	args := strings.Fields(`--advertise-client-urls=https://10.0.0.1:2379 --cert-file=s.crt --client-cert-auth=true --data-dir=/var/lib/etcd
		--experimental-initial-corrupt-check=true --feature-gates=InitialCorruptCheck=true
		--experimental-watch-progress-notify-interval=5s --watch-progress-notify-interval=5s
		--initial-advertise-peer-urls=https://10.0.0.1:2380 --initial-cluster=node=https://10.0.0.1:2380 --key-file=s.key
		--listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379 --listen-metrics-urls=http://127.0.0.1:2381
		--listen-peer-urls=https://10.0.0.1:2380 --name=node --peer-cert-file=p.crt --peer-client-cert-auth=true --peer-key-file=p.key
		--peer-trusted-ca-file=ca.crt --snapshot-count=10000 --trusted-ca-file=ca.crt`)
	c, warnings := parse(t, args, nil)
	if err := c.Validate(); err != nil {
		t.Fatal(err)
	}
	if len(warnings) > 0 {
		t.Errorf("warnings: %q", warnings)
	}
}
