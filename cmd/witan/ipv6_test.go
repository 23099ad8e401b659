package main

import (
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
)

// freeURL6 is freeURL on ::1. It skips the test where there is no IPv6.
func freeURL6(t *testing.T) string {
	t.Helper()
	address, release, err := freeport.Reserve("::1")
	if err != nil {
		if os.Getenv("CI") != "" {
			t.Fatal(err)
		}
		t.Skipf("SKIPPED: no IPv6: %v", err)
	}
	t.Cleanup(release)
	return "http://" + address
}

// TestIPv6AndHostNames runs a cluster of two, one known by addresses of IPv6
// and one by the name of the host.
func TestIPv6AndHostNames(t *testing.T) {
	six, name := freeURL6(t), strings.Replace(freeURL(t), "127.0.0.1", "localhost", 1)
	client := freeURL6(t)
	a := launchMember(t, t.TempDir(), "--name", "six", "--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", six, "--initial-advertise-peer-urls", six, "--initial-cluster", "six="+six+",name="+name)
	b := launchMember(t, t.TempDir(), "--name", "name", "--listen-client-urls", "http://[::]:0,http://localhost:0",
		"--listen-peer-urls", name, "--initial-advertise-peer-urls", name, "--initial-cluster", "six="+six+",name="+name)
	a.await(t)
	b.await(t)
	if a.url != client {
		t.Errorf("serving at %s, want %s", a.url, client)
	}
	if code, body := put(t, a.url, "/a", "1"); code != http.StatusCreated {
		t.Errorf("PUT at ::1: %d %s", code, body)
	}
	other := strings.Replace(b.url, "[::]", "[::1]", 1)
	if code, body := get(t, other+"/v2/keys/a?quorum=true"); code != http.StatusOK || !strings.Contains(body, `"value":"1"`) {
		t.Errorf("GET from the other member: %d %s", code, body)
	}
	for _, u := range []string{six + "/members", name + "/members", client + "/v2/members"} {
		if code, body := get(t, u); code != http.StatusOK || !strings.Contains(body, `"`+six+`"`) || !strings.Contains(body, `"`+name+`"`) {
			t.Errorf("%s: %d %s", u, code, body)
		}
	}
}

// TestZones listens on a link-local address, which needs a zone.
func TestZones(t *testing.T) {
	raw := linkLocalURL(t)
	ls, err := listen(t.Context(), "listen-client-urls", []string{raw})
	if err != nil {
		t.Fatalf("%s: %v", raw, err)
	}
	defer func() { _ = ls[0].Close() }()
	_, port, err := net.SplitHostPort(ls[0].Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	// The listener's Addr may lack the zone.
	conn, err := net.Dial("tcp", strings.TrimSuffix(address(raw), "0")+port)
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.Close()
}

// linkLocalURL returns a link-local address of this machine as a URL.
func linkLocalURL(t *testing.T) string {
	t.Helper()
	interfaces, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range interfaces {
		addrs, _ := i.Addrs()
		for _, a := range addrs {
			if ip, ok := a.(*net.IPNet); ok && ip.IP.To4() == nil && ip.IP.IsLinkLocalUnicast() {
				return "http://[" + ip.IP.String() + "%25" + i.Name + "]:0"
			}
		}
	}
	t.Skip("SKIPPED: no link-local address")
	return ""
}
