package config

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
)

func TestAddressGivesNameAndURLs(t *testing.T) {
	for _, tt := range []struct{ args, env, want string }{
		{"--address a --join b,c:1,https://d:2,::2", "", "a [https://a:2379] [https://a:2379] [https://a:2380] [https://a:2380] [https://b:2380 https://c:1 https://d:2 https://[::2]:2380]"},
		{"", "WITAN_ADDRESS=[::1] WITAN_PORT=tcp://10.0.0.1:2379", "::1 [https://[::1]:2379] [https://[::1]:2379] [https://[::1]:2380] [https://[::1]:2380] []"},
		{"--address a --listen-peer-urls https://:1", "ETCD_NAME=n", "n [https://a:2379] [https://a:2379] [https://:1] [https://a:2380] []"},
		{"--address a --proxy on --join b", "", "a [https://a:2379] [https://a:2379] [http://localhost:2380] [http://localhost:2380] [https://b:2379]"},
		{"", "ETCD_ADDRESS=a ETCD_JOIN=b", "default [http://localhost:2379] [http://localhost:2379] [http://localhost:2380] [http://localhost:2380] []"},
	} {
		c, _, err := Parse(strings.Fields(tt.args), strings.Fields(tt.env))
		if got := fmt.Sprint(c.Name+" ", c.ListenClient, c.AdvertiseClient, c.ListenPeer, c.AdvertisePeer, c.JoinURLs()); err != nil || got != tt.want {
			t.Errorf("%s %s: %v\n got %s\nwant %s", tt.env, tt.args, err, got, tt.want)
		}
	}
}

func TestSettingsBesideTheClusterKey(t *testing.T) {
	for args, want := range map[string]string{
		"--tls-san *.b,::2 --listen-metrics-urls http://:1 --client-cert-auth": "<nil>",

		"--address=":                                "needs --address",
		"--address a:2379":                          "without a scheme or a port",
		"--address https://a":                       "without a scheme or a port",
		"--address 10.0.0.256":                      "not an IP address",
		"--address ../a":                            "not an IP address",
		"--address 0.0.0.0":                         "cannot connect",
		"--join http://b:2380":                      "not the address of a member",
		"--join b:99999":                            "not the address of a member",
		"--tls-san b:1":                             "--tls-san: ",
		"--cluster-key=":                            "set --cluster-key",
		"--cluster-key=-----BEGIN":                  "not its content",
		"--listen-peer-urls https://a:1,http://a:1": "without TLS",
		"--listen-peer-urls unix:///s":              "without TLS",
		"--peer-bind-addr 127.0.0.1:1":              "without TLS",
		"--initial-advertise-peer-urls http://a:1":  "without TLS",
		"--listen-client-urls http://a:1":           "no URL with TLS",
		"--peer-trusted-ca-file ca.crt":             "alone decides",
		"--peer-auto-tls":                           "alone decides",
		"--proxy on":                                "members only",
	} {
		c, _, err := Parse(strings.Fields("--cluster-key k --address a "+args), nil)
		if err := cmp.Or(err, c.Validate()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v; want %s", args, err, want)
		}
	}
}

func TestWidenListeners(t *testing.T) {
	const all = "[https://0.0.0.0:2379] [https://0.0.0.0:2380]"
	for _, tt := range []struct{ args, hostname, ip, want string }{
		{"kv1", "other", "127.0.1.1", all},
		{"kv1.example.com", "KV1", "127.0.0.1", all},
		{"kv1 --listen-client-urls https://kv1:1", "kv1", "127.0.1.1", "[https://kv1:1] [https://0.0.0.0:2380]"},
		{"kv1", "kv1", "10.0.0.1", ""},
		{"kv1", "laptop", "127.0.0.2", ""},
		{"kv1 --cluster-key=", "kv1", "127.0.1.1", ""},
		{"localhost", "localhost", "127.0.0.1", ""},
		{"127.0.1.1", "kv1", "127.0.1.1", ""},
	} {
		c, _, err := Parse(strings.Fields("--cluster-key k --address "+tt.args), nil)
		want := cmp.Or(tt.want, fmt.Sprint(c.ListenClient, c.ListenPeer))
		c.WidenListeners(tt.hostname, func(string) ([]string, error) { return []string{tt.ip}, nil })
		if got := fmt.Sprint(c.ListenClient, c.ListenPeer); err != nil || got != want {
			t.Errorf("%+v: %s, %v", tt, got, err)
		}
	}
}

func TestVariablesOfAScript(t *testing.T) {
	for _, tt := range []struct{ args, env, want string }{
		{"", "WITAN_ADDRESS=http://a:2379", "<nil> [environment variable WITAN_ADDRESS has no effect"},
		{"", "WITAN_ADDRESS=a:2379 WITAN_JOIN=http://b:2379 WITAN_TLS_SAN=DNS:a", "<nil> [environment variable"},
		{"--listen-client-urls http://a:1", "WITAN_ADDRESS=a WITAN_JOIN=yes", "<nil> [environment variable"},
		{"--cluster-key k", "WITAN_ADDRESS=http://a:2379", "without a scheme"},
		{"--address http://a:2379", "", "without a scheme"},
		{"", "WITAN_ADDRESS=a", "--address (WITAN_ADDRESS) serves https"},
		{"", "WITAN_JOIN=b", "--join (WITAN_JOIN) needs --cluster-key; if the variable is your script's own, unset it for witan"},
	} {
		c, warnings, err := Parse(strings.Fields(tt.args), strings.Fields(tt.env))
		if got := fmt.Sprint(cmp.Or(err, c.Validate()), warnings); !strings.Contains(got, tt.want) {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}
