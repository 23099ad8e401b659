package config

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/cluster"
)

func TestValidationErrors(t *testing.T) {
	const alone = "a=http://h:1"
	for _, tt := range []struct {
		name string
		args string
		want []string
	}{
		{"name", "--name= --data-dir d --initial-cluster " + alone, []string{
			`--name: "" is empty; give it a value`,
			`couldn't find local name "" in the initial cluster configuration; add =http://localhost:2380 to --initial-cluster or change --name`,
		}},
		{"timing", "--heartbeat-interval 300", []string{
			"--election-timeout (1000 ms) must be at least five times --heartbeat-interval (300 ms)",
		}},
		{"slow election", "--election-timeout 50001", []string{"--election-timeout: 50001 is too large; the most is 50000"}},
		{"no heartbeat", "--heartbeat-interval 0", []string{"--heartbeat-interval: 0 is too small; the least is 1"}},
		{"no groups", "--groups 0", []string{"--groups: 0 is too small; the least is 1"}},
		{"many groups", "--groups 65", []string{"--groups: 65 is too large; the most is 64"}},
		{"history", "--event-history 0", []string{"--event-history: 0 is too small; the least is 1"}},
		{"value", "--max-value-bytes 10485761", []string{"--max-value-bytes: 10485761 is too large; the most is 10485760"}},
		{"advertise", "--listen-client-urls http://127.0.0.1:1", []string{
			"--advertise-client-urls is required when --listen-client-urls is set: clients must be told how to reach this member",
		}},
		{"no URL", "--listen-peer-urls=,", []string{"--listen-peer-urls: no URL given; write http://HOST:PORT"}},
		{"https", "--listen-peer-urls https://h:1", []string{
			"listening on https needs a certificate; set --peer-cert-file and --peer-key-file, or --peer-auto-tls",
		}},
		{"scheme", "--listen-peer-urls tcp://h:1", []string{"--listen-peer-urls: tcp://h:1: only http, https, unix and unixs are served; write http://HOST:PORT"}},
		{"socket", "--listen-metrics-urls unix://,unix:///run/,unix:///a?b", []string{
			"--listen-metrics-urls: unix://: the name of the socket is missing; write unix:///PATH",
			"--listen-metrics-urls: unix:///run/: the name of the socket is missing; write unix:///PATH",
			"--listen-metrics-urls: unix:///a?b: there must be nothing but unix:///PATH; write ? in a path as %3F, and # as %23",
		}},
		{"unixs", "--listen-metrics-urls unixs:///a", []string{"listening on https needs a certificate; set --cert-file and --key-file, or --auto-tls"}},
		{"another socket", "--initial-cluster default=unix:///a --initial-advertise-peer-urls unix:///b", []string{
			"--initial-cluster must include default=unix:///b given --initial-advertise-peer-urls=unix:///b",
		}},
		{"discovery of a socket", "--discovery http://d:1/x --initial-advertise-peer-urls unix://h:1", []string{
			"--initial-advertise-peer-urls: unix://h:1: discovery cannot pass on a socket; write http://HOST:PORT",
		}},
		{"no scheme", "--listen-peer-urls 127.0.0.1:1", []string{`--listen-peer-urls: "127.0.0.1:1" is not a URL; write http://HOST:PORT`}},
		{"path", "--listen-peer-urls http://h:1/", []string{"--listen-peer-urls: http://h:1/: there must be nothing but http://HOST:PORT"}},
		{"no port", "--listen-peer-urls http://h", []string{"--listen-peer-urls: http://h: the port is missing; write http://HOST:PORT"}},
		{"bad port", "--listen-peer-urls http://h:70000", []string{
			"--listen-peer-urls: http://h:70000: 70000 is not a port; ports go from 1 to 65535",
		}},
		{"no host to go to", "--advertise-client-urls http://:1", []string{
			"--advertise-client-urls: http://:1: others need to know the host; write http://HOST:PORT",
		}},
		{"same URL twice", "--listen-peer-urls http://h:1,http://h:1", nil},
		{"same URL twice for one member", "--name a --initial-cluster a=http://h:1,a=http://h:1 --initial-advertise-peer-urls http://h:1", nil},
		{"malformed cluster", "--initial-cluster http://h:1", []string{
			`--initial-cluster: "http://h:1" does not name a member; write NAME=http://HOST:PORT`,
		}},
		{"not in the cluster", "--name b --initial-cluster " + alone, []string{
			`couldn't find local name "b" in the initial cluster configuration; add b=http://localhost:2380 to --initial-cluster or change --name`,
		}},
		{"own URL differs", "--name a --initial-cluster " + alone + " --initial-advertise-peer-urls http://g:1", []string{
			"--initial-cluster must include a=http://g:1 given --initial-advertise-peer-urls=http://g:1",
		}},
		{"duplicate in cluster", "--name a --initial-cluster a=http://h:1,b=http://h:1 --initial-advertise-peer-urls http://h:1", []string{
			"--initial-cluster: duplicate URL http://h:1; every member needs its own",
		}},
		{"URL in cluster", "--name a --initial-cluster a=http://h:1,b=tcp://h:2 --initial-advertise-peer-urls http://h:1", []string{
			"--initial-cluster: tcp://h:2: only http, https, unix and unixs are served; write http://HOST:PORT",
		}},
		{"two ways to start", "--discovery http://d:1/x --initial-cluster default=http://localhost:2380", []string{
			"--initial-cluster, --discovery and --discovery-srv exclude each other; set one of them",
		}},
		{"three ways to start", "--discovery http://d:1/x --discovery-srv example.com --initial-cluster default=http://localhost:2380", []string{
			"--initial-cluster, --discovery and --discovery-srv exclude each other; set one of them",
		}},
		{"fallback", "--discovery-fallback wait", []string{`--discovery-fallback: "wait" is not one of: proxy, exit`}},
		{"proxy", "--proxy yes", []string{`--proxy: "yes" is not one of: off, on, readonly`}},
		{"state", "--initial-cluster-state maybe", []string{`--initial-cluster-state: "maybe" is not one of: new, existing, auto`}},
		{"short backup interval", "--backup-interval 5ms", []string{"--backup-interval: 5ms is too short; the least is 1s, and 0 is for none"}},
		{"backup interval before now", "--backup-interval -1h", []string{"--backup-interval: -1h0m0s is too short; the least is 1s, and 0 is for none"}},
		{"an archive without a place", "--backup-continuous", []string{"--backup-continuous needs a place for the archive: set --backup-dir or --backup-to"}},
		{"an archive without bases", "--backup-continuous --backup-dir b --backup-interval 0", []string{"--backup-continuous needs a --backup-interval above 0, which is the time between two bases"}},
		{"keeping no backup", "--backup-keep 0", []string{"--backup-keep: 0 is too small; the least is 1"}},
		{"port 0", "--initial-advertise-peer-urls http://h:0 --initial-cluster default=http://h:0,b=http://h:1", []string{
			"--initial-advertise-peer-urls: http://h:0: others cannot connect to port 0; write the port this member listens on",
			"--initial-cluster: http://h:0: others cannot connect to port 0; write the port this member listens on",
		}},
		{"zone", "--advertise-client-urls http://[fe80::1%25eth0]:1", []string{
			"--advertise-client-urls: http://[fe80::1%25eth0]:1: the zone of an address means nothing on other machines; use an address without one",
		}},
		{"peers", "--peers p --peers-file f", []string{
			"--peers is no longer supported; use --initial-cluster",
			"--peers-file is no longer supported; use --initial-cluster",
		}},
		{"discovery of etcd 3", "--discovery-token x --discovery-endpoints http://h:1", []string{
			"--discovery-endpoints asks for a discovery service of etcd 3, which witan cannot use; use --discovery with a URL",
			"--discovery-token asks for a discovery service of etcd 3, which witan cannot use; use --discovery with a URL",
		}},
		{"address twice", "--addr h:1 --advertise-client-urls http://h:1 --peer-addr h", []string{
			"--listen-peer-urls: http://h: the port is missing; write http://HOST:PORT",
			"--initial-advertise-peer-urls: http://h: the port is missing; write http://HOST:PORT",
			"--addr and --advertise-client-urls say the same thing; leave out --addr",
			"--initial-cluster: http://h: the port is missing; write http://HOST:PORT",
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			c, _ := parse(t, strings.Fields(tt.args), nil)
			var got []string
			for _, err := range []error{c.Validate(), c.ValidateStart()} {
				if err != nil {
					got = append(got, strings.Split(err.Error(), "\n")...)
				}
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestWarnings(t *testing.T) {
	_, warnings := parse(t, strings.Fields("--replace-lost-self --advertise-client-urls http://0.0.0.0:2379,http://10.0.0.1:2379 --initial-advertise-peer-urls http://[::]:2380"), nil)
	want := []string{
		"--advertise-client-urls: to whoever reads it, http://0.0.0.0:2379 means their own machine; write the address they reach this one by",
		"--initial-advertise-peer-urls: to whoever reads it, http://[::]:2380 means their own machine; write the address they reach this one by",
		"flag --replace-lost-self has no effect without --initial-cluster-state=auto",
	}
	if diff := cmp.Diff(want, warnings); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if _, warnings := parse(t, strings.Fields("--replace-lost-self --initial-cluster-state auto"), nil); len(warnings) > 0 {
		t.Errorf("warnings %q", warnings)
	}
}

func TestTLSErrors(t *testing.T) {
	const https = "--listen-client-urls https://h:1 "
	for args, want := range map[string]string{
		https:                               "set --cert-file and --key-file, or --auto-tls",
		"--listen-metrics-urls https://h:1": "needs a certificate",
		"--peer-cert-file a":                "--peer-cert-file and --peer-key-file belong together",
		"--tls-min-version TLS1.1":          `--tls-min-version: "TLS1.1" is not one of: TLS1.2, TLS1.3`,
		"--cipher-suites ROT13":             `"ROT13" is not known`,
	} {
		c, _ := parse(t, strings.Fields(args), nil)
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", args, err, want)
		}
	}
}

func TestURLsOfEveryFamily(t *testing.T) {
	for _, tt := range []struct{ raw, address string }{
		{"http://127.0.0.1:2379", "127.0.0.1:2379"},
		{"http://localhost:0", "localhost:0"},
		{"http://[::1]:2379", "[::1]:2379"},
		{"http://[::]:0", "[::]:0"},
		{"http://:2379", ":2379"},
		{"unix://localhost:2379", "localhost:2379"},
		{"unixs:///run/a%20b.sock", "/run/a b.sock"},
		{"unix:/run/a.sock", "/run/a.sock"},
		{"unix://run/a.sock", "run/a.sock"},
		{"unix:a.sock", "a.sock"},
		{"http://[fe80::1%25eth0]:2379", "[fe80::1%eth0]:2379"},
		{"http://node-1.example.com:2379", "node-1.example.com:2379"},
	} {
		if err := checkURL(tt.raw, toListen); err != nil {
			t.Errorf("%s: %v", tt.raw, err)
		}
		if got, err := cluster.Ports([]string{tt.raw}); err != nil || got[0].Address != tt.address {
			t.Errorf("Ports(%q) = %v, %v, want %q", tt.raw, got, err, tt.address)
		}
	}
	if peers, err := parseCluster([]string{"a=http://[::1]:2380", "a=http://a.example.com:2380"}); err != nil || len(peers) != 1 || len(peers[0].URLs) != 2 {
		t.Errorf("got %v, %v", peers, err)
	}
}

func TestEtcdVersion(t *testing.T) {
	for given, want := range map[string]string{
		"2.3.8": "2.3.8", "3.7": "3.7.0", "3.5.21": "3.5.21",
		"3": "", "v3.7.4": "", "3.7.4-witan": "", "3.07.0": "", "4.0.0": "", "3.7.4.1": "",
	} {
		c, _ := parse(t, []string{"--etcd-version=" + given}, nil)
		if err := c.Validate(); (err == nil) != (want != "") || err == nil && c.EtcdVersion != want {
			t.Errorf("%s: got %q, %v", given, c.EtcdVersion, err)
		}
	}
}
