package cli

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

func TestDiscover(t *testing.T) {
	resolver := srvResolver(t, map[string]uint16{
		"_etcd-client-ssl._tcp.both.test.": 1, "_etcd-client._tcp.both.test.": 2, "_etcd-client._tcp.plain.test.": 3,
	})
	for want, c := range map[string]Connection{
		"[https://m.test:1] <nil>":                 {DiscoverySRV: "both.test"},
		"[https://m.test:1 http://m.test:2] <nil>": {DiscoverySRV: "both.test", InsecureDiscovery: true},
		"add --insecure-discovery":                 {DiscoverySRV: "plain.test"},
		"no usable SRV record":                     {DiscoverySRV: "none.test", InsecureDiscovery: true},
	} {
		if got := fmt.Sprint(c.discover(t.Context(), resolver)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", c.DiscoverySRV, got, want)
		}
	}
}

// srvResolver asks a DNS server that has one SRV record for each name in ports.
func srvResolver(t *testing.T, ports map[string]uint16) *net.Resolver {
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	go func() {
		for packet := make([]byte, 1500); ; {
			var m dnsmessage.Message
			n, from, err := server.ReadFrom(packet)
			if err != nil || m.Unpack(packet[:n]) != nil {
				return
			}
			m.Response, m.Authoritative = true, true
			if q := m.Questions[0]; ports[q.Name.String()] != 0 {
				m.Answers = []dnsmessage.Resource{{
					Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
					Body:   &dnsmessage.SRVResource{Target: dnsmessage.MustNewName("m.test."), Port: ports[q.Name.String()]},
				}}
			}
			response, _ := m.Pack()
			_, _ = server.WriteTo(response, from)
		}
	}()
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("udp", server.LocalAddr().String())
	}}
}
