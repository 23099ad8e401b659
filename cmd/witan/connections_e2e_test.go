//go:build e2e && linux

package main

import (
	"crypto/tls"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

var connections = flag.Int("connections", 100, "how many watches TestE2EManyConnections opens")

// TestE2EManyConnections opens many watches and triggers them. Then it writes while their idle
// connections and 200 stalled handshakes are open. With -v it prints its figures.
func TestE2EManyConnections(t *testing.T) {
	ca := tlstest.NewCA(t)
	cert := ca.Issue("a")
	const https = "--listen-client-urls=https://127.0.0.1:0"
	for name, flags := range map[string][]string{
		"plain":  nil,
		"TLS":    {https, "--cert-file", cert.File, "--key-file", cert.KeyFile},
		"mutual": append(certFlags("", ca, cert), https),
	} {
		t.Run(name, func(t *testing.T) {
			m, c := startProcess(t, t.TempDir(), append(flags, "--handshake-timeout=1h", "--header-timeout=1h")...), newCertClient(t, ca, cert)
			tlsConfig := ca.ClientConfig(cert)
			tlsConfig.ServerName = "127.0.0.1"
			quiet, before := c.writeP99(m.url), m.residentMiB(t)
			conns := make([]net.Conn, *connections)
			for i := range conns {
				if conns[i] = c.dial(m.url); config.IsHTTPS(m.url) {
					conns[i] = tls.Client(conns[i], tlsConfig)
				}
				_, _ = io.WriteString(conns[i], "GET /v2/keys/w?wait=true HTTP/1.1\r\nHost: h\r\n\r\n")
				c.readUntil(conns[i], "\r\n\r\n")
			}
			grown, began := m.residentMiB(t)-before, time.Now()
			c.await("PUT", m.url+"/v2/keys/w?value=v", `"set"`)
			for _, conn := range conns {
				c.readUntil(conn, `"set"`)
			}
			t.Logf("%d watches: %d MiB more are resident; one event reached all in %v", len(conns), grown, time.Since(began))
			c.stall(m.url, 200)
			t.Logf("p99 of a writer: %v quiet, %v beside the idle and the stalled connections", quiet, c.writeP99(m.url))
		})
	}
}

func (c certClient) writeP99(base string) time.Duration {
	times := make([]time.Duration, 1+*connections/2)
	for i := range times {
		began := time.Now()
		c.await("PUT", base+"/v2/keys/k?value=v", `"set"`)
		times[i] = time.Since(began)
	}
	slices.Sort(times)
	return times[len(times)*99/100]
}

func (c certClient) readUntil(conn net.Conn, want string) {
	c.check(conn.SetDeadline(time.Now().Add(testTimeout)))
	for got, buf := "", make([]byte, 512); !strings.Contains(got, want); {
		n, err := conn.Read(buf)
		c.check(err)
		got += string(buf[:n])
	}
}

func (p *process) residentMiB(t *testing.T) int {
	var size, pages int
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", p.Cmd.Process.Pid))
	if err == nil {
		_, err = fmt.Sscan(string(text), &size, &pages)
	}
	if err != nil {
		t.Fatal(err)
	}
	return pages * os.Getpagesize() >> 20
}
