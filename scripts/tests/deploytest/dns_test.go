//go:build e2e && linux

package deploytest

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/witan-kv/witan/internal/testutil/launch"
)

func installWitan(t *testing.T, dir string) {
	run(t, "make", "build")
	run(t, "install", "bin/witan", dir)
}

func register(t *testing.T, member, key, value string) {
	t.Helper()
	fetch(t, http.MethodPut, member+"/v2/keys/services/"+key, "value="+url.QueryEscape(value))
}

// awaitOutput repeats a command of the shell until it prints want.
func awaitOutput(t *testing.T, command, want string) {
	t.Helper()
	eventually(t, func() error {
		out, err := try("sh", "-c", command)
		if err == nil && out != want {
			err = fmt.Errorf("%s: got %q, want %q", command, out, want)
		}
		return err
	})
}

// TestLongResolvers runs the settings of docs/dns.md as they stand, and asks through glibc.
func TestLongResolvers(t *testing.T) {
	onPath, _ := exec.LookPath("systemd-resolved")
	resolved := cmp.Or(onPath, "/usr/lib/systemd/systemd-resolved")
	need(t, "BIND, dig and systemd-resolved", "sh", "-c", "command -v named && command -v dig && test -x "+resolved)
	isolated(t, installWitan, func(t *testing.T, dir string) {
		run(t, "mkdir", "/run/upper", "/run/work")
		needPrivilege(t, "overlayfs", "mount", "-t", "overlay", "-o", "lowerdir=/etc,upperdir=/run/upper,workdir=/run/work", "overlay", "/etc")
		run(t, "sh", "-ec", `ip link add eth0 index 7 type veth peer eth1; ip link set eth0 up; ip link set eth1 up
			ip address add 10.0.0.1/32 dev lo; ip address add 10.0.0.2/32 dev lo # members that are down
			ip address add 10.0.0.4/16 dev eth0; echo 'hosts: files dns' >/etc/nsswitch.conf`)
		serveOtherNames(t, "10.0.0.4:53")
		launch.ForTest(t, exec.Command(dir+"/witan", "--data-dir", "/run/witan", "--listen-dns", "127.0.0.1:8600",
			"--dns-max-records", "100", "--dns-max-addresses", "1", "--dns-max-stale", "1m"))
		await(t, defaultURL+"/readyz", nil)
		register(t, defaultURL, "web/a", "10.0.0.5:8080") // glibc would always prefer it
		register(t, defaultURL, "web/b", `{"address":"10.0.9.6:8080","weight":3}`)
		register(t, defaultURL, "db/a", "pg1.example.com:5432")
		for i := range 150 {
			register(t, defaultURL, fmt.Sprint("large/", i), fmt.Sprintf("10.0.1.%d:80", i))
		}

		step(t, "BIND", func(t *testing.T) {
			// The other names are not signed either.
			own := `options { directory "/run"; pid-file none; listen-on { 127.0.0.1; }; forward only; forwarders { 10.0.0.4; };`
			config := strings.NewReplacer("options {", own, "validate-except {", `validate-except { "example.com";`).Replace(codeBlocks(t, "dns.md", "BIND")[0])
			must(t, os.WriteFile("/run/named.conf", []byte(config+"controls {};"), 0o600))
			launch.ForTest(t, exec.Command("named", "-g", "-4", "-c", "/run/named.conf"))
			useResolver(t, "127.0.0.1")
		})
		step(t, "systemd-resolved", func(t *testing.T) {
			// The file in netif is how systemd-networkd passes on the server that DHCP has named.
			run(t, "sh", "-ec", `id systemd-resolve || useradd --system systemd-resolve
				rm -rf /etc/resolv.conf /etc/systemd/resolved.conf*; mkdir -p /etc/systemd/resolved.conf.d /run/systemd/netif/links
				printf 'ADMIN_STATE=configured\nOPER_STATE=routable\nDNS=10.0.0.4\n' >/run/systemd/netif/links/7`)
			must(t, os.WriteFile("/etc/systemd/resolved.conf.d/witan.conf", []byte(codeBlocks(t, "dns.md", "systemd-resolved")[0]), 0o644)) //nolint:gosec // its user reads it
			launch.ForTest(t, exec.Command(resolved))
			useResolver(t, "127.0.0.53")
		})
	})
}

// serveOtherNames stands for the site's resolver, which knows pg1.example.com and denies all else.
func serveOtherNames(t *testing.T, address string) {
	conn, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", address)
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	record, err := dns.NewRR("pg1.example.com. 60 A 10.0.2.1")
	must(t, err)
	go func() {
		_ = dns.ActivateAndServe(nil, conn, dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
			m := new(dns.Msg).SetReply(query)
			m.RecursionAvailable = true
			if q := query.Question[0]; q.Name != record.Header().Name {
				m.Rcode = dns.RcodeNameError
			} else if q.Qtype == dns.TypeA {
				m.Answer = []dns.RR{record}
			}
			_ = w.WriteMsg(m)
		}))
	}()
}

func useResolver(t *testing.T, address string) {
	run(t, "sh", "-ec", "rm -f /etc/resolv.conf; echo nameserver "+address+" >/etc/resolv.conf")
	const first = " | awk 'NR == 1 { print $1 }'"
	for _, c := range [][2]string{
		{"getent ahosts web.service.witan" + first, "10.0.0.5"},
		{"getent ahosts web.service.witan" + first, "10.0.9.6"},
		{"getent ahosts pg1.example.com" + first, "10.0.2.1"},
		{"getent ahosts db.service.witan" + first, "10.0.2.1"},
		// A cached CNAME would hide the SRV record.
		{"for i in $(seq 30); do dig +short db.service.witan A db.service.witan SRV; done | grep -c 5432", "30"},
		{"dig +short db.service.witan SRV", "1 256 5432 pg1.example.com."},
		{"dig +short large.service.witan SRV | wc -l", "100"},
		{"getent hosts 10.0.0.5 | awk '{ print $2 }'", "web.service.witan"},
		{"dig none.service.witan | grep -o NXDOMAIN", "NXDOMAIN"},
	} {
		awaitOutput(t, c[0], c[1])
	}
}

// TestLongHAProxyBesideACutOffMember runs the configuration of docs/dns.md as it stands.
func TestLongHAProxyBesideACutOffMember(t *testing.T) {
	need(t, "haproxy and dig", "sh", "-c", "command -v haproxy && command -v dig")
	isolated(t, installWitan, func(t *testing.T, dir string) {
		const majority, front = "http://10.0.0.2:2379", "http://127.0.0.1:8080/"
		// Members connect from the address of their peer, so the first is cut off by port and by its user.
		run(t, "sh", "-ec", `for i in 1 2 3; do ip address add 10.0.0.$i/32 dev lo; done; ip rule add pref 9 lookup local; ip rule del pref 0
			mkdir -m 777 /run/infra1 /run/bin; printf '#!/bin/sh\nexec setpriv --reuid 1 /run/bin/real "$@"' >/run/bin/witan; chmod 755 /run/bin/witan`)
		run(t, "install", dir+"/witan", "/run/bin/real")
		for i, bin := range []string{"/run/bin", dir, dir} {
			startMember(t, bin, i+1, "--listen-dns", fmt.Sprintf("10.0.0.%d:8600", i+1), "--dns-max-stale", "5s")
		}
		await(t, majority+"/readyz", nil)
		register(t, majority, "web/a", "127.0.0.1:1") // where nothing listens
		awaitOutput(t, "dig @10.0.0.1 -p 8600 +short web.service.witan", "127.0.0.1")
		config := "defaults\n mode http\n retries 0\n timeout connect 1m\n timeout client 1m\n timeout server 1m\n" +
			"frontend front\n bind 127.0.0.1:8080\n default_backend web\n" + codeBlocks(t, "dns.md", "HAProxy")[0]
		must(t, os.WriteFile("/run/haproxy.cfg", []byte(config), 0o600))
		launch.ForTest(t, exec.Command("haproxy", "-db", "-f", "/run/haproxy.cfg"))

		run(t, "sh", "-ec", "ip rule add pref 1 to 10.0.0.1 dport 2380 blackhole; ip rule add pref 2 uidrange 1-1 dport 2380 blackhole")
		awaitOutput(t, "dig @10.0.0.1 -p 8600 web.service.witan | grep -o SERVFAIL", "SERVFAIL")
		await(t, majority+"/readyz", nil)
		register(t, majority, "web/a", "10.0.0.3:2379") // a member is a web server too
		await(t, front+"version", nil)
		awaitOutput(t, "for i in $(seq 100); do curl -so /dev/null -w '%{http_code}\\n' "+front+"version; sleep 0.05; done | sort -u", "200")
	})
}

func startMember(t *testing.T, dir string, i int, flags ...string) *launch.Child {
	client, peer := fmt.Sprintf("http://10.0.0.%d:2379", i), fmt.Sprintf("http://10.0.0.%d:2380", i)
	cmd := exec.Command(dir+"/witan", "--name", fmt.Sprint("infra", i), "--data-dir", fmt.Sprint("/run/infra", i),
		"--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
		"--initial-cluster", "infra1=http://10.0.0.1:2380,infra2=http://10.0.0.2:2380,infra3=http://10.0.0.3:2380")
	cmd.Args = append(cmd.Args, flags...)
	return launch.ForTest(t, cmd)
}
